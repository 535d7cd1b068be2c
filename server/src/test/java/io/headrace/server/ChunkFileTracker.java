/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Tracks changes to a server's chunk files by polling their directory. */
final class ChunkFileTracker {
    private static final Pattern CHUNK = Pattern.compile("segments-\\d+-\\p{XDigit}{16}/\\d+-\\d+\\.rec");

    private final Path directory;
    private final Set<String> seen = new HashSet<>();
    private Map<String, Long> baseline = Map.of();
    private Map<String, Long> current = Map.of();

    ChunkFileTracker(Path directory) {
        this.directory = directory;
    }

    /** Makes the current files the new baseline. */
    void reset() throws IOException {
        seen.clear();
        baseline = list();
        current = baseline;
    }

    ChunkFileTracker poll() throws IOException {
        current = list();
        seen.addAll(current.keySet());
        return this;
    }

    int count() {
        return current.size();
    }

    /** Returns whether any chunk has appeared since the baseline. */
    boolean hasNewChunks() {
        return seen.stream().anyMatch(chunk -> !baseline.containsKey(chunk));
    }

    /** Returns whether a new chunk is larger than {@code bytes}. */
    boolean hasMergedChunk(long bytes) {
        return current.entrySet().stream()
                .anyMatch(chunk -> chunk.getValue() > bytes && !baseline.containsKey(chunk.getKey()));
    }

    /** Returns whether a previously observed chunk has been deleted. */
    boolean hasDeletedChunks() {
        return !current.keySet().containsAll(seen);
    }

    private Map<String, Long> list() throws IOException {
        List<Path> files;
        try (Stream<Path> found = Files.walk(directory)) {
            files = found.toList();
        } catch (UncheckedIOException e) {
            // A file was deleted during the walk.
            return current;
        }
        Map<String, Long> chunks = new HashMap<>();
        for (Path file : files) {
            String name = directory.relativize(file).toString();
            if (CHUNK.matcher(name).matches()) {
                try {
                    chunks.put(name, Files.size(file));
                } catch (NoSuchFileException e) {
                    // The file was deleted after the walk.
                }
            }
        }
        return chunks;
    }
}
