/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.log.LogException;
import io.headrace.engine.state.ByteMap;
import io.headrace.engine.state.ByteScan;
import io.headrace.engine.state.LayeredState;
import io.headrace.engine.state.Varint;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Stores chunk metadata as rows, in maps alongside those of {@link SegmentRows}. Durable format, where {@code var} is
 * an unsigned {@link Varint}:
 *
 * <pre>
 * map 2^63 - 2    i64 number of a complete chunk -> u8 version | var epoch | var length
 * map 2^63 - 1    i64 number of an unreferenced chunk pending deletion -> empty
 * </pre>
 */
public final class ChunkRows {
    static final long COMPLETE = Long.MAX_VALUE - 1;
    static final long UNUSED = Long.MAX_VALUE;

    private static final int VERSION = 1;

    private final ByteMap complete;
    private final ByteMap unused;

    public ChunkRows(LayeredState state) {
        this.complete = state.map(COMPLETE);
        this.unused = state.map(UNUSED);
    }

    /**
     * Returns the complete chunk with the given number, or null if it does not exist.
     *
     * @throws io.headrace.engine.state.NotInMemory if the row is not in memory, as do all methods that read rows
     */
    @Nullable
    Chunk find(long number) {
        byte[] row = complete.get(key(number));
        return row == null ? null : read(number, Unpooled.wrappedBuffer(row));
    }

    private static Chunk read(long number, ByteBuf row) {
        int version = row.readUnsignedByte();
        if (version != VERSION) {
            throw LogException.newerFormat(
                    "row for chunk " + number + " has unsupported version " + version + ", expected " + VERSION);
        }
        try {
            return new Chunk(number, Varint.read(row), Math.toIntExact(Varint.read(row)));
        } catch (IndexOutOfBoundsException | ArithmeticException e) {
            throw corrupt(number, "is corrupt: " + e);
        }
    }

    private static LogException corrupt(long number, String problem) {
        return new LogException(LogException.Kind.CORRUPT, "row for chunk " + number + " " + problem);
    }

    /** Throws {@code NotInMemory} unless the rows of all given chunks are in memory. */
    public void requireLoaded(Collection<Long> numbers) {
        complete.requireLoaded(numbers.stream().map(ChunkRows::key).toList(), Integer.MAX_VALUE);
    }

    void put(Chunk chunk) {
        ByteBuf row = Unpooled.buffer(16).writeByte(VERSION);
        Varint.write(row, chunk.epoch);
        Varint.write(row, chunk.length);
        complete.put(key(chunk.number), ByteBufUtil.getBytes(row));
    }

    void putUnused(long number) {
        unused.put(key(number), new byte[0]);
    }

    public boolean isUnused(long number) {
        return unused.get(key(number)) != null;
    }

    /** Removes the rows of a deleted chunk. */
    void remove(long number) {
        complete.remove(key(number));
        unused.remove(key(number));
    }

    /** Returns up to {@code limit} chunks pending deletion, in ascending order starting at number {@code from}. */
    public List<Chunk> unused(long from, int limit) {
        List<Long> numbers = new ArrayList<>();
        try (ByteScan scan = unused.scan(key(from))) {
            while (numbers.size() < limit && scan.next()) {
                numbers.add(ByteBuffer.wrap(scan.key()).getLong());
            }
        }
        requireLoaded(numbers);
        List<Chunk> found = new ArrayList<>(numbers.size());
        for (long number : numbers) {
            Chunk chunk = find(number);
            if (chunk == null) {
                throw corrupt(number, "is missing");
            }
            found.add(chunk);
        }
        return found;
    }

    private static byte[] key(long number) {
        return ByteBuffer.allocate(Long.BYTES).putLong(number).array();
    }
}
