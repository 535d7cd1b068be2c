/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.streams.Row.EmptySinceRow;
import io.headrace.engine.streams.Work.Subject;
import io.headrace.engine.streams.api.ScopeConfiguration;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamName;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Deletes streams that an append created and that have stayed empty; see {@link ScopeConfiguration#deleteEmptyMillis}. A
 * stream can become empty only at its creation or by truncation, so each of these schedules one attempt.
 *
 * <p>The segment decides the race with an append: it is sealed only if it still ends at the stream's head. Several segments
 * could not decide atomically, so streams with more than one are kept. Lengths never decrease, so a delayed call cannot
 * succeed after another has failed.
 */
final class EmptyStreamExpiry implements Workflow {

    static void onTruncated(StreamData stream, StreamsContext c) {
        if (stream.emptySince != null) {
            c.put(new EmptySinceRow(stream.name(), c.now()));
        }
    }

    /** A mirror does not copy how a stream was created, but only appends create the sources of a combined stream. */
    static void onReleased(StreamName stream, StreamsContext c) {
        Row.CombinedStreamRow combined = CombinedStreamManager.of(stream, c.state());
        if (combined != null && !combined.name().equals(stream) && delayMillis(stream, c) > 0) {
            c.put(new EmptySinceRow(stream, c.now()));
        }
    }

    private static long delayMillis(StreamName stream, StreamsContext c) {
        return Objects.requireNonNull(c.state().scope(stream.scope()))
                .configuration()
                .deleteEmptyMillis();
    }

    /** Requests a check for the time at which a stream may be deleted. */
    void schedule(StreamData stream, StreamsContext c) {
        long deadline = deadlineMillis(stream, c);
        if (deadline != StreamData.NEVER) {
            c.checks().request(stream, deadline, c);
        }
    }

    /** A stream that a client has sealed is kept, because the next append would otherwise reopen it. */
    private static long deadlineMillis(StreamData stream, StreamsContext c) {
        EmptySinceRow row = stream.emptySince;
        if (row == null || !stream.isOpen()) {
            return StreamData.NEVER;
        }
        long delay = delayMillis(stream.name(), c);
        return delay == 0 || delay > StreamData.NEVER - row.sinceMillis()
                ? StreamData.NEVER
                : row.sinceMillis() + delay;
    }

    void check(StreamData stream, StreamsContext c) {
        if (deadlineMillis(stream, c) > c.now()
                || stream.hasUnfinishedWork()
                || !c.state().subscribers(stream.name()).isEmpty()) {
            schedule(stream, c);
        } else if (startsInOnlySegment(stream)) {
            c.begin(new Subject.OfStream(stream.name()), new Work.DeleteIfEmpty());
        } else {
            c.put(new EmptySinceRow(stream.name(), StreamData.NEVER));
        }
    }

    private static boolean startsInOnlySegment(StreamData stream) {
        List<SegmentRange> segments = stream.current().segments();
        return segments.size() == 1
                && stream.head()
                        .offsets()
                        .keySet()
                        .equals(Set.of(segments.get(0).id()));
    }

    @Override
    public List<Call> calls(Subject subject, StreamsContext c) {
        return List.of(new Call.ToSegment(sealCommand(streamOf(subject, c))));
    }

    private static SegmentCommand.SealAtLength sealCommand(StreamData stream) {
        Map.Entry<Long, Long> head =
                stream.head().offsets().entrySet().iterator().next();
        return new SegmentCommand.SealAtLength(SegmentNames.segment(stream.name(), head.getKey()), head.getValue());
    }

    @Override
    public void onStepCompleted(Subject subject, CallResults results, StreamsContext c) {
        StreamData stream = streamOf(subject, c);
        if (results.replies().get(0) instanceof SegmentReply.Info info
                && info.sealed()
                && info.length() == sealCommand(stream).length()) {
            c.put(stream.row.with(Row.StreamState.SEALED));
            StreamTermination.beginDeletion(stream, c);
        } else {
            c.put(new EmptySinceRow(stream.name(), StreamData.NEVER));
            c.end(subject);
        }
    }

    private static StreamData streamOf(Subject subject, StreamsContext c) {
        return Objects.requireNonNull(c.state().stream(((Subject.OfStream) subject).stream()));
    }
}
