/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.platform;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Objects;

/**
 * Replaces small files atomically: after a power failure at any moment, a file has either its old or its new content.
 */
public final class AtomicFileWriter {
    private AtomicFileWriter() {}

    /** Creates or replaces a file. The content is durable when this method returns. */
    public static void write(Path file, byte[] content) throws IOException {
        Path tempFile = file.resolveSibling(file.getFileName() + ".new");
        try (FileChannel channel = FileChannel.open(
                tempFile, StandardOpenOption.CREATE, StandardOpenOption.WRITE, StandardOpenOption.TRUNCATE_EXISTING)) {
            // On a nearly full disk, a write can be short without failing.
            ByteBuffer buffer = ByteBuffer.wrap(content);
            while (buffer.hasRemaining()) {
                channel.write(buffer);
            }
            channel.force(true);
        }
        Files.move(tempFile, file, StandardCopyOption.ATOMIC_MOVE);
        syncDirectory(Objects.requireNonNull(file.toAbsolutePath().getParent()));
    }

    /** Syncs a directory, so that file creations and deletions in it survive a power failure. */
    public static void syncDirectory(Path directory) throws IOException {
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }
}
