/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.worker;

import io.netty.buffer.ByteBuf;
import java.io.IOException;

/** A chunk that is being written. One worker at a time calls it; every method may block. */
public interface OpenChunk {

    /**
     * Appends bytes and syncs them. After any failure but BAD_REQUEST only {@link #close} is called.
     *
     * @param offset the bytes that were appended before
     * @param bytes stay with the caller; their reader index is not moved
     * @throws io.headrace.tiering.StorageException if the chunk itself knows the kind of the failure
     */
    void append(long offset, ByteBuf bytes) throws IOException;

    /** Ends the chunk. Followed by {@link #close} in any case. */
    void seal(long length) throws IOException;

    /** Appends the last bytes and ends the chunk, with a single sync if the storage can. */
    default void appendAndSeal(long offset, ByteBuf bytes) throws IOException {
        append(offset, bytes);
        seal(offset + bytes.readableBytes());
    }

    /** Releases what the chunk holds in this process and, if it is not sealed, data that nobody could ever read. */
    void close();
}
