/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.record;

import io.headrace.tiering.ChunkName;
import io.headrace.tiering.StorageTraits;
import io.headrace.tiering.worker.OpenChunk;
import io.netty.buffer.ByteBuf;
import java.io.IOException;

/** Blocking access to the stored bytes of chunks, with the semantics of {@link io.headrace.tiering.ChunkStorage}. */
public interface RawChunkStore {
    StorageTraits traits();

    /** Returns whether a scattering read into many small buffers is about as fast as a read into one buffer. */
    boolean supportsScatteringReads();

    /** Returns the store for data that chunks refer to. */
    default ReferenceStore references() {
        return ReferenceStore.NONE;
    }

    void put(ChunkName chunk, ByteBuf bytes) throws IOException;

    OpenChunk create(ChunkName chunk) throws IOException;

    /** Fills the buffer. Reports corrupt or missing data as a {@code StorageException}. */
    void read(ChunkName chunk, long position, ByteBuf into);

    /** Reads as many of the chunk's last bytes as fit in the buffer, and returns the chunk's stored size. */
    long readTail(ChunkName chunk, ByteBuf into);

    long length(ChunkName chunk) throws IOException;
}
