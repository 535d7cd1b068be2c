/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.streams.Row.ColdRow;
import io.headrace.engine.streams.Row.EpochRow;
import io.headrace.engine.streams.Row.SealedSizesRow;
import io.headrace.engine.streams.Row.StreamState;
import io.headrace.engine.streams.Work.ScaleStream;
import io.headrace.engine.streams.Work.Subject;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.CheckScaleStatus;
import io.headrace.engine.streams.api.StreamReply.ScaleStarted;
import io.headrace.engine.streams.api.StreamReply.ScaleStatus;
import io.headrace.engine.streams.epochs.Epoch;
import io.headrace.engine.streams.epochs.EpochGraph;
import io.headrace.engine.streams.epochs.Transition;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Replaces segments of a stream. The step order is critical: new segments must exist before clients can see them, and
 * successors must be published before the old segments are sealed, because writers interpret a sealed segment without
 * successors as a sealed stream.
 */
final class ScaleWorkflow implements Workflow {

    /** The next step to run. Persisted by ordinal; do not reorder. */
    enum Step {
        /** Creates the new segments, then logs the next epoch. */
        CREATE,
        /** Seals the old segments. */
        SEAL,
        /** Fetches the final lengths of the old segments, then activates the next epoch. */
        MEASURE
    }

    void scale(StreamCommand.Scale command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        Subject subject = new Subject.OfStream(command.stream());
        StreamData stream = c.state().stream(command.stream());
        if (stream == null) {
            c.reply(replyTo, rejected(ScaleStatus.FAILURE));
            return;
        }
        List<SegmentRange> ranges = Transition.aligned(
                command.sealedSegments().stream()
                        .map(stream.graph::find)
                        .filter(Objects::nonNull)
                        .toList(),
                command.ranges());
        Transition past = findPastTransition(stream.graph, command.sealedSegments());
        if (past != null && past.matches(command.sealedSegments(), ranges)) {
            c.reply(replyTo, started(past));
        } else if (stream.isSealed()
                || stream.state() == StreamState.SEALING
                || stream.state() == StreamState.CREATING) {
            c.reply(replyTo, rejected(ScaleStatus.FAILURE));
        } else if (stream.work instanceof ScaleStream running) {
            Transition transition = running.transition();
            c.reply(
                    replyTo,
                    transition.matches(command.sealedSegments(), ranges)
                            ? started(transition)
                            : rejected(ScaleStatus.FAILURE));
        } else if (stream.isBusy()) {
            c.enqueue(subject, command, replyTo);
        } else if (!c.quota().allowsGrowth(command.scope())) {
            c.failQuotaExceeded(replyTo);
        } else {
            Transition transition = begin(stream, command.sealedSegments(), ranges, c);
            int min = stream.configuration.scaling().minSegments();
            if (transition != null) {
                c.reply(replyTo, started(transition));
            } else if (Transition.validate(stream.current(), command.sealedSegments(), ranges, min)
                    == Transition.Fault.PRECONDITION) {
                c.reply(replyTo, rejected(ScaleStatus.PRECONDITION_FAILED));
            } else {
                c.reply(replyTo, rejected(ScaleStatus.FAILURE));
            }
        }
    }

    /**
     * Returns the transition that replaced these segments, or null if one is still current or a rolling commit replaced
     * them.
     */
    private static @Nullable Transition findPastTransition(EpochGraph graph, Set<Long> sealed) {
        int epoch = sealed.stream().mapToInt(graph::sealedIn).max().orElse(Integer.MAX_VALUE);
        if (!graph.hasEpoch(epoch) || graph.epoch(epoch).reference() != epoch) {
            return null;
        }
        List<Long> ended = graph.epoch(epoch - 1).segments().stream()
                .map(SegmentRange::id)
                .filter(id -> graph.sealedIn(id) == epoch)
                .toList();
        List<SegmentRange> created = graph.epoch(epoch).segments().stream()
                .filter(s -> EpochGraph.createdIn(s.id()) == epoch)
                .sorted(Comparator.comparingLong(SegmentRange::id))
                .toList();
        return new Transition(epoch - 1, ended, created);
    }

    /** Starts scaling a stream that is not busy. Returns null if the request is invalid. */
    static @Nullable Transition begin(
            StreamData stream, Set<Long> sealed, List<SegmentRange> ranges, StreamsContext c) {
        int min = stream.configuration.scaling().minSegments();
        if (Transition.validate(stream.current(), sealed, ranges, min) != Transition.Fault.NONE) {
            return null;
        }
        Transition transition = Transition.of(stream.current(), sealed, ranges);
        c.put(stream.row.with(StreamState.SCALING));
        c.begin(new Subject.OfStream(stream.name()), new ScaleStream(Step.CREATE, transition));
        return transition;
    }

    void check(StreamCommand.CheckScale command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        StreamData stream = c.state().stream(command.stream());
        if (stream == null || command.epoch() < 0 || command.epoch() > stream.row.currentEpoch()) {
            c.reply(replyTo, CheckScaleStatus.INVALID_INPUT);
            return;
        }
        Epoch current = stream.current();
        boolean isCurrent = command.epoch() == current.number() || command.epoch() == current.reference();
        c.reply(replyTo, isCurrent ? CheckScaleStatus.IN_PROGRESS : CheckScaleStatus.SUCCESS);
    }

    private static ScaleStarted started(Transition transition) {
        return new ScaleStarted(ScaleStatus.STARTED, transition.created(), transition.epoch());
    }

    private static ScaleStarted rejected(ScaleStatus status) {
        return new ScaleStarted(status, List.of(), 0);
    }

    /** Returns the calls for a step. Shared by all workflows that replace segments. */
    static List<Call> calls(StreamData stream, Step step, Transition transition, StreamConfiguration configuration) {
        return switch (step) {
            case CREATE -> WorkflowCalls.createAll(stream, transition.created(), configuration);
            case SEAL -> WorkflowCalls.sealAll(stream.name(), transition.sealed());
            case MEASURE -> WorkflowCalls.lengths(stream.name(), transition.sealed());
        };
    }

    /**
     * Logs the result of a step and returns the next step, or null after the last one.
     *
     * @param createdMillis the creation time of the next epoch
     */
    static @Nullable Step completed(
            StreamData stream,
            Step step,
            Transition transition,
            long createdMillis,
            CallResults results,
            StreamsContext c) {
        StreamName name = stream.name();
        switch (step) {
            case CREATE -> {
                c.put(new EpochRow(name, transition.apply(stream.current(), createdMillis)));
                return Step.SEAL;
            }
            case SEAL -> {
                return Step.MEASURE;
            }
            case MEASURE -> {
                int next = transition.epoch() + 1;
                c.put(new SealedSizesRow(name, next, WorkflowCalls.lengths(name, transition.sealed(), results)));
                removeColdMarkers(stream, transition.sealed(), c);
                c.put(stream.row.withEpoch(next));
            }
        }
        return null;
    }

    /** Removes the cold markers of sealed segments. */
    static void removeColdMarkers(StreamData stream, List<Long> segmentIds, StreamsContext c) {
        for (long id : segmentIds) {
            ColdRow cold = stream.cold.get(id);
            if (cold != null) {
                c.remove(cold);
            }
        }
    }

    @Override
    public List<Call> calls(Subject subject, StreamsContext c) {
        StreamData stream = c.state().stream(((Subject.OfStream) subject).stream());
        if (stream != null && stream.work instanceof ScaleStream scale) {
            return calls(stream, scale.step(), scale.transition(), stream.configuration);
        }
        return List.of();
    }

    @Override
    public void onStepCompleted(Subject subject, CallResults results, StreamsContext c) {
        StreamData stream = c.state().stream(((Subject.OfStream) subject).stream());
        if (stream != null && stream.work instanceof ScaleStream scale) {
            Step next = completed(stream, scale.step(), scale.transition(), c.now(), results, c);
            if (next == null) {
                c.put(stream.row.with(StreamState.ACTIVE));
                c.end(subject);
            } else {
                c.begin(subject, new ScaleStream(next, scale.transition()));
            }
        }
    }
}
