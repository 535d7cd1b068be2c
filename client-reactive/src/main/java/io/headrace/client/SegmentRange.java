/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.codecs.name.SegmentName;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An independently readable range of one segment, used as a unit of work in batch jobs.
 *
 * @param fromOffset the start offset in bytes, inclusive
 * @param toOffset the end offset in bytes, exclusive
 */
public record SegmentRange(StreamName stream, long segmentId, long fromOffset, long toOffset) {
    private static final Pattern TEXT_FORMAT = Pattern.compile("(.+):(\\d{1,19})-(\\d{1,19})");

    /** @throws IllegalArgumentException if a value is negative or the end precedes the start */
    public SegmentRange {
        if (segmentId < 0 || fromOffset < 0 || toOffset < fromOffset) {
            throw new IllegalArgumentException("invalid range " + fromOffset + " to " + toOffset + " in segment "
                    + segmentId + ": values must not be negative and the end must not precede the start");
        }
    }

    /** Returns the length in bytes. */
    public long length() {
        return toOffset - fromOffset;
    }

    /** Returns {@code segment:from-to}, using the qualified segment name. */
    @Override
    public String toString() {
        return SegmentName.of(stream.scope(), stream.name(), segmentId) + ":" + fromOffset + '-' + toOffset;
    }

    /**
     * Parses the format produced by {@link #toString}.
     *
     * @throws IllegalArgumentException if the text is not a valid segment range
     */
    public static SegmentRange parse(String text) {
        Matcher matcher = TEXT_FORMAT.matcher(text);
        SegmentName segment =
                matcher.matches() ? SegmentName.parse(matcher.group(1)).orElse(null) : null;
        if (segment == null) {
            throw new IllegalArgumentException(
                    "segment range must have the form segment:from-to, got \"" + text + "\"");
        }
        return new SegmentRange(
                new StreamName(segment.scope(), segment.stream()),
                segment.id(),
                Long.parseLong(matcher.group(2)),
                Long.parseLong(matcher.group(3)));
    }
}
