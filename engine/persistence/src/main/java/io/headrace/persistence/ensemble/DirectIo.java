/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import io.netty.util.internal.PlatformDependent;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.apache.bookkeeper.common.util.nativeio.NativeIO;
import org.apache.bookkeeper.common.util.nativeio.NativeIOImpl;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** BookKeeper's native file access, which needs Linux with glibc and a file system with {@code O_DIRECT}. Thread-safe. */
final class DirectIo extends NativeIOImpl {
    private static final Logger LOG = LoggerFactory.getLogger(DirectIo.class);

    private static final int BLOCK_BYTES = 4096;

    private DirectIo() {}

    /** Returns an instance if a test write to the directory succeeds. Blocks. */
    static Optional<NativeIO> probe(Path directory) throws IOException {
        Path file = directory.resolve("direct-io-probe");
        try {
            DirectIo io = new DirectIo();
            if (!PlatformDependent.hasUnsafe() || io.writeBlock(file) != BLOCK_BYTES) {
                throw new IOException("the JVM or the file system rejects aligned buffers");
            }
            return Optional.of(io);
        } catch (IOException | LinkageError | IllegalStateException e) {
            LOG.info(
                    "The entry logs in {} use the page cache, because direct I/O is unavailable: {}",
                    directory,
                    e.toString());
            return Optional.empty();
        } finally {
            Files.deleteIfExists(file);
        }
    }

    private int writeBlock(Path file) throws IOException {
        int descriptor = open(file.toString(), O_CREAT | O_WRONLY | O_DIRECT, 0600);
        try {
            long block = posix_memalign(BLOCK_BYTES, BLOCK_BYTES);
            try {
                PlatformDependent.setMemory(block, BLOCK_BYTES, (byte) 0);
                return pwrite(descriptor, block, BLOCK_BYTES, 0);
            } finally {
                free(block);
            }
        } finally {
            close(descriptor);
        }
    }

    /** Allocates nothing. A preallocated log could fill the disk's reserve, and would have to be scanned to its end after a crash. */
    @Override
    public int fallocate(int descriptor, int mode, long offset, long length) {
        return 0;
    }
}
