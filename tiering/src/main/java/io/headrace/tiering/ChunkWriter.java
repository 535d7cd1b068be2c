/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering;

import io.netty.buffer.ByteBuf;
import java.util.List;

/**
 * Appends to a newly created chunk. Methods must be called on the executor passed at creation, which also runs the
 * callbacks. Only one call may be in flight at a time.
 *
 * <p>Any failure other than BAD_REQUEST or INVALID_OFFSET is permanent: the contents beyond {@link #length} are
 * undefined, all later calls fail, and the caller must write the data to another chunk. In particular, a failed sync is
 * never retried.
 */
public interface ChunkWriter {

    String chunk();

    /** Returns the number of acknowledged bytes, which is the offset of the next write. */
    long length();

    /**
     * Appends to the chunk. Acknowledged bytes are synced, and are immediately readable if
     * {@link StorageTraits#readableBeforeSeal} is true.
     *
     * @param offset must equal {@link #length}
     * @param bytes a non-empty buffer whose ownership passes to the storage; see
     *     {@link StorageTraits#minimumWriteBytes}
     * @param written receives the new length
     */
    void write(long offset, ByteBuf bytes, Callback<Long> written);

    /**
     * Appends bytes that are also in the log. A storage with {@link StorageTraits#referencesLog} may store references
     * instead of copying the bytes. The log may be truncated afterwards in either case.
     *
     * @param origin the location of the bytes in the log; ignored unless it covers all of them
     * @param labels describe the bytes; ignored unless the chunk has checksums
     */
    default void write(long offset, ByteBuf bytes, LogRanges origin, List<ChunkLabel> labels, Callback<Long> written) {
        write(offset, bytes, written);
    }

    /**
     * Seals the chunk, making it immutable.
     *
     * @param sealed receives the final length. Fails with ALREADY_EXISTS if another writer has created the chunk in the
     *     meantime, which is possible only if {@link StorageTraits#readableBeforeSeal} is false
     */
    void seal(Callback<Long> sealed);

    /**
     * Closes the writer without sealing the chunk. Data that is already readable is kept. Has no effect after
     * {@link #seal}.
     */
    void close();
}
