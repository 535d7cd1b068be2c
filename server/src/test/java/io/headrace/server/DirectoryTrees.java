/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Copies and deletes directory trees, to simulate backups and lost disks. */
public final class DirectoryTrees {
    private DirectoryTrees() {}

    /** Copies a tree to a new path, and returns that path. */
    public static Path copy(Path from, Path to) throws IOException {
        for (Path file : walk(from)) {
            Files.copy(file, to.resolve(from.relativize(file)));
        }
        return to;
    }

    public static void delete(Path root) throws IOException {
        for (Path file : walk(root).stream().sorted(Comparator.reverseOrder()).toList()) {
            Files.delete(file);
        }
    }

    /** Replaces a tree with a copy of another. */
    public static void restore(Path backup, Path target) throws IOException {
        delete(target);
        copy(backup, target);
    }

    /** Returns the regular files in a tree, sorted. The tree must not be modified concurrently. */
    public static List<Path> files(Path root) throws IOException {
        return walk(root).stream().filter(Files::isRegularFile).sorted().toList();
    }

    private static List<Path> walk(Path root) throws IOException {
        try (Stream<Path> files = Files.walk(root)) {
            return files.toList();
        }
    }
}
