/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering;

import io.netty.buffer.ByteBuf;

/**
 * The owner's description of a range of a checksummed chunk. It is stored in the chunk, so that the data can be
 * identified after the owner's metadata has been lost.
 *
 * <p>Labels and compressed records form one format revision. A storage therefore
 * compresses only writes that have a label.
 *
 * @param offset the chunk offset of the first described byte
 * @param length the number of described bytes, at least 1
 * @param content opaque to the storage; an unpooled heap buffer, which is never modified or released
 */
public record ChunkLabel(long offset, int length, ByteBuf content) {
    /** The maximum total {@link #storedBytes} of a chunk's labels. A write that exceeds it fails with BAD_REQUEST. */
    public static final int MAX_BYTES_PER_CHUNK = 2 << 20;

    /** The record header and the length. */
    private static final int OVERHEAD_BYTES = 26;

    /** Returns the space that this label takes in its chunk. */
    public int storedBytes() {
        return OVERHEAD_BYTES + content.readableBytes();
    }
}
