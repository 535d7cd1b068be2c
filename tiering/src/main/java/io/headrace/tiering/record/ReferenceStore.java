/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.record;

import io.headrace.tiering.ChunkName;
import io.headrace.tiering.LogRanges;
import io.headrace.tiering.StorageException;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.List;

/** Holds the data that chunks refer to instead of containing it. Thread-safe; methods block. */
public interface ReferenceStore {

    /** The store of a backend that copies all data. */
    ReferenceStore NONE = (chunk, ranges, offset, into) -> {
        throw new StorageException(
                StorageException.Kind.BAD_REQUEST,
                "chunk " + chunk.name() + " refers to retained files, which only a file: storage can read");
    };

    /**
     * Reads and verifies ranges. Other parts of the buffer and its indexes are not modified.
     *
     * @param ranges in ascending order; the first and the last may extend beyond the buffer
     * @param offset the chunk offset that corresponds to index 0 of the buffer
     * @throws StorageException CORRUPT, with the damaged range and the file name, if data is corrupt or missing
     */
    void read(ChunkName chunk, List<RangeReference> ranges, long offset, ByteBuf into);

    /**
     * Stores a write as references if that is possible and worthwhile.
     *
     * @return false if nothing was written, so that the caller must copy the data
     */
    default boolean write(Appender chunk, ByteBuf data, LogRanges origin) throws IOException {
        return false;
    }

    /** Returns whether data may be copied to the disk that this store shares with the journal, which has priority. */
    default boolean hasSpace(int bytes) {
        return true;
    }

    /** The end of an open chunk. */
    interface Appender {

        ChunkName name();

        /** Returns the length of the chunk's data. */
        long length();

        /** Returns the position of the next record in the chunk's file. */
        long storedLength();

        /**
         * Appends and syncs references to consecutive data that starts at {@link #length}.
         *
         * @return the number of bytes that all references of the chunk now cover
         */
        long appendReferences(List<RangeReference> ranges) throws IOException;
    }
}
