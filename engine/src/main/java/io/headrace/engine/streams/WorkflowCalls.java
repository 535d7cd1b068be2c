/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.streams.api.ScalingPolicy;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamName;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** Factory methods for workflow calls. */
final class WorkflowCalls {

    private WorkflowCalls() {}

    static Call.ToSegment create(StreamData stream, long segmentId, StreamConfiguration configuration) {
        ScalingPolicy scaling = configuration.scaling();
        SegmentCommand.Create create = new SegmentCommand.Create(
                SegmentNames.segment(stream.name(), segmentId),
                scaling.storeType(),
                scaling.targetRate(),
                configuration.rolloverBytes());
        return new Call.ToSegment(
                stream.mirror == null ? create : new SegmentCommand.CreateMirrored(create, stream.mirror));
    }

    /** Returns calls that create segments. Segments of a mirrored stream accept only the mirror's writers. */
    static List<Call> createAll(
            StreamData stream, Collection<SegmentRange> segments, StreamConfiguration configuration) {
        List<Call> calls = new ArrayList<>(segments.size());
        segments.forEach(s -> calls.add(create(stream, s.id(), configuration)));
        return calls;
    }

    /** Returns a call that creates a segment without load measurement. */
    static Call createUnmetered(String segment, StreamConfiguration configuration) {
        return new Call.ToSegment(new SegmentCommand.Create(segment, 0, 0, configuration.rolloverBytes()));
    }

    /**
     * Returns a call that truncates a segment. In a mirrored stream, the offset may be beyond the data copied so far.
     */
    static Call truncate(StreamData stream, long segmentId, long offset) {
        String segment = SegmentNames.segment(stream.name(), segmentId);
        return new Call.ToSegment(
                stream.mirror == null
                        ? new SegmentCommand.Truncate(segment, offset)
                        : new SegmentCommand.Skip(segment, stream.mirror, offset));
    }

    static Call seal(StreamName stream, long segmentId) {
        return new Call.ToSegment(new SegmentCommand.Seal(SegmentNames.segment(stream, segmentId)));
    }

    static List<Call> sealAll(StreamName stream, Collection<Long> segmentIds) {
        List<Call> calls = new ArrayList<>(segmentIds.size());
        segmentIds.forEach(id -> calls.add(seal(stream, id)));
        return calls;
    }

    static Call delete(String segment) {
        return new Call.ToSegment(new SegmentCommand.Delete(segment));
    }

    static List<Call> lengths(StreamName stream, Collection<Long> segmentIds) {
        List<Call> calls = new ArrayList<>(segmentIds.size());
        segmentIds.forEach(
                id -> calls.add(new Call.ToSegment(new SegmentCommand.GetInfo(SegmentNames.segment(stream, id)))));
        return calls;
    }

    /** Extracts the results of the {@link #lengths} calls, keyed by segment ID. */
    static SortedMap<Long, Long> lengths(StreamName stream, Collection<Long> segmentIds, CallResults results) {
        SortedMap<String, Long> byName = results.lengths();
        SortedMap<Long, Long> lengths = new TreeMap<>();
        for (long id : segmentIds) {
            Long length = byName.get(SegmentNames.segment(stream, id));
            if (length != null) {
                lengths.put(id, length);
            }
        }
        return lengths;
    }

    static Call to(StreamCommand command) {
        return new Call.ToStream(command);
    }
}
