/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.debug;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Recursively lists file names, sizes and modification times. Skips files that are deleted during the scan.
 * The total can exceed the disk usage, because it counts every hard link and the holes of sparse files. */
final class DirectoryListing {
    private static final int MAX_FILES = 10_000;

    private final Path root;
    private final StringBuilder lines = new StringBuilder();
    private long files;
    private long bytes;

    private DirectoryListing(Path root) {
        this.root = root;
    }

    static String of(Path root) throws IOException {
        DirectoryListing listing = new DirectoryListing(root);
        listing.walk();
        return String.format(
                Locale.ROOT,
                "%s: %d files, %d bytes; %d bytes free on disk%s%n%n%s",
                root,
                listing.files,
                listing.bytes,
                Files.getFileStore(root).getUsableSpace(),
                listing.files > MAX_FILES ? "; showing the first " + MAX_FILES + " files" : "",
                listing.lines);
    }

    private void walk() throws IOException {
        Files.walkFileTree(root, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                files++;
                bytes += attributes.size();
                if (files <= MAX_FILES) {
                    lines.append(String.format(
                            Locale.ROOT,
                            "%14d  %s  %s%n",
                            attributes.size(),
                            attributes.lastModifiedTime().toInstant(),
                            root.relativize(file)));
                }
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException cause) {
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult postVisitDirectory(Path directory, @Nullable IOException cause) {
                return FileVisitResult.CONTINUE;
            }
        });
    }
}
