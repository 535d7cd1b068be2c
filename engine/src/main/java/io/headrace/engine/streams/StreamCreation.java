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
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.CreateStreamStatus;
import io.headrace.engine.streams.epochs.Epoch;
import io.headrace.engine.streams.epochs.Transition;
import java.util.ArrayList;
import java.util.List;

/**
 * Creates a stream: logs the stream and its first epoch, then creates its segments and its mark stream. Mark streams do
 * not have mark streams, and a mirrored stream receives its mark stream from the mirror. The reply is sent once all
 * steps have completed.
 */
final class StreamCreation implements Workflow {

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
        } else if (!scope.streams.containsKey(command.stream().stream())
                && !c.quota().allowsCreation()) {
            c.failQuotaExceeded(replyTo);
        } else {
            create(scope, command.stream(), command.configuration(), replyTo, c);
        }
    }

    void ensure(EnsureStream command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        ScopeData scope = c.state().scope(command.scope());
        if (scope == null) {
            c.reply(replyTo, CreateStreamStatus.SCOPE_NOT_FOUND);
        } else {
            create(scope, command.stream(), command.configuration(), replyTo, c);
        }
    }

    private static void create(
            ScopeData scope,
            StreamName name,
            StreamConfiguration configuration,
            ReplyTo<? super StreamReply> replyTo,
            StreamsContext c) {
        Subject subject = new Subject.OfStream(name);
        StreamData stream = scope.streams.get(name.stream());
        if (stream != null) {
            if (stream.state() == StreamState.CREATING) {
                c.park(subject, Event.CREATED, replyTo);
            } else {
                c.reply(replyTo, CreateStreamStatus.STREAM_EXISTS);
            }
            return;
        }
        int first = c.state().firstNumber(name);
        int count = configuration.scaling().minSegments();
        if (!configuration.isValid() || (long) first + count > Integer.MAX_VALUE) {
            c.reply(replyTo, CreateStreamStatus.FAILURE);
            return;
        }
        List<SegmentRange> segments = new ArrayList<>(count);
        for (SegmentRange range : Transition.equalRanges(count)) {
            long id = SegmentName.id(0, first + segments.size());
            segments.add(new SegmentRange(id, range.low(), range.high()));
        }
        c.put(new StreamRow(name, StreamState.CREATING, c.now(), 0, 1));
        c.put(new ConfigurationRow(name, configuration));
        c.put(new EpochRow(name, new Epoch(0, 0, c.now(), segments)));
        c.park(subject, Event.CREATED, replyTo);
        c.begin(subject, new Work.CreateStream());
    }

    @Override
    public List<Call> calls(Subject subject, StreamsContext c) {
        StreamName name = ((Subject.OfStream) subject).stream();
        StreamData stream = c.state().stream(name);
        if (stream == null) {
            return List.of();
        }
        List<Call> calls = WorkflowCalls.createAll(stream, stream.current().segments(), stream.configuration);
        if (!name.isMark() && stream.isLocallyManaged()) {
            calls.add(WorkflowCalls.to(new EnsureStream(name.mark(), StreamConfiguration.of(ScalingPolicy.fixed(1)))));
        }
        return calls;
    }

    @Override
    public void onStepCompleted(Subject subject, CallResults results, StreamsContext c) {
        StreamData stream = c.state().stream(((Subject.OfStream) subject).stream());
        if (stream != null) {
            c.put(stream.row.with(StreamState.ACTIVE));

            c.end(subject);
            c.notifyWaiters(subject, Event.CREATED, CreateStreamStatus.SUCCESS);
        }
    }
}
