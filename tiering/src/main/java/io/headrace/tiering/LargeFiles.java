/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * Deletes large files incrementally. A file system mounted with {@code discard}, as in many cloud images, discards
 * freed blocks immediately, which stalls every sync: by 50 ms or more for a 128 MiB file.
 */
public final class LargeFiles {
    /** Bytes freed per step. Only files larger than this justify the extra syncs. */
    public static final int PART_BYTES = 4 << 20;

    private LargeFiles() {}

    /**
     * Deletes a file that is no longer in use. Blocks longer for larger files. If the file has other hard links, its
     * contents are preserved.
     *
     * @throws java.nio.file.NoSuchFileException if the file does not exist
     */
    public static void delete(Path file) throws IOException {
        long size = Files.size(file);
        if (size > PART_BYTES && hasSingleLink(file) && file.toFile().setWritable(true)) {
            try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
                for (long remaining = size - PART_BYTES; remaining > 0; remaining -= PART_BYTES) {
                    channel.truncate(remaining);
                    channel.force(true);
                }
            }
        }
        Files.delete(file);
    }

    private static boolean hasSingleLink(Path file) throws IOException {
        return file.getFileSystem().supportedFileAttributeViews().contains("unix")
                && Files.getAttribute(file, "unix:nlink").equals(1);
    }
}
