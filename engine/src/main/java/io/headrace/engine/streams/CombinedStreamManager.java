/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.codecs.name.Names;
import io.headrace.codecs.name.RoutingKeyHash;
import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.name.Slots;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.streams.api.CombinedStream;
import io.headrace.engine.streams.api.ScalingPolicy;
import io.headrace.engine.streams.api.ScopeConfiguration;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.epochs.Transition;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Maintains the scopes that have a combined stream, which receives a copy of each event of all their other user streams, the
 * <i>sources</i>. A scope gets one only while it has no user stream, and then only appends create streams in it, so none is ever missing.
 * A mirror's target gets one through {@link MirroredScopeHandler}.
 *
 * <p>A source has one segment. Its name, as a routing key, selects a segment of the combined stream, and it gets the lowest free
 * segment number that has the same slot. Both are then in one partition, which logs them together. Scaling and transactions would
 * break this, and are rejected.
 */
final class CombinedStreamManager {
    private CombinedStreamManager() {}

    /** Returns the row of the combined stream to which a stream belongs, as its source or itself, or null if there is none. */
    static Row.@Nullable CombinedStreamRow of(StreamName stream, StreamsState state) {
        ScopeData scope = state.scope(stream.scope());
        return scope == null || scope.combined == null || !stream.isUserStream() ? null : scope.combined;
    }

    /** Adds a combined stream to a scope or confirms it, and then replaces the other settings. */
    static void configure(
            StreamCommand.ConfigureCombinedScope command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        ScopeData scope = ScopeLifecycle.checkSettings(command.scope(), command.configuration(), replyTo, c);
        if (scope == null) {
            return;
        }
        CombinedStream requested = new CombinedStream(command.stream().stream(), command.segments());
        Row.CombinedStreamRow current = scope.combined;
        String problem = findProblem(requested, command.configuration());
        String conflict = findConflict(scope, requested, c);
        if (problem != null || conflict != null) {
            c.fail(
                    replyTo,
                    problem != null ? StreamReply.Code.INVALID_ARGUMENT : StreamReply.Code.FAILED_PRECONDITION,
                    "cannot configure scope " + command.scope() + ": " + (problem != null ? problem : conflict));
        } else if (current != null && current.isCreated()) {
            c.put(new Row.ScopeConfigurationRow(command.scope(), command.configuration()));
            c.reply(replyTo, StreamReply.Accepted.INSTANCE);
        } else if (current != null || create(scope, requested, replyTo, c)) {
            c.enqueue(new Work.Subject.OfStream(command.stream()), command, replyTo);
        }
    }

    static @Nullable String findProblem(CombinedStream requested, ScopeConfiguration settings) {
        StreamConfiguration sources = settings.createOnAppend();
        if (!Names.isUserName(requested.name())) {
            return "invalid name of the combined stream: " + Names.describeRule(Names.MAX_USER_NAME);
        } else if (requested.segments() < 1 || requested.segments() > CombinedStream.MAX_SEGMENTS) {
            return "the combined stream must have 1 to " + CombinedStream.MAX_SEGMENTS + " segments, got "
                    + requested.segments();
        } else if (sources == null
                || !sources.storesRecords()
                || !sources.scaling().equals(ScalingPolicy.fixed(1))) {
            return "a combined stream requires creation on append, with one fixed segment and the format records";
        }
        return null;
    }

    private static @Nullable String findConflict(ScopeData scope, CombinedStream requested, StreamsContext c) {
        if (scope.combined != null) {
            return scope.combined.stream().equals(requested) ? null : mustKeep(scope.combined);
        } else if (scope.mirrored != null && scope.mirrored.hasSettings()) {
            return "it is mirrored; release it first";
        } else if (scope.userStreams > 0) {
            return "a combined stream would lack the events of its " + scope.userStreams
                    + " existing streams; use a new scope, or delete them";
        }
        return c.isUpgraded() ? null : "a combined stream requires version 0.5.0 on all nodes; finish the upgrade";
    }

    /** Explains why the settings of a scope must include its combined stream. */
    static String mustKeep(Row.CombinedStreamRow row) {
        return "it has the combined stream " + row.stream().name() + " with "
                + row.stream().segments()
                + " segments, which cannot change; include it in the settings, or delete all streams of the scope first";
    }

    private static boolean create(
            ScopeData scope, CombinedStream requested, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        StreamName name = new StreamName(scope.row.scope(), requested.name());
        if (!StreamCreation.checkLimits(scope, name, replyTo, c)) {
            return false;
        }
        int first = c.state().firstNumber(name);
        StreamConfiguration configuration = StreamConfiguration.of(ScalingPolicy.fixed(requested.segments()))
                .withRecords(true)
                .withWholeEvents();
        if (!StreamCreation.begin(name, configuration, c)) {
            c.fail(
                    replyTo,
                    StreamReply.Code.FAILED_PRECONDITION,
                    "stream " + name + " has no segment numbers left; choose another name");
            return false;
        }
        c.put(new Row.CombinedStreamRow(name.scope(), requested, first, 0, false));
        return true;
    }

    /** Admits new sources once the combined stream has been created, or released by its mirror. */
    static void onCreated(StreamName stream, StreamsContext c) {
        Row.CombinedStreamRow row = of(stream, c.state());
        if (row != null && !row.isCreated() && row.name().equals(stream)) {
            c.put(new Row.CombinedStreamRow(row.scope(), row.stream(), row.firstNumber(), row.minSourceNumber(), true));
        }
    }

    /** Returns the first segment number of a new stream, which takes about a thousand hashes for a source. */
    static long firstNumber(StreamName stream, StreamsState state) {
        long number = state.firstNumber(stream);
        Row.CombinedStreamRow row = of(stream, state);
        return row == null
                ? number
                : Slots.firstNumberIn(
                        Slots.of(targetOf(stream, row)), stream.toString(), Math.max(number, row.minSourceNumber()));
    }

    private static String targetOf(StreamName source, Row.CombinedStreamRow row) {
        double position = RoutingKeyHash.position(source.stream());
        int index = (int) Transition.equalRanges(row.stream().segments()).stream()
                .filter(range -> range.high() <= position)
                .count();
        return SegmentNames.segment(row.name(), SegmentName.id(0, row.firstNumber() + index));
    }

    /** Adapts the call that creates a segment, if its stream belongs to a combined stream. */
    static Call.ToSegment adapt(Call.ToSegment creation, StreamName stream, StreamsState state) {
        Row.CombinedStreamRow row = of(stream, state);
        return row != null && creation.command() instanceof SegmentCommand.Create create
                ? new Call.ToSegment(new SegmentCommand.CreateCombined(
                        create, stream.equals(row.name()) ? null : targetOf(stream, row)))
                : creation;
    }

    /** Returns the command that opens a mirrored segment to all writers, and makes it part of its scope's combination, if any. */
    static SegmentCommand release(StreamData stream, String segment, UUID mirror, StreamsState state) {
        StreamName name = stream.name();
        Row.CombinedStreamRow row = of(name, state);
        return row == null || isStray(stream, state)
                ? new SegmentCommand.Release(segment, mirror)
                : new SegmentCommand.ReleaseCombined(
                        segment, mirror, name.equals(row.name()) ? null : targetOf(name, row));
    }

    /**
     * Checks that a mirrored stream can be released.
     *
     * @throws IllegalArgumentException if its scope still awaits a combined stream
     */
    static void checkRelease(StreamName stream, StreamsState state) {
        Row.MirroredScopeRow awaited = Objects.requireNonNull(state.scope(stream.scope())).mirrored;
        if (awaited != null && awaited.combined() != null && stream.isUserStream()) {
            throw new IllegalArgumentException(
                    "its scope must be released first; use the mirror command of this version");
        }
    }

    /**
     * Returns whether a stream's events cannot be copied to the combined stream of its scope. A mirror leaves such streams if it
     * loses its source while it replaces the combined stream.
     */
    static boolean isStray(StreamData stream, StreamsState state) {
        StreamName name = stream.name();
        Row.CombinedStreamRow row = of(name, state);
        List<SegmentRange> segments = stream.current().segments();
        return row != null
                && !row.name().equals(name)
                && (segments.size() != 1
                        || Slots.of(SegmentNames.segment(name, segments.get(0).id())) != Slots.of(targetOf(name, row)));
    }

    /** Rejects a client command that would make a combined stream incomplete. Returns false if the command may proceed. */
    static boolean rejectIfCombined(StreamCommand command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        Row.CombinedStreamRow row =
                command instanceof StreamCommand.OfStream target ? of(target.stream(), c.state()) : null;
        if (row == null) {
            return false;
        }
        StreamName name = ((StreamCommand.OfStream) command).stream();
        StreamData stream = c.state().stream(name);
        String problem = null;
        if (command instanceof StreamCommand.CreateTransaction) {
            problem = "cannot have transactions; append a batch to a source at an expected position, which is atomic";
        } else if (command instanceof StreamCommand.Scale
                || (command instanceof StreamCommand.UpdateStream update
                        && stream != null
                        && !update.configuration().scaling().equals(stream.configuration.scaling()))) {
            problem = "cannot scale; keep its scaling policy, or use another scope";
        } else if (stream == null
                && (command instanceof StreamCommand.MirrorStream || command instanceof StreamCommand.CreateStream)) {
            problem = "can be created only by an append; write to it, or create it in another scope";
        }
        if (problem != null) {
            c.fail(
                    replyTo,
                    StreamReply.Code.INVALID_ARGUMENT,
                    "scope " + name.scope() + " has a combined stream, so stream " + name + " " + problem);
        }
        return problem != null;
    }

    /** Ends the combination if its stream is about to be sealed. Rejects the command and returns false while it has sources. */
    static boolean allowSeal(StreamName stream, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        Row.CombinedStreamRow row = of(stream, c.state());
        if (row == null || !row.name().equals(stream)) {
            return true;
        }
        ScopeData scope = Objects.requireNonNull(c.state().scope(stream.scope()));
        if (scope.userStreams > 1 && !scope.row.removing()) {
            c.fail(
                    replyTo,
                    StreamReply.Code.INVALID_ARGUMENT,
                    "stream " + stream + " combines the " + (scope.userStreams - 1)
                            + " other streams of its scope; delete them first, or delete the whole scope");
            return false;
        }
        c.remove(row);
        return true;
    }
}
