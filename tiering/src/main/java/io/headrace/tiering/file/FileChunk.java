/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.file;

import io.headrace.tiering.StorageException;
import io.headrace.tiering.StorageException.Kind;
import io.headrace.tiering.worker.OpenChunk;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A file that is being written. Each write opens it anew, so any number of chunks can be open without file handles. */
final class FileChunk implements OpenChunk {
    private static final Logger LOG = LoggerFactory.getLogger(FileChunk.class);
    private static final Set<StandardOpenOption> WRITE = Set.of(StandardOpenOption.WRITE);

    private final Path file;
    private final FileOpener channels;

    /** @param file exists */
    FileChunk(Path file, FileOpener channels) {
        this.file = file;
        this.channels = channels;
    }

    /**
     * Writes and syncs. If an NFS server has restarted meanwhile and the handle is stale, the write is repeated: these bytes
     * are the only ones that were not synced. Any other failure is final: after a failed sync the system may have dropped
     * the bytes, and a second sync would succeed without having written anything.
     */
    @Override
    public void append(long offset, ByteBuf bytes) throws IOException {
        try {
            write(offset, bytes);
        } catch (IOException e) {
            if (!FileErrors.isStale(e)) {
                throw e;
            }
            LOG.info("The handle of {} is stale, opening the file again", file, e);
            write(offset, bytes);
        }
    }

    private void write(long offset, ByteBuf bytes) throws IOException {
        try (FileChannel channel = channels.open(file, WRITE)) {
            checkLength(channel, offset);
            writeFully(channel, offset, bytes);
            channel.force(false);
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
            writeFully(channel, offset, bytes);
            channel.force(true);
        }
        protect(file);
    }

    /** Notices when somebody else has shortened the file. */
    private void checkLength(FileChannel channel, long written) throws IOException {
        long size = channel.size();
        if (size < written) {
            throw new StorageException(
                    Kind.CORRUPT,
                    file + " has " + size + " of the " + written
                            + " bytes that were written; find out who else writes there, and do not delete anything");
        }
    }

    @Override
    public void close() {
        // Nothing is held between writes.
    }

    static void writeFully(FileChannel channel, long offset, ByteBuf bytes) throws IOException {
        long at = offset;
        // Not with the buffer's own method: on a full disk that would write the next piece right behind one that was
        // cut short.
        for (ByteBuffer piece : bytes.nioBuffers(bytes.readerIndex(), bytes.readableBytes())) {
            while (piece.hasRemaining()) {
                at += channel.write(piece, at);
            }
        }
    }

    /** Protects a sealed chunk from being changed by mistake. Nothing relies on it. */
    static void protect(Path file) {
        if (!file.toFile().setReadOnly()) {
            LOG.debug("{} cannot be made read-only", file);
        }
    }
}
