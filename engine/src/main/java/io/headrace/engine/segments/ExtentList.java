/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.partition.Frame;
import java.util.Arrays;
import java.util.Set;

/**
 * A sorted list of the pieces that hold a segment's data. Each piece is either an extent in the log (frame and
 * position) or a range of a chunk in long-term storage (chunk number and offset), and the two kinds may be interleaved.
 * A piece ends where the next one starts; the last piece ends at the segment length. Uses 16 bytes per piece in a
 * single array.
 *
 * <p>Pieces are numbered consecutively, and the number determines the piece's page in {@link PieceRows}. When several
 * pieces are replaced by one, only the shorter side of the list is renumbered. A change therefore dirties a few leading
 * or trailing pages, and the list tracks the range of clean pages. Numbering restarts at 0 whenever the list grows long
 * enough to need pages, so numbers depend only on subsequent changes, not on when the list was loaded or stored.
 */
public final class ExtentList {
    /** Maximum chunk size, limited by the bits available for a chunk offset. */
    public static final int MAX_CHUNK_BYTES = 1 << 30;

    private static final int POSITION_BITS = Integer.numberOfTrailingZeros(Frame.MAX_BYTES);
    private static final long POSITION_MASK = (1L << POSITION_BITS) - 1;

    /** Flag for a location in a chunk. The remaining bits hold the chunk number (33 bits) and the offset (30 bits). */
    private static final long IN_CHUNK = Long.MIN_VALUE;

    private static final int OFFSET_BITS = Integer.numberOfTrailingZeros(MAX_CHUNK_BYTES);
    private static final long OFFSET_MASK = (1L << OFFSET_BITS) - 1;
    public static final long MAX_CHUNK_NUMBER = (1L << (63 - OFFSET_BITS)) - 1;

    /** Flag for a location in {@link InlineDataStore}. The remaining bits hold the chunk number; the offset is 0. */
    private static final long INLINE = 1L << 62;

    private static final int MIN_CAPACITY = 2;

    /** Number of pieces per page. */
    static final int PIECES_PER_PAGE = 128;

    /** Two longs per piece: the segment offset and the packed location. */
    private long[] packed = new long[2 * MIN_CAPACITY];

    private int first;
    private int count;

    /** Sequence number of the first piece. */
    private long number;

    /** Start of the range of clean pages, which ends at {@link #cleanTo} (exclusive) and may be empty. */
    private long cleanFrom;

    private long cleanTo;

    public int count() {
        return count;
    }

    /** Returns the number of pieces that the backing array can hold. */
    public int capacity() {
        return packed.length / 2;
    }

    public long offset(int index) {
        return packed[2 * (first + index)];
    }

    private long location(int index) {
        return packed[2 * (first + index) + 1];
    }

    /** Returns whether a piece has left the log. Its chunk may be {@linkplain #isInline inline}. */
    public boolean isInChunk(int index) {
        return (location(index) & (IN_CHUNK | INLINE)) != 0;
    }

    /** Returns whether a piece is in {@link InlineDataStore}. */
    public boolean isInline(int index) {
        return location(index) >= INLINE;
    }

    /** Returns whether a piece is in a file or object of long-term storage. */
    public boolean isInStorage(int index) {
        return location(index) < 0;
    }

    /** Returns the frame that contains a log extent. */
    public long frame(int index) {
        return location(index) >>> POSITION_BITS;
    }

    /** Returns the position of a log extent within its frame. */
    public int position(int index) {
        return (int) (location(index) & POSITION_MASK);
    }

    /** Returns the chunk number of a piece stored in a chunk. */
    public long chunk(int index) {
        return isInline(index) ? location(index) & ~INLINE : (location(index) & ~IN_CHUNK) >>> OFFSET_BITS;
    }

    /** Returns the start offset of a piece within its chunk. */
    public int chunkOffset(int index) {
        return isInline(index) ? 0 : (int) (location(index) & OFFSET_MASK);
    }

    /** Returns the end offset (exclusive) of a piece, given the segment length. */
    public long end(int index, long segmentLength) {
        return index + 1 < count ? offset(index + 1) : segmentLength;
    }

    /** Returns the index of the piece that contains {@code offset}, which must be within the segment's data. */
    public int indexOf(long offset) {
        int low = 0;
        int high = count - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (offset(middle) <= offset) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /**
     * Returns the index of the first log extent, or {@link #count()} if there is none. Scans linearly, since few pieces
     * are in chunks.
     */
    public int firstInLog() {
        return firstInLog(0);
    }

    /** Returns the index of the first log extent at or after {@code from}, or {@link #count()} if there is none. */
    public int firstInLog(int from) {
        int index = from;
        while (index < count && isInChunk(index)) {
            index++;
        }
        return index;
    }

    public void add(long offset, long frame, int position) {
        addLocation(offset, frame << POSITION_BITS | position);
    }

    void addInChunk(long offset, long chunk, int chunkOffset) {
        addLocation(offset, chunkLocation(chunk, chunkOffset));
    }

    private static long chunkLocation(long chunk, int chunkOffset) {
        return InlineDataStore.isInline(chunk) ? INLINE | chunk : IN_CHUNK | chunk << OFFSET_BITS | chunkOffset;
    }

    private void addLocation(long offset, long location) {
        ensureCapacity(1);
        int at = 2 * (first + count);
        packed[at] = offset;
        packed[at + 1] = location;
        grow(1);
    }

    private void grow(int delta) {
        boolean startsPaging = count <= PieceRows.MAX_INLINE && count + delta > PieceRows.MAX_INLINE;
        count += delta;
        if (startsPaging) {
            number = 0;
            markAllDirty();
        }
    }

    /** Appends all pieces of another segment, shifting their offsets by {@code base}. */
    void addAll(ExtentList other, long base) {
        ensureCapacity(other.count);
        int at = 2 * (first + count);
        System.arraycopy(other.packed, 2 * other.first, packed, at, 2 * other.count);
        for (int i = 0; i < other.count; i++) {
            packed[at + 2 * i] += base;
        }
        grow(other.count);
    }

    /**
     * Replaces the pieces in {@code [from, to)} with one piece in a chunk, coalescing it with the previous piece if
     * they are contiguous.
     *
     * @return false if the piece was coalesced
     */
    boolean replace(int from, int to, long chunk, int chunkOffset) {
        long offset = offset(from);
        boolean coalesces = from > 0
                && isInChunk(from - 1)
                && chunk(from - 1) == chunk
                && chunkOffset(from - 1) + (offset - offset(from - 1)) == chunkOffset;
        int kept = coalesces ? from : from + 1;
        if (!coalesces) {
            packed[2 * (first + from) + 1] = chunkLocation(chunk, chunkOffset);
        }
        int removed = to - kept;
        if (kept <= count - to) {
            System.arraycopy(packed, 2 * first, packed, 2 * (first + removed), 2 * kept);
            first += removed;
            number += removed;
            cleanFrom = Math.max(cleanFrom, page(kept - 1) + 1);
        } else {
            System.arraycopy(packed, 2 * (first + to), packed, 2 * (first + kept), 2 * (count - to));
            cleanTo = Math.min(cleanTo, page(kept - 1));
        }
        count -= removed;
        shrink();
        return !coalesces;
    }

    /** Returns the length of a piece without its truncated bytes. */
    public int liveBytes(int index, long startOffset, long segmentLength) {
        return (int) (end(index, segmentLength) - Math.max(offset(index), startOffset));
    }

    /** Moves the pieces in {@code source} to a chunk that ends with exactly their untruncated bytes, in order. */
    void moveLiveBytes(long source, Chunk target, long startOffset, long segmentLength) {
        int position = target.length;
        for (int i = count - 1; i >= 0; i--) {
            if (isInChunk(i) && chunk(i) == source) {
                position -= liveBytes(i, startOffset, segmentLength);
                replaceLiveBytes(i, i + 1, startOffset, target.number, position);
            }
        }
    }

    /** Like {@link #replace}, for a chunk that lacks the truncated bytes. */
    boolean replaceLiveBytes(int from, int to, long startOffset, long chunk, int chunkOffset) {
        packed[2 * (first + from)] = Math.max(offset(from), startOffset);
        return replace(from, to, chunk, chunkOffset);
    }

    /** Returns whether any piece references the given chunk. */
    public boolean hasChunk(long chunk) {
        for (int i = 0; i < count; i++) {
            if (isInChunk(i) && chunk(i) == chunk) {
                return true;
            }
        }
        return false;
    }

    /** Removes from {@code numbers} all chunks that this list still references. */
    void removeChunks(Set<Long> numbers) {
        for (int i = 0; i < count && !numbers.isEmpty(); i++) {
            if (isInChunk(i)) {
                numbers.remove(chunk(i));
            }
        }
    }

    /** Drops the pieces that end at or before {@code offset}. The piece containing the offset is kept intact. */
    public void dropBelow(long offset, long segmentLength, DropListener listener) {
        while (count > 0 && end(0, segmentLength) <= offset) {
            if (isInChunk(0)) {
                listener.onChunkPiece(chunk(0));
            } else {
                listener.onLogExtent(frame(0), end(0, segmentLength) - offset(0));
            }
            first++;
            number++;
            count--;
        }
        if (number % PIECES_PER_PAGE != 0) {
            cleanFrom = Math.max(cleanFrom, firstPage() + 1);
        }
        shrink();
    }

    /** Returns the sequence number of the first piece. */
    public long number() {
        return number;
    }

    private long page(int index) {
        return (number + index) / PIECES_PER_PAGE;
    }

    /** Returns the page of the first piece. */
    long firstPage() {
        return page(0);
    }

    /** Returns the page of the last piece. Earlier pages receive no new pieces. The list must not be empty. */
    long lastPage() {
        return page(count - 1);
    }

    /** Returns the index of the first piece in or after the given page. */
    int indexOfPage(long page) {
        return Math.toIntExact(Math.max(0, page * PIECES_PER_PAGE - number));
    }

    /** Returns a dirty page other than the last page, or -1 if there is none. */
    long nextDirtyPage() {
        long begin = firstPage();
        if (cleanFrom >= cleanTo || cleanTo < begin) {
            cleanFrom = begin;
            cleanTo = begin;
        }
        if (cleanFrom > begin) {
            return cleanFrom - 1;
        }
        return cleanTo < lastPage() ? cleanTo : -1;
    }

    /** Marks the page returned by {@link #nextDirtyPage} as clean. */
    public void markClean(long page) {
        if (page < cleanFrom) {
            cleanFrom = page;
        } else {
            cleanTo = page + 1;
        }
    }

    /** Marks all pages as dirty. */
    void markAllDirty() {
        cleanFrom = 0;
        cleanTo = 0;
    }

    /** Sets the first piece number after loading from rows, and marks all pages but the last as clean. */
    void markRestored(long firstNumber) {
        number = firstNumber;
        cleanFrom = firstPage();
        cleanTo = lastPage();
    }

    /** Callback invoked for each dropped piece. */
    public interface DropListener {
        void onLogExtent(long frame, long bytes);

        void onChunkPiece(long chunk);
    }

    private void shrink() {
        int capacity = packed.length / 2;
        if (capacity > 4 * MIN_CAPACITY && count < capacity / 4) {
            int kept = Math.max(MIN_CAPACITY, count + count / 2);
            long[] smaller = new long[2 * kept];
            System.arraycopy(packed, 2 * first, smaller, 0, 2 * count);
            packed = smaller;
            first = 0;
        }
    }

    private void ensureCapacity(int additional) {
        int capacity = packed.length / 2;
        int needed = Math.addExact(count, additional);
        if (first + needed <= capacity) {
            return;
        }
        if (needed <= capacity - capacity / 4) {
            System.arraycopy(packed, 2 * first, packed, 0, 2 * count);
        } else {
            int grown = Math.max(needed, capacity + capacity / 2);
            long[] larger = first == 0 ? Arrays.copyOf(packed, Math.multiplyExact(2, grown)) : new long[2 * grown];
            if (first != 0) {
                System.arraycopy(packed, 2 * first, larger, 0, 2 * count);
            }
            packed = larger;
        }
        first = 0;
    }
}
