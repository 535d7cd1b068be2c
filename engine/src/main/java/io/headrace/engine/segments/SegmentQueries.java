/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

/** Executes queries for a segment's length, append times and event boundaries. */
final class SegmentQueries {
    private SegmentQueries() {}

    static SegmentReply info(Segment segment) {
        long length = segment.table == null ? segment.length : segment.table.length();
        return new SegmentReply.Info(segment.sealed, segment.lastModifiedMillis, length, segment.startOffset);
    }

    static SegmentReply offsetAtTime(Segment segment, SegmentCommand.GetOffsetAtTime get) {
        long offset = Math.max(segment.startOffset, segment.times.offsetAt(get.millis(), segment.length));
        return new SegmentReply.OffsetAtTime(offset, segment.sealed && offset == segment.length);
    }

    static SegmentReply timeOfOffset(Segment segment, SegmentCommand.GetTimeOfOffset get) {
        long offset = Math.max(segment.startOffset, get.offset());
        return new SegmentReply.TimeOfOffset(
                offset < segment.length ? segment.times.millisOf(offset) : SegmentCommand.NO_VALUE);
    }

    /** Finds an event boundary. The start offset qualifies, because streams are truncated at event boundaries. */
    static SegmentReply eventFrom(Segment segment, SegmentCommand.GetEventFrom get) {
        return new SegmentReply.EventFrom(
                get.offset() <= segment.startOffset
                        ? segment.startOffset
                        : segment.times.eventFrom(get.offset(), segment.length));
    }
}
