/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Lists the journal and retained files in a data directory, which the server may modify concurrently. */
record StandaloneFiles(Path data) {

    /** Returns the journal files and spares. */
    List<Path> journal() throws IOException {
        return list(data.resolve("journal")).stream()
                .filter(file -> file.toString().matches(".*\\.(journal|spare)"))
                .toList();
    }

    List<Path> retained() throws IOException {
        return list(data.resolve("tier2/@retained/files"));
    }

    /** Returns the retained files that the journal no longer has a link to. */
    List<Path> released() throws IOException {
        List<Path> released = new ArrayList<>();
        for (Path file : retained()) {
            try {
                if (Files.getAttribute(file, "unix:nlink").equals(1)) {
                    released.add(file);
                }
            } catch (NoSuchFileException e) {
                // The file was freed after the listing.
            }
        }
        return released;
    }

    /** Returns the markers of the chunks with references. */
    List<Path> markers() throws IOException {
        return chunkFiles(".refs");
    }

    /** Returns the files to which cleaning has copied data. */
    List<Path> dataFiles() throws IOException {
        return chunkFiles(".data");
    }

    private List<Path> chunkFiles(String suffix) throws IOException {
        return list(data.resolve("tier2/@retained/chunks")).stream()
                .filter(file -> file.toString().endsWith(suffix))
                .toList();
    }

    Path trash() {
        return data.resolve("tier2/@retained/trash");
    }

    /** Returns the total size of the files that still exist. */
    static long bytes(List<Path> files) {
        return files.stream().mapToLong(file -> file.toFile().length()).sum();
    }

    static List<Path> list(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.sorted().toList();
        }
    }
}
