/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.archive;

import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * A file with segment bytes or table entries.
 *
 * @param checksums the CRC-32C of each block
 */
record ArchiveDataFile(String name, long length, List<Integer> checksums) {
    /** The unit of verification. Part of the archive format. */
    static final int BLOCK_BYTES = 256 << 10;

    /** Computes the checksums of consecutive blocks. */
    static List<Integer> checksumsOf(ByteBuf bytes) {
        List<Integer> checksums = new ArrayList<>();
        for (int from = bytes.readerIndex(); from < bytes.writerIndex(); from += BLOCK_BYTES) {
            CRC32C checksum = new CRC32C();
            for (ByteBuffer part : bytes.nioBuffers(from, Math.min(BLOCK_BYTES, bytes.writerIndex() - from))) {
                checksum.update(part);
            }
            checksums.add((int) checksum.getValue());
        }
        return checksums;
    }

    /** Returns whether whole blocks, read from {@code offset}, match their checksums. */
    boolean isIntact(long offset, ByteBuf blocks) {
        List<Integer> actual = checksumsOf(blocks);
        int first = (int) (offset / BLOCK_BYTES);
        return actual.equals(checksums.subList(first, first + actual.size()));
    }
}
