/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.codecs.wire.AttributeLifetime;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** Executes queries for a segment's length, append times and event boundaries. */
final class SegmentQueries {
    private SegmentQueries() {}

    static SegmentReply info(Segment segment) {
        long length = segment.table == null ? segment.length : segment.table.length();
        return new SegmentReply.Info(segment.sealed, segment.lastModifiedMillis, length, segment.startOffset);
    }

    static SegmentReply offsetAtTime(Segment segment, SegmentCommand.GetOffsetAtTime query) {
        long offset = Math.max(segment.startOffset, segment.times.offsetAt(query.millis(), segment.length));
        return new SegmentReply.OffsetAtTime(offset, segment.sealed && offset == segment.length);
    }

    static SegmentReply timeOfOffset(Segment segment, SegmentCommand.GetTimeOfOffset query) {
        long offset = Math.max(segment.startOffset, query.offset());
        return new SegmentReply.TimeOfOffset(
                offset < segment.length ? segment.times.millisOf(offset) : SegmentCommand.NO_VALUE);
    }

    /** Finds an event boundary. The start offset qualifies, because streams are truncated at event boundaries. */
    static SegmentReply eventBoundary(Segment segment, SegmentCommand.GetEventBoundary query) {
        return new SegmentReply.EventBoundary(
                query.offset() <= segment.startOffset
                        ? segment.startOffset
                        : segment.times.nextEventBoundary(query.offset(), segment.length));
    }

    static SegmentReply producerAttributes(Segment segment, SegmentCommand.ListProducerAttributes command) {
        List<SegmentReply.AttributeValue> found = new ArrayList<>();
        UUID next = segment.attributes.scan(command.from(), (high, low, value) -> {
            if (AttributeLifetime.isProducerState(high, low)) {
                found.add(new SegmentReply.AttributeValue(new UUID(high, low), value));
            }
        });
        return new SegmentReply.Attributes(found, next);
    }

    static SegmentReply list(SegmentsState state, long id) {
        Segment segment = state.find(id);
        long nextId = state.rows().nextId(id);
        if (segment == null) {
            return new SegmentReply.Listed("", nextId);
        }
        state.onScanned(segment);
        return new SegmentReply.Listed(segment.length > segment.startOffset ? segment.name : "", nextId);
    }
}
