/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.file;

import io.headrace.tiering.DiskPacer;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.StorageException.Kind;
import io.headrace.tiering.worker.OpenChunk;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A chunk file that is open for writing. Each write reopens the file, so idle chunks hold no file handles. */
final class FileChunk implements OpenChunk {
    private static final Logger LOG = LoggerFactory.getLogger(FileChunk.class);
    private static final Set<StandardOpenOption> WRITE = Set.of(StandardOpenOption.WRITE);

    private final Path file;
    private final FileOpener channels;
    private final DiskPacer pacer;

    /** @param file an existing file */
    FileChunk(Path file, FileOpener channels, DiskPacer pacer) {
        this.file = file;
        this.channels = channels;
        this.pacer = pacer;
    }

    /**
     * Writes and syncs the bytes. If the handle is stale after an NFS server restart, the write is retried, which is
     * safe because all earlier bytes are synced. Any other failure is permanent: after a failed sync the OS may have
     * dropped the data, and a second sync would succeed without writing it.
     */
    @Override
    public void append(long offset, ByteBuf bytes) throws IOException {
        try {
            write(offset, bytes);
        } catch (IOException e) {
            if (!FileErrors.isStale(e)) {
                throw e;
            }
            LOG.info("Reopening {} because its file handle is stale", file, e);
            write(offset, bytes);
        }
    }

    private void write(long offset, ByteBuf bytes) throws IOException {
        try (FileChannel channel = channels.open(file, WRITE)) {
            checkLength(channel, offset);
            pacer.write(channel, offset, bytes, false);
        }
    }

    @Override
    public void seal(long length) throws IOException {
        appendAndSeal(length, Unpooled.EMPTY_BUFFER);
    }

    @Override
    public void appendAndSeal(long offset, ByteBuf bytes) throws IOException {
        try (FileChannel channel = channels.open(file, WRITE)) {
            checkLength(channel, offset);
            pacer.write(channel, offset, bytes, true);
        }
        setReadOnly(file);
    }

    /** Detects truncation of the file by another process. */
    private void checkLength(FileChannel channel, long written) throws IOException {
        long size = channel.size();
        if (size < written) {
            throw new StorageException(
                    Kind.CORRUPT,
                    file + " has " + size + " bytes, but " + written
                            + " were written; check for other processes writing to the directory, and do not"
                            + " delete any files");
        }
    }

    @Override
    public void close() {
        // No resources are held between writes.
    }

    /** Guards a sealed chunk against accidental modification. Correctness does not depend on this. */
    static void setReadOnly(Path file) {
        if (!file.toFile().setReadOnly()) {
            LOG.debug("Failed to make {} read-only", file);
        }
    }
}
