/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.formats;

import io.headrace.client.Event;
import io.headrace.client.Position;
import io.headrace.client.Position.SegmentPosition;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.codecs.name.SegmentName;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.zip.CRC32;

/**
 * A reader's mutable offsets in the segments of one stream, with a compact text form. Not thread-safe.
 *
 * <pre>
 * cursor = "position:2" 1*("." entry) "." check
 * entry  = [segment "-"] (offset / "_")
 * check  = [history "-"] crc
 * </pre>
 *
 * Numbers are in lower-case base 36. Segment IDs ascend, and an omitted ID is the previous one plus 1, starting at 0.
 * {@code _} marks a fully read segment. The CRC-32 covers the stream name, the IDs and the history. It exposes a foreign or
 * truncated cursor, and excludes the offsets so that a subscriber can advance them.
 *
 * <p>The text omits history 0, and cannot express an unknown {@linkplain StreamCut#history history}. A cursor without one must
 * therefore get the current history before it is sent to a peer.
 */
public final class StreamCursor {
    /** The previous format continues in base64url, which has no dots. */
    static final String PREFIX = "position:2.";

    private static final int RADIX = 36;
    private static final String FINISHED = "_";

    private final StreamName stream;

    /** Sorted, never modified, and shared between copies. */
    private final long[] segments;

    private final long[] offsets;
    private final OptionalLong history;
    private final String check;

    private StreamCursor(StreamName stream, long[] segments, long[] offsets, OptionalLong history, String check) {
        this.stream = stream;
        this.segments = segments;
        this.offsets = offsets;
        this.history = history;
        this.check = check;
    }

    /** Creates a cursor at a stream cut. */
    public static StreamCursor of(StreamCut cut) {
        long[] segments = cut.offsets().keySet().stream().mapToLong(id -> id).toArray();
        long[] offsets =
                cut.offsets().values().stream().mapToLong(offset -> offset).toArray();
        return new StreamCursor(
                cut.stream(),
                segments,
                offsets,
                cut.history(),
                checkOf(cut.stream(), segments, cut.history().orElse(0)));
    }

    /** Creates a cursor at the position after an event. */
    public static StreamCursor after(Event<?> event) {
        SegmentName segment = EventJson.segmentOf(event.pointer());
        return of(event.position().toStreamCut(new StreamName(segment.scope(), segment.stream())));
    }

    private static String checkOf(StreamName stream, long[] segments, long history) {
        ByteBuffer ids = ByteBuffer.allocate(Long.BYTES * segments.length);
        ids.asLongBuffer().put(segments);
        CRC32 crc = new CRC32();
        crc.update(stream.toString().getBytes(StandardCharsets.UTF_8));
        crc.update(ids);
        String prefix = history == 0 ? "" : Long.toUnsignedString(history, RADIX) + '-';
        crc.update(prefix.getBytes(StandardCharsets.UTF_8));
        return prefix + Long.toString(crc.getValue(), RADIX);
    }

    /**
     * Parses the output of {@link #toString}.
     *
     * @throws IllegalArgumentException if the text is malformed or belongs to another stream
     */
    public static StreamCursor parse(StreamName stream, String text) {
        String[] entries =
                text.startsWith(PREFIX) ? text.substring(PREFIX.length()).split("\\.", -1) : new String[0];
        if (entries.length < 2) {
            throw new IllegalArgumentException("cursor has no segments");
        }
        long[] segments = new long[entries.length - 1];
        long[] offsets = new long[segments.length];
        long previous = -1;
        for (int i = 0; i < segments.length; i++) {
            int dash = entries[i].indexOf('-');
            String offset = entries[i].substring(dash + 1);
            segments[i] = dash < 0 ? previous + 1 : Long.parseLong(entries[i], 0, dash, RADIX);
            offsets[i] = offset.equals(FINISHED) ? StreamCut.END_OF_SEGMENT : Long.parseLong(offset, RADIX);
            if (segments[i] <= previous || offset.startsWith("-")) {
                throw new IllegalArgumentException("cursor entry " + i + " is out of order or negative");
            }
            previous = segments[i];
        }
        String check = entries[segments.length];
        long history = check.indexOf('-') < 0 ? 0 : Long.parseUnsignedLong(check, 0, check.indexOf('-'), RADIX);
        if (!check.equals(checkOf(stream, segments, history))) {
            throw new IllegalArgumentException("cursor is incomplete or belongs to another stream");
        }
        return new StreamCursor(stream, segments, offsets, OptionalLong.of(history), check);
    }

    public StreamCursor copy() {
        return new StreamCursor(stream, segments, offsets.clone(), history, check);
    }

    /** See {@link StreamCut#history}. */
    public OptionalLong history() {
        return history;
    }

    /** Returns the number of segments. */
    public int size() {
        return segments.length;
    }

    /** Returns the highest segment ID. IDs start with the stream epoch, so later segments have higher ones. */
    public long newestSegment() {
        return segments[segments.length - 1];
    }

    /** Returns the index of a segment, or a negative value if this cursor does not have it. */
    public int indexOf(long segment) {
        return Arrays.binarySearch(segments, segment);
    }

    public long segmentAt(int index) {
        return segments[index];
    }

    /** Returns the next offset to read, or {@link Long#MAX_VALUE} if the segment is fully read. */
    public long offsetAt(int index) {
        return offsets[index] == StreamCut.END_OF_SEGMENT ? Long.MAX_VALUE : offsets[index];
    }

    /** Sets the value of {@link #offsetAt}. */
    public void setOffsetAt(int index, long offset) {
        offsets[index] = offset == Long.MAX_VALUE ? StreamCut.END_OF_SEGMENT : offset;
    }

    public boolean hasSameSegments(StreamCursor other) {
        return Arrays.equals(segments, other.segments);
    }

    /**
     * Returns whether this cursor is at or after another one for every key. Older segments that this cursor lacks count
     * as read, so it must have the segments of a tail cut, or have been advanced from those of {@code other}.
     */
    public boolean hasReached(StreamCursor other) {
        for (int i = 0; i < other.segments.length; i++) {
            int index = indexOf(other.segments[i]);
            if (index < 0 ? other.segments[i] > newestSegment() : offsetAt(index) < other.offsetAt(i)) {
                return false;
            }
        }
        return true;
    }

    /** Returns whether an offset exceeds the length of its segment. */
    public boolean isBeyond(StreamCursor tail) {
        for (int i = 0; i < tail.size(); i++) {
            int index = indexOf(tail.segmentAt(i));
            long offset = index < 0 ? 0 : offsetAt(index);
            if (offset != Long.MAX_VALUE && offset > tail.offsetAt(i)) {
                return true;
            }
        }
        return false;
    }

    public StreamCut toCut() {
        SortedMap<Long, Long> byId = new TreeMap<>();
        for (int i = 0; i < segments.length; i++) {
            byId.put(segments[i], offsets[i]);
        }
        return new StreamCut(stream, byId, history);
    }

    /** Returns the equivalent reader position, without key ranges. */
    public Position toPosition() {
        SortedMap<String, SegmentPosition> byName = new TreeMap<>();
        for (int i = 0; i < segments.length; i++) {
            byName.put(
                    SegmentName.of(stream.scope(), stream.name(), segments[i]).qualified(),
                    new SegmentPosition(offsets[i], Optional.empty()));
        }
        return new Position(byName, history);
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder(PREFIX);
        for (int i = 0; i < segments.length; i++) {
            if (segments[i] != (i == 0 ? 0 : segments[i - 1] + 1)) {
                text.append(Long.toString(segments[i], RADIX)).append('-');
            }
            text.append(offsets[i] == StreamCut.END_OF_SEGMENT ? FINISHED : Long.toString(offsets[i], RADIX))
                    .append('.');
        }
        return text.append(check).toString();
    }
}
