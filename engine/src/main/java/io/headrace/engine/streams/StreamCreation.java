/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.codecs.name.Names;
import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.streams.Row.ConfigurationRow;
import io.headrace.engine.streams.Row.EpochRow;
import io.headrace.engine.streams.Row.StreamRow;
import io.headrace.engine.streams.Row.StreamState;
import io.headrace.engine.streams.WaiterRegistry.Event;
import io.headrace.engine.streams.Work.Subject;
import io.headrace.engine.streams.api.InternalCommand.EnsureStream;
import io.headrace.engine.streams.api.ScalingPolicy;
import io.headrace.engine.streams.api.ScopeConfiguration;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.CreateStreamStatus;
import io.headrace.engine.streams.epochs.Epoch;
import io.headrace.engine.streams.epochs.Transition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * Creates a stream: logs the stream and its first epoch, then creates its segments. The reply is sent once all steps have
 * completed.
 *
 * <p>Most streams never use their mark stream, so it is only listed until a command needs it.
 * Mark streams do not have mark streams, and a mirrored stream receives its own from the mirror.
 */
final class StreamCreation implements Workflow {

    private static final StreamConfiguration MARK_CONFIGURATION = StreamConfiguration.of(ScalingPolicy.fixed(1));

    void create(StreamCommand.CreateStream command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        ScopeData scope = c.state().scope(command.scope());
        ScalingPolicy scaling = command.configuration().scaling();
        if (!Names.isStreamName(command.stream().stream())) {
            c.reply(replyTo, CreateStreamStatus.INVALID_STREAM_NAME);
        } else if (Names.isReaderGroupStream(command.stream().stream())
                && !(scaling.isFixed() && scaling.minSegments() == 1)) {
            c.fail(
                    replyTo,
                    StreamReply.Code.INVALID_ARGUMENT,
                    "reader group stream " + command.stream() + " must have one fixed segment, got " + scaling);
        } else if (scope == null || scope.row.removing()) {
            c.reply(replyTo, CreateStreamStatus.SCOPE_NOT_FOUND);
        } else if (c.state().stream(command.stream()) != null
                || (!MirroredScopeHandler.rejectIfMirrored(scope, command.stream(), replyTo, c)
                        && checkLimits(scope, command.stream(), replyTo, c))) {
            create(command.stream(), command.configuration(), replyTo, c);
        }
    }

    /** Returns whether a new stream may be created. If not, sends the rejection. */
    static boolean checkLimits(
            ScopeData scope, StreamName name, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        long limit = scope.configuration().maxStreams();
        Optional<String> shortage = c.diskShortage();
        if (c.rejectIfNameNeedsUpgrade(name.withoutMark().stream(), replyTo)) {
            return false;
        } else if (name.isUserStream() && limit > 0 && scope.userStreams >= limit) {
            c.fail(
                    replyTo,
                    StreamReply.Code.FAILED_PRECONDITION,
                    "cannot create stream " + name + ": its scope has reached the limit of " + limit
                            + " streams; delete streams or raise the limit");
            return false;
        } else if (name.isUserStream() && shortage.isPresent()) {
            // Readers need mark streams and reader group streams.
            c.fail(
                    replyTo,
                    StreamReply.Code.RESOURCE_EXHAUSTED,
                    "cannot create stream " + name + ": " + shortage.get() + "; delete streams or enlarge the disk");
            return false;
        } else if (!c.quota().allowsCreation(name.scope())) {
            // A stream is resident until its segments exist.
            c.failQuotaExceeded(replyTo);
            return false;
        }
        return true;
    }

    void createOnAppend(
            StreamCommand.CreateStreamOnAppend command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        StreamName name = command.stream();
        StreamData existing = c.state().stream(name);
        ScopeData scope = c.state().scope(name.scope());
        ScopeConfiguration settings = scope == null ? ScopeConfiguration.DEFAULT : scope.configuration();
        StreamConfiguration configuration = settings.createOnAppend();
        if (existing != null) {
            if (existing.work instanceof Work.DeleteIfEmpty || existing.work instanceof Work.DeleteStream) {
                c.enqueue(new Subject.OfStream(name), command, replyTo);
            } else {
                replyWhenCreated(existing, replyTo, c);
            }
        } else if (configuration == null || !name.isUserStream()) {
            c.reply(replyTo, StreamQueryHandler.unavailable(command, null));
        } else if (scope != null && scope.combined != null && !scope.combined.isCreated()) {
            c.fail(
                    replyTo,
                    StreamReply.Code.INTERNAL,
                    "the combined stream of scope " + name.scope() + " is being created or released; retry");
        } else {
            create(new StreamCommand.CreateStream(name, configuration), replyTo, c);
            if (settings.deleteEmptyMillis() > 0 && c.state().stream(name) != null) {
                c.put(new Row.EmptySinceRow(name, c.now()));
            }
        }
    }

    /** Queues a client command until the mark stream that it targets is created. Returns false if it may proceed. */
    boolean awaitMark(StreamCommand command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        if (!(command instanceof StreamCommand.OfStream target)
                || !target.stream().isMark()
                || command instanceof StreamCommand.CheckStreamExists) {
            return false;
        }
        StreamData parent = c.state().cachedStream(target.stream().withoutMark());
        if (parent == null) {
            return false;
        }
        createDeferredMark(parent, c);
        StreamData mark = c.state().stream(target.stream());
        if (mark == null || mark.state() != StreamState.CREATING || !mark.isLocallyManaged()) {
            return false;
        }
        c.enqueue(new Subject.OfStream(mark.name()), command, replyTo);
        return true;
    }

    /** Starts creating a stream's mark stream, if that was deferred. */
    static void createDeferredMark(StreamData stream, StreamsContext c) {
        if (stream.hasDeferredMark) {
            begin(stream.name().mark(), MARK_CONFIGURATION, c);
        }
    }

    void ensure(EnsureStream command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        ScopeData scope = c.state().scope(command.scope());
        if (scope == null) {
            c.reply(replyTo, CreateStreamStatus.SCOPE_NOT_FOUND);
        } else {
            create(command.stream(), command.configuration(), replyTo, c);
        }
    }

    private static void create(
            StreamName name,
            StreamConfiguration configuration,
            ReplyTo<? super StreamReply> replyTo,
            StreamsContext c) {
        StreamData stream = c.state().stream(name);
        boolean isChecked = configuration.storesRecords() && c.isUpgraded();
        if (stream != null) {
            replyWhenCreated(stream, replyTo, c);
        } else if (isChecked && StreamUpdate.lacksRoomForTag(configuration)) {
            StreamUpdate.failTagLimit(name, replyTo, c);
        } else if (begin(name, isChecked ? configuration.withWholeEvents() : configuration, c)) {
            c.park(new Subject.OfStream(name), Event.CREATED, replyTo);
        } else {
            c.reply(replyTo, CreateStreamStatus.FAILURE);
        }
    }

    private static void replyWhenCreated(StreamData stream, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        if (stream.state() == StreamState.CREATING) {
            c.park(new Subject.OfStream(stream.name()), Event.CREATED, replyTo);
        } else {
            c.reply(replyTo, CreateStreamStatus.STREAM_EXISTS);
        }
    }

    /** Starts the creation. Returns false if the configuration is invalid or the name has no segment numbers left. */
    static boolean begin(StreamName name, StreamConfiguration configuration, StreamsContext c) {
        long first = CombinedStreamManager.firstNumber(name, c.state());
        int count = configuration.scaling().minSegments();
        if (!configuration.isValid() || first + count > Integer.MAX_VALUE) {
            return false;
        }
        List<SegmentRange> segments = new ArrayList<>(count);
        for (SegmentRange range : Transition.equalRanges(count)) {
            long id = SegmentName.id(0, (int) first + segments.size());
            segments.add(new SegmentRange(id, range.low(), range.high()));
        }
        c.put(new StreamRow(name, StreamState.CREATING, c.now(), 0, 1));
        c.put(new ConfigurationRow(name, configuration));
        c.put(new EpochRow(name, new Epoch(0, 0, c.now(), segments)));
        LineageRecorder.onCreated(name, c);
        if (!name.isMark() && c.state().stream(name.mark()) == null) {
            c.put(new Row.DeferredMarkRow(name));
        }
        c.begin(new Subject.OfStream(name), new Work.CreateStream());
        return true;
    }

    @Override
    public List<Call> calls(Subject subject, StreamsContext c) {
        StreamName name = ((Subject.OfStream) subject).stream();
        StreamData stream = c.state().stream(name);
        if (stream == null) {
            return List.of();
        }
        List<Call> calls = new ArrayList<>();
        stream.current()
                .segments()
                .forEach(segment -> calls.add(CombinedStreamManager.adapt(
                        WorkflowCalls.create(stream, segment.id(), stream.configuration), name, c.state())));
        if (!name.isMark() && stream.isLocallyManaged() && !stream.hasDeferredMark) {
            calls.add(WorkflowCalls.to(new EnsureStream(name.mark(), MARK_CONFIGURATION)));
        }
        return Collections.unmodifiableList(calls);
    }

    @Override
    public void onStepCompleted(Subject subject, CallResults results, StreamsContext c) {
        StreamData stream = c.state().stream(((Subject.OfStream) subject).stream());
        if (stream != null) {
            c.put(stream.row.with(StreamState.ACTIVE));
            CombinedStreamManager.onCreated(stream.name(), c);
            c.end(subject);
            c.notifyWaiters(subject, Event.CREATED, CreateStreamStatus.SUCCESS);
        }
    }
}
