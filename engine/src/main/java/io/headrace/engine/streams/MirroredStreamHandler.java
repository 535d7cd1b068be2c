/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.codecs.name.Names;
import io.headrace.codecs.wire.MirroredNotice;
import io.headrace.engine.dispatch.TypeTable;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.streams.Row.ConfigurationRow;
import io.headrace.engine.streams.Row.EmittedWatermark;
import io.headrace.engine.streams.Row.EpochRow;
import io.headrace.engine.streams.Row.HistoryStartRow;
import io.headrace.engine.streams.Row.MarkRow;
import io.headrace.engine.streams.Row.MirrorRow;
import io.headrace.engine.streams.Row.StreamRow;
import io.headrace.engine.streams.Row.StreamState;
import io.headrace.engine.streams.Row.TruncationRow;
import io.headrace.engine.streams.WaiterRegistry.Event;
import io.headrace.engine.streams.Work.AdvanceStream;
import io.headrace.engine.streams.Work.ReleaseStream;
import io.headrace.engine.streams.Work.SkipData;
import io.headrace.engine.streams.Work.Subject;
import io.headrace.engine.streams.api.InternalCommand.EnsureStream;
import io.headrace.engine.streams.api.MirrorStep;
import io.headrace.engine.streams.api.MirrorStep.Advance;
import io.headrace.engine.streams.api.MirrorStep.Begin;
import io.headrace.engine.streams.api.MirrorStep.Configure;
import io.headrace.engine.streams.api.MirrorStep.RecordWatermark;
import io.headrace.engine.streams.api.MirrorStep.Release;
import io.headrace.engine.streams.api.MirrorStep.Seal;
import io.headrace.engine.streams.api.MirrorStep.Skip;
import io.headrace.engine.streams.api.MirrorStep.Truncate;
import io.headrace.engine.streams.api.ScalingPolicy;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Code;
import io.headrace.engine.streams.epochs.Epoch;
import io.headrace.engine.streams.epochs.MirroredEpochs;
import io.headrace.engine.streams.epochs.StreamCuts;
import io.headrace.engine.streams.epochs.StreamCuts.Order;
import io.headrace.engine.streams.epochs.Transition;
import io.headrace.engine.streams.epochs.Watermark;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Applies the changes of a source stream to a mirrored stream, and rejects all other changes until the stream is
 * released. A step that is already applied succeeds immediately. Any other step starts a workflow and is re-executed
 * when the workflow completes, at which point it succeeds.
 */
final class MirroredStreamHandler implements Workflow {

    /** Handles one step type for a mirrored stream that is not busy. */
    @FunctionalInterface
    private interface StepHandler<S> {
        void handle(
                StreamCommand.MirrorStream command,
                StreamData stream,
                S step,
                ReplyTo<? super StreamReply> replyTo,
                StreamsContext c);
    }

    private final TypeTable<MirrorStep, StepHandler<MirrorStep>> steps = new TypeTable<>(MirrorStep.class);

    MirroredStreamHandler() {
        register(Begin.class, (command, stream, step, replyTo, c) -> c.reply(replyTo, state(stream)));
        register(Configure.class, MirroredStreamHandler::configure);
        register(Advance.class, MirroredStreamHandler::advance);
        register(Skip.class, (command, stream, step, replyTo, c) -> skip(stream, step, replyTo, c));
        register(Truncate.class, MirroredStreamHandler::truncate);
        register(
                RecordWatermark.class,
                (command, stream, step, replyTo, c) -> recordWatermark(stream, step, replyTo, c));
        register(Seal.class, (command, stream, step, replyTo, c) -> seal(command, stream, replyTo, c));
        register(Release.class, MirroredStreamHandler::release);
        steps.check();
    }

    private <S extends MirrorStep> void register(Class<S> type, StepHandler<S> handler) {
        steps.put(
                type,
                (command, stream, step, replyTo, c) -> handler.handle(command, stream, type.cast(step), replyTo, c));
    }

    /** Rejects a client command that would modify a mirrored stream. Returns false if the command may proceed. */
    boolean rejectIfMirrored(StreamCommand command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        if (!(command instanceof StreamCommand.OfStream streamCommand) || !isMutation(command)) {
            return false;
        }
        StreamData stream = c.state().stream(streamCommand.stream());
        if (stream == null || stream.mirror == null) {
            return false;
        }
        // Transactional writers retry until the release, like other writers. Other changes are invalid until then.
        Code code = command instanceof StreamCommand.CreateTransaction ? Code.INTERNAL : Code.INVALID_ARGUMENT;
        c.fail(replyTo, code, MirroredNotice.of("stream " + streamCommand.stream()));
        return true;
    }

    private static boolean isMutation(StreamCommand command) {
        return command instanceof StreamCommand.CreateTransaction
                || command instanceof StreamCommand.Scale
                || command instanceof StreamCommand.UpdateStream
                || command instanceof StreamCommand.TruncateStream
                || command instanceof StreamCommand.SealStream;
    }

    void get(StreamCommand.GetMirror command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        StreamData stream = c.state().stream(command.stream());
        c.reply(
                replyTo,
                stream == null || stream.state() == StreamState.CREATING
                        ? StreamQueryHandler.unavailable(command, stream)
                        : state(stream));
    }

    private static StreamReply state(StreamData stream) {
        return new StreamReply.Mirror(stream.mirror, stream.row.currentEpoch());
    }

    void mirror(StreamCommand.MirrorStream command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        StreamName name = command.stream();
        StreamData stream = c.state().stream(name);
        if (stream == null) {
            if (command.step() instanceof Begin begin) {
                create(command, begin, replyTo, c);
            } else {
                c.fail(replyTo, Code.NOT_FOUND, "stream " + name + " does not exist");
            }
        } else if (stream.mirror == null && command.step() instanceof Release) {
            c.reply(replyTo, state(stream));
        } else if (stream.mirror == null) {
            boolean isNew = command.step() instanceof Begin;
            c.fail(
                    replyTo,
                    isNew ? Code.ALREADY_EXISTS : Code.FAILED_PRECONDITION,
                    "stream " + name + " is not mirrored or has been released; "
                            + (isNew ? "delete it before mirroring" : "it cannot be changed by a mirror"));
        } else if (!stream.mirror.equals(command.mirror())) {
            c.fail(
                    replyTo,
                    Code.FAILED_PRECONDITION,
                    "stream " + name + " belongs to mirror " + stream.mirror
                            + "; resume that mirror, or use it to release the stream and then delete the stream");
        } else if (stream.isBusy()) {
            c.enqueue(new Subject.OfStream(name), command, replyTo);
        } else {
            try {
                steps.get(command.step()).handle(command, stream, command.step(), replyTo, c);
            } catch (IllegalArgumentException e) {
                c.fail(replyTo, Code.INVALID_ARGUMENT, "cannot mirror stream " + name + ": " + e.getMessage());
            }
        }
    }

    private void create(
            StreamCommand.MirrorStream command, Begin begin, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        StreamName name = command.stream();
        ScopeData scope = c.state().scope(name.scope());
        if (scope == null || scope.row.removing()) {
            c.fail(replyTo, Code.NOT_FOUND, "scope " + name.scope() + " does not exist");
            return;
        }
        if (!Names.isStreamName(name.stream())) {
            c.fail(
                    replyTo,
                    Code.INVALID_ARGUMENT,
                    "invalid stream name " + name.stream() + ": " + Names.describeRule(Names.MAX_USER_NAME));
            return;
        }
        if (!begin.configuration().isValid()) {
            c.fail(
                    replyTo,
                    Code.INVALID_ARGUMENT,
                    "invalid configuration for stream " + name + ": a setting is out of range");
            return;
        }
        if (!StreamCreation.checkLimits(scope, name, replyTo, c)) {
            return;
        }
        List<Epoch> history;
        try {
            history = MirroredEpochs.history(begin.history());
            LineageRecorder.checkCopy(begin.lineage(), c);
        } catch (IllegalArgumentException e) {
            c.fail(replyTo, Code.INVALID_ARGUMENT, "cannot mirror stream " + name + ": " + e.getMessage());
            return;
        }
        Epoch last = history.get(history.size() - 1);
        boolean hasExpiredEpochs = last.number() >= history.size();
        c.put(new StreamRow(name, StreamState.CREATING, history.get(0).createdMillis(), last.number(), 1));
        c.put(new MirrorRow(name, command.mirror()));
        c.put(new ConfigurationRow(name, begin.configuration()));
        c.put(new EpochRow(name, history.get(0)));
        if (begin.lineage() != null) {
            c.put(new Row.LineageRow(name, begin.lineage()));
        }
        if (hasExpiredEpochs) {
            c.put(new HistoryStartRow(name, history.get(1).number()));
        }
        history.stream().skip(1).forEach(epoch -> c.put(new EpochRow(name, epoch)));
        if (last.number() > 0) {
            c.put(new TruncationRow(name, StreamCuts.cutOf(last, 0), 0));
        }
        begin(command, new Work.CreateStream(), replyTo, c);
    }

    /** Starts the work that applies the command, and queues the command for re-execution. */
    private static void begin(
            StreamCommand.MirrorStream command, Work work, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        Subject subject = new Subject.OfStream(command.stream());
        c.enqueue(subject, command, replyTo);
        c.begin(subject, work);
    }

    private static void release(
            StreamCommand.MirrorStream command,
            StreamData stream,
            Release step,
            ReplyTo<? super StreamReply> replyTo,
            StreamsContext c) {
        CombinedStreamManager.checkRelease(stream.name(), c.state());
        if (!stream.isSealed() && CombinedStreamManager.isStray(stream, c.state())) {
            // The combined stream would lack its appends.
            seal(command, stream, replyTo, c);
        } else {
            LineageRecorder.onReleased(stream, step.lengths(), c);
            begin(command, new ReleaseStream(), replyTo, c);
        }
    }

    private static void seal(
            StreamCommand.MirrorStream command,
            StreamData stream,
            ReplyTo<? super StreamReply> replyTo,
            StreamsContext c) {
        if (stream.isSealed()) {
            c.reply(replyTo, state(stream));
            return;
        }
        Subject subject = new Subject.OfStream(command.stream());
        c.put(stream.row.with(StreamState.SEALING));
        c.enqueue(subject, command, replyTo);
        c.release(subject);
    }

    private static void configure(
            StreamCommand.MirrorStream command,
            StreamData stream,
            Configure step,
            ReplyTo<? super StreamReply> replyTo,
            StreamsContext c) {
        StreamConfiguration requested = step.configuration();
        ConfigurationRow current = new ConfigurationRow(stream.name(), stream.configuration);
        if (!requested.isValid()) {
            throw new IllegalArgumentException("a configuration setting is out of range");
        }
        LineageRecorder.checkCopy(step.lineage(), c);
        LineageRecorder.copy(stream, step.lineage(), c);
        if (requested.equals(stream.configuration)) {
            c.reply(replyTo, state(stream));
        } else if (!c.quota().allows(new ConfigurationRow(stream.name(), requested), current)) {
            c.failQuotaExceeded(replyTo);
        } else if (stream.isSealed()) {
            c.put(new ConfigurationRow(stream.name(), requested));
            c.reply(replyTo, state(stream));
        } else {
            c.put(stream.row.with(StreamState.UPDATING));
            begin(command, new Work.UpdateStream(requested), replyTo, c);
        }
    }

    private static void advance(
            StreamCommand.MirrorStream command,
            StreamData stream,
            Advance step,
            ReplyTo<? super StreamReply> replyTo,
            StreamsContext c) {
        if (step.epoch() >= 0 && step.epoch() <= stream.row.currentEpoch()) {
            c.reply(replyTo, state(stream));
        } else if (stream.isSealed()) {
            throw new IllegalArgumentException("cannot add epoch " + step.epoch() + " to a sealed stream");
        } else if (!c.quota().allowsGrowth(stream.name().scope())) {
            c.failQuotaExceeded(replyTo);
        } else {
            Epoch next = MirroredEpochs.next(stream.current(), step);
            c.put(stream.row.with(StreamState.SCALING));
            Transition transition = MirroredEpochs.transition(stream.current(), next);
            begin(command, new AdvanceStream(ScaleWorkflow.Step.CREATE, transition, next.createdMillis()), replyTo, c);
        }
    }

    private static void skip(StreamData stream, Skip skip, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        if (stream.graph.find(skip.segmentId()) == null || skip.offset() < 0) {
            throw new IllegalArgumentException(
                    "offset " + skip.offset() + " in segment " + skip.segmentId() + " does not exist");
        }
        // Always call the segment, because this partition does not track whether the skip was applied.
        Subject subject = new Subject.OfStream(stream.name());
        c.park(subject, Event.SKIPPED, replyTo);
        c.begin(subject, new SkipData(skip.segmentId(), skip.offset()));
    }

    private static void recordWatermark(
            StreamData stream, RecordWatermark note, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        StreamCut position = note.position();
        if (position.isUnbounded()
                || position.offsets().size() > StreamTruncation.MAX_CUT_SEGMENTS
                || !StreamCuts.isKnownOrExpired(stream.graph, position)) {
            throw new IllegalArgumentException(
                    "watermark position is empty, too large or contains unknown segments: " + position.offsets());
        }
        EmittedWatermark last = new EmittedWatermark(new Watermark(note.lower(), note.upper(), position), -1);
        // The mark stream's segment is looked up when the next watermark is emitted.
        c.put(new MarkRow(
                stream.name(), -1, last, null, false, SegmentCommand.NO_VALUE, 0, Collections.emptySortedMap()));
        c.reply(replyTo, state(stream));
    }

    /**
     * Normalizes the source's head cut. Some stores report offset 0 instead of -1 for segments that are not yet
     * reached.
     */
    private static StreamCut normalizeHead(StreamData stream, StreamCut sourceHead) {
        Map<Long, Long> offsets = new TreeMap<>(sourceHead.offsets());
        sourceHead.offsets().forEach((id, offset) -> {
            SegmentRange segment = stream.graph.find(id);
            if (segment == null) {
                throw new IllegalArgumentException("cannot truncate at segment " + id + ", which does not exist yet");
            }
            boolean isLater = sourceHead.offsets().keySet().stream()
                    .filter(other -> other < id)
                    .map(stream.graph::find)
                    .anyMatch(other -> other != null && other.overlaps(segment));
            if (offset <= 0 && isLater) {
                offsets.put(id, -1L);
            }
        });
        return StreamCut.of(offsets);
    }

    private static void truncate(
            StreamCommand.MirrorStream command,
            StreamData stream,
            Truncate step,
            ReplyTo<? super StreamReply> replyTo,
            StreamsContext c) {
        StreamCut cut = normalizeHead(stream, step.cut());
        StreamCut previousHead = stream.head();
        if (cut.offsets().size() > StreamTruncation.MAX_CUT_SEGMENTS || !StreamCuts.isValid(stream.graph, cut)) {
            throw new IllegalArgumentException("invalid stream cut: " + cut.offsets());
        }
        if (cut.equals(previousHead) || StreamCuts.compare(stream.graph, cut, previousHead) != Order.EQUAL_OR_AFTER) {
            c.reply(replyTo, state(stream));
            return;
        }
        long size = stream.sizeBeforeHead() + StreamCuts.size(stream.graph, stream.sealedSizes, previousHead, cut);
        if (!stream.isSealed()) {
            c.put(stream.row.with(StreamState.TRUNCATING));
        }
        c.put(new TruncationRow(stream.name(), cut, size));
        begin(command, new Work.TruncateStream(previousHead, cut), replyTo, c);
    }

    @Override
    public List<Call> calls(Subject subject, StreamsContext c) {
        StreamName name = ((Subject.OfStream) subject).stream();
        StreamData stream = c.state().stream(name);
        List<Call> calls = new ArrayList<>();
        if (stream == null || stream.mirror == null) {
            return calls;
        }
        if (stream.work instanceof AdvanceStream advance) {
            return ScaleWorkflow.calls(stream, advance.step(), advance.transition(), stream.configuration);
        } else if (stream.work instanceof SkipData skip) {
            calls.add(WorkflowCalls.truncate(stream, skip.segmentId(), skip.offset()));
        } else if (stream.work instanceof ReleaseStream) {
            for (SegmentRange segment : stream.current().segments()) {
                calls.add(new Call.ToSegment(CombinedStreamManager.release(
                        stream, SegmentNames.segment(name, segment.id()), stream.mirror, c.state())));
            }
            if (!name.isMark()) {
                calls.add(WorkflowCalls.to(
                        new EnsureStream(name.mark(), StreamConfiguration.of(ScalingPolicy.fixed(1)))));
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
        if (stream.work instanceof AdvanceStream advance) {
            ScaleWorkflow.Step next = ScaleWorkflow.completed(
                    stream, advance.step(), advance.transition(), advance.createdMillis(), results, c);
            if (next != null) {
                c.begin(subject, new AdvanceStream(next, advance.transition(), advance.createdMillis()));
                return;
            }
            c.put(stream.row.with(StreamState.ACTIVE));
        } else if (stream.work instanceof ReleaseStream && stream.mirror != null) {
            c.remove(new MirrorRow(stream.name(), stream.mirror));
            CombinedStreamManager.onCreated(stream.name(), c);
            EmptyStreamExpiry.onReleased(stream.name(), c);
        }
        c.end(subject);
        c.notifyWaiters(subject, Event.SKIPPED, state(stream));
    }
}
