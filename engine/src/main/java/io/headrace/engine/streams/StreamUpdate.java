/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.streams.Row.ConfigurationRow;
import io.headrace.engine.streams.Row.StreamState;
import io.headrace.engine.streams.WaiterRegistry.Event;
import io.headrace.engine.streams.Work.ResplitStream;
import io.headrace.engine.streams.Work.Subject;
import io.headrace.engine.streams.Work.UpdateStream;
import io.headrace.engine.streams.api.ScalingPolicy;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Code;
import io.headrace.engine.streams.api.StreamReply.UpdateStreamStatus;
import io.headrace.engine.streams.epochs.Transition;
import java.util.ArrayList;
import java.util.List;

/**
 * Updates a stream's configuration: sends the new policy to the segments, replaces all segments if their count violates
 * the policy, then applies the configuration.
 */
final class StreamUpdate implements Workflow {

    void update(StreamCommand.UpdateStream command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        Subject subject = new Subject.OfStream(command.stream());
        StreamData stream = c.state().stream(command.stream());
        if (stream == null) {
            c.reply(replyTo, UpdateStreamStatus.STREAM_NOT_FOUND);
            return;
        }
        // The format is fixed, because running readers and writers rely on it. The Pravega client never sends it.
        StreamConfiguration requested = stream.configuration.updatedTo(command.configuration());
        if (stream.isSealed() && !addsWholeEventsTag(stream.configuration, requested)) {
            c.reply(replyTo, UpdateStreamStatus.STREAM_SEALED);
        } else if (command.configuration().storesRecords() && !requested.storesRecords()) {
            c.fail(
                    replyTo,
                    Code.INVALID_ARGUMENT,
                    "the format of stream " + stream.name()
                            + " is values and cannot be changed; create a new stream with the format records");
        } else if (lacksRoomForTag(command.configuration()) && requested.hasWholeEvents()) {
            failTagLimit(stream.name(), replyTo, c);
        } else if (!requested.isValid()) {
            c.reply(replyTo, UpdateStreamStatus.FAILURE);
        } else if (stream.work instanceof UpdateStream || stream.work instanceof ResplitStream) {
            if (requested.equals(targetConfiguration(stream.work))) {
                c.park(subject, Event.UPDATED, replyTo);
            } else {
                c.reply(replyTo, UpdateStreamStatus.FAILURE);
            }
        } else if (stream.isBusy()) {
            c.enqueue(subject, command, replyTo);
        } else if (!isWithinQuota(stream, requested, c)) {
            c.failQuotaExceeded(replyTo);
        } else if (requested.equalsIgnoringTags(stream.configuration)
                && (!requested.tags().equals(stream.configuration.tags()) || !needsResplit(stream, requested))) {
            if (!requested.equals(stream.configuration)) {
                c.put(new ConfigurationRow(command.stream(), requested));
            }
            c.reply(replyTo, UpdateStreamStatus.SUCCESS);
        } else {
            c.put(stream.row.with(StreamState.UPDATING));
            c.park(subject, Event.UPDATED, replyTo);
            c.begin(subject, new UpdateStream(requested));
        }
    }

    /** Without this exception, the records of a sealed stream of an earlier version could never be read with tickets. */
    private static boolean addsWholeEventsTag(StreamConfiguration current, StreamConfiguration requested) {
        return !current.hasWholeEvents() && requested.hasWholeEvents() && requested.equalsIgnoringTags(current);
    }

    /** Returns whether the whole-events tag would exceed the limit of an otherwise valid configuration. */
    static boolean lacksRoomForTag(StreamConfiguration requested) {
        return requested.isValid() && !requested.withWholeEvents().isValid();
    }

    static void failTagLimit(StreamName stream, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        c.fail(
                replyTo,
                Code.INVALID_ARGUMENT,
                "stream " + stream + " can have at most " + StreamConfiguration.MAX_TAGS + " tags, including "
                        + StreamConfiguration.WHOLE_EVENTS_TAG + "; remove one");
    }

    private static boolean isWithinQuota(StreamData stream, StreamConfiguration requested, StreamsContext c) {
        ConfigurationRow current = new ConfigurationRow(stream.name(), stream.configuration);
        return c.quota().allows(new ConfigurationRow(stream.name(), requested), current)
                && (c.quota().allowsGrowth(stream.name().scope()) || !needsResplit(stream, requested));
    }

    private static boolean needsResplit(StreamData stream, StreamConfiguration requested) {
        int count = stream.current().segments().size();
        int min = requested.scaling().minSegments();
        return stream.isLocallyManaged() && (count < min || (requested.scaling().isFixed() && count != min));
    }

    private static StreamConfiguration targetConfiguration(Work work) {
        return work instanceof UpdateStream update ? update.configuration() : ((ResplitStream) work).configuration();
    }

    @Override
    public List<Call> calls(Subject subject, StreamsContext c) {
        StreamName name = ((Subject.OfStream) subject).stream();
        StreamData stream = c.state().stream(name);
        List<Call> calls = new ArrayList<>();
        if (stream == null) {
            return calls;
        }
        if (stream.work instanceof ResplitStream resplit) {
            return ScaleWorkflow.calls(stream, resplit.step(), resplit.transition(), resplit.configuration());
        }
        if (stream.work instanceof UpdateStream update) {
            ScalingPolicy policy = update.configuration().scaling();
            for (SegmentRange segment : stream.current().segments()) {
                calls.add(new Call.ToSegment(new SegmentCommand.UpdatePolicy(
                        SegmentNames.segment(name, segment.id()), policy.storeType(), policy.targetRate())));
            }
        }
        return calls;
    }

    @Override
    public void onStepCompleted(Subject subject, CallResults results, StreamsContext c) {
        StreamData stream = c.state().stream(((Subject.OfStream) subject).stream());
        if (stream == null) {
            return;
        }
        if (stream.work instanceof UpdateStream update) {
            if (needsResplit(stream, update.configuration())) {
                int count = update.configuration().scaling().minSegments();
                Transition transition = Transition.resplit(stream.current(), count);
                c.begin(subject, new ResplitStream(ScaleWorkflow.Step.CREATE, update.configuration(), transition));
            } else {
                finish(subject, stream, update.configuration(), c);
            }
        } else if (stream.work instanceof ResplitStream resplit) {
            ScaleWorkflow.Step next =
                    ScaleWorkflow.completed(stream, resplit.step(), resplit.transition(), c.now(), results, c);
            if (next == null) {
                finish(subject, stream, resplit.configuration(), c);
            } else {
                c.begin(subject, new ResplitStream(next, resplit.configuration(), resplit.transition()));
            }
        }
    }

    private static void finish(
            Subject subject, StreamData stream, StreamConfiguration configuration, StreamsContext c) {
        c.put(new ConfigurationRow(stream.name(), configuration));
        c.put(stream.row.with(StreamState.ACTIVE));
        c.end(subject);
        c.notifyWaiters(subject, Event.UPDATED, UpdateStreamStatus.SUCCESS);
    }
}
