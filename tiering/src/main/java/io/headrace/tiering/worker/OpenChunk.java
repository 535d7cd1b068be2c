/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.worker;

import io.headrace.tiering.ChunkLabel;
import io.headrace.tiering.LogRanges;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.List;

/** A chunk that is open for writing. Called by one worker at a time; all methods may block. */
public interface OpenChunk {

    /**
     * Appends and syncs bytes. After any failure other than BAD_REQUEST, only {@link #close} is called.
     *
     * @param offset the number of bytes appended so far
     * @param bytes the data; the caller keeps ownership, and the reader index is not modified
     * @throws io.headrace.tiering.StorageException if the implementation can classify the failure
     */
    void append(long offset, ByteBuf bytes) throws IOException;

    /** Appends and syncs labels together with their bytes, or with references to the bytes in the log. */
    default void append(long offset, ByteBuf bytes, LogRanges origin, List<ChunkLabel> labels) throws IOException {
        append(offset, bytes);
    }

    /** Seals the chunk. Always followed by {@link #close}. */
    void seal(long length) throws IOException;

    /** Appends the final bytes and seals the chunk, with a single sync if the backend supports it. */
    default void appendAndSeal(long offset, ByteBuf bytes) throws IOException {
        append(offset, bytes);
        seal(offset + bytes.readableBytes());
    }

    /** Releases local resources. If the chunk is not sealed, also discards any data that can never become readable. */
    void close();
}
