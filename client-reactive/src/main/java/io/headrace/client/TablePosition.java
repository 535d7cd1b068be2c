/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A point in a table's changes, from which a {@linkplain KeyValueTable#watch(TableRange, TablePosition) watch} can
 * continue. To store a position, use {@link #toString} and {@link #parse}. The position of a watch of the whole table is valid for
 * any range; any other is valid only for its own range.
 *
 * @param segments the state of each watched table segment, by segment ID; a recreated table has other IDs
 */
public record TablePosition(Map<Long, Segment> segments) {
    /** The end of the table when the watch starts. */
    public static final TablePosition END = new TablePosition(Map.of());

    private static final String FORMAT = "t1";
    private static final int RADIX = Character.MAX_RADIX;
    private static final Pattern SEGMENT = Pattern.compile("-([0-9a-z]{1,12})\\.([0-9a-z]{1,12})\\.([0-9a-z]{1,12})");

    /**
     * The state of one table segment.
     *
     * @param length the lowest version offset that the next change can have
     * @param modifiedMillis the time of the last change in milliseconds since the Unix epoch, by which the server
     *     recognizes positions that a restore has invalidated; unless the whole table was watched, it is mixed with a
     *     hash of the range
     */
    public record Segment(long length, long modifiedMillis) {}

    public TablePosition {
        segments = Map.copyOf(segments);
    }

    /** Returns whether the change with the given version precedes this position. */
    public boolean includes(TableVersion version) {
        return version.offset() < lengthOf(version.segmentId());
    }

    /** Returns whether this position has all segments of the other, and is not behind it in any of them. */
    public boolean includes(TablePosition other) {
        return other.segments.entrySet().stream()
                .allMatch(segment -> segment.getValue().length() <= lengthOf(segment.getKey()));
    }

    private long lengthOf(long segmentId) {
        Segment segment = segments.get(segmentId);
        return segment == null ? -1 : segment.length();
    }

    /** Returns an opaque, URL-safe text of 25 to 30 characters per segment. */
    @Override
    public String toString() {
        StringBuilder text = new StringBuilder(FORMAT);
        new TreeMap<>(segments)
                .forEach((id, segment) -> text.append('-')
                        .append(Long.toString(id, RADIX))
                        .append('.')
                        .append(Long.toString(segment.length(), RADIX))
                        .append('.')
                        .append(Long.toString(segment.modifiedMillis(), RADIX)));
        return text.toString();
    }

    /**
     * Parses the format produced by {@link #toString}.
     *
     * @throws IllegalArgumentException if the text is not a position
     */
    public static TablePosition parse(String text) {
        Map<Long, Segment> segments = new HashMap<>();
        for (Matcher matcher = SEGMENT.matcher(text); matcher.find(); ) {
            segments.put(
                    Long.parseLong(matcher.group(1), RADIX),
                    new Segment(Long.parseLong(matcher.group(2), RADIX), Long.parseLong(matcher.group(3), RADIX)));
        }
        TablePosition position = new TablePosition(segments);
        if (!position.toString().equals(text)) {
            throw new IllegalArgumentException(
                    "invalid table position \"" + text.substring(0, Math.min(text.length(), 64))
                            + "\"; use a position that a watch returned, or omit it to start with a snapshot");
        }
        return position;
    }
}
