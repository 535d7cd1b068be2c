/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.platform;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Objects;

/**
 * Replaces small files atomically: after a power failure at any moment, a file has either its old or its new content.
 */
public final class AtomicFileWriter {
    private AtomicFileWriter() {}

    /** Adjusts the attributes of a new file before it becomes visible. */
    public interface AttributeSetter {
        void apply(Path temporary) throws IOException;
    }

    /**
     * Creates or replaces a file that only one process writes, by way of {@code NAME.new}. The content is durable when this
     * method returns.
     */
    public static void write(Path file, byte[] content) throws IOException {
        replace(file, file.resolveSibling(file.getFileName() + ".new"), content, temporary -> {});
    }

    /**
     * Like {@link #write}, but the file is readable only by its owner unless {@code attributes} changes that, and several
     * processes may write concurrently.
     */
    public static void writePrivate(Path file, byte[] content, AttributeSetter attributes) throws IOException {
        // Java creates temporary files with owner-only permissions.
        Path temporary = Files.createTempFile(directoryOf(file), "." + file.getFileName(), ".new");
        try {
            replace(file, temporary, content, attributes);
        } finally {
            Files.deleteIfExists(temporary);
        }
    }

    private static void replace(Path file, Path tempFile, byte[] content, AttributeSetter attributes)
            throws IOException {
        try (FileChannel channel = FileChannel.open(
                tempFile,
                StandardOpenOption.CREATE,
                StandardOpenOption.WRITE,
                StandardOpenOption.TRUNCATE_EXISTING,
                LinkOption.NOFOLLOW_LINKS)) {
            // On a nearly full disk, a write can be short without failing.
            ByteBuffer buffer = ByteBuffer.wrap(content);
            while (buffer.hasRemaining()) {
                channel.write(buffer);
            }
            attributes.apply(tempFile);
            channel.force(true);
        }
        Files.move(tempFile, file, StandardCopyOption.ATOMIC_MOVE);
        syncDirectory(directoryOf(file));
    }

    private static Path directoryOf(Path file) {
        return Objects.requireNonNull(file.toAbsolutePath().getParent());
    }

    /** Syncs a directory, so that file creations and deletions in it survive a power failure. */
    public static void syncDirectory(Path directory) throws IOException {
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }
}
