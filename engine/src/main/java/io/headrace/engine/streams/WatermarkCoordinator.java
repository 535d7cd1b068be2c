/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.codecs.name.Names;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.streams.Row.EmittedWatermark;
import io.headrace.engine.streams.Row.StreamState;
import io.headrace.engine.streams.Row.WriterRow;
import io.headrace.engine.streams.WatermarkRule.Outcome;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Code;
import io.headrace.engine.streams.api.StreamReply.NoteTimestampStatus;
import io.headrace.engine.streams.api.StreamReply.RemoveWriterStatus;
import io.headrace.engine.streams.api.StreamsOptions;
import io.headrace.engine.streams.epochs.StreamCuts;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SortedMap;

/**
 * Collects writer timestamps, each an upper bound on the times of the writer's events up to a position. Checks each
 * stream once per period and emits a watermark when every writer has advanced or timed out.
 *
 * <p>A stream's first period starts with the first timestamp, so the first watermark includes all writers that start
 * within that period. Otherwise a slower writer's events could be older than the watermark.
 */
final class WatermarkCoordinator {
    static final int MAX_WRITER_LENGTH = 1_024;
    private static final int MAX_WRITERS = 10_000;

    /** A turn checks no further streams after this many writers. Also limits the writers removed per evaluation. */
    private static final int WRITERS_PER_TURN = 1_000;

    private final WatermarkEmission emission;
    private final long periodMillis;

    /** The next check time of each stream that has writers, earliest first. Not persisted. */
    private final Map<StreamName, Long> due = new LinkedHashMap<>();

    /** The lagging writers per stream, each with the time at which the wait started. Not persisted. */
    private final Map<StreamName, SortedMap<String, Long>> waiting = new HashMap<>();

    WatermarkCoordinator(StreamsOptions options, WatermarkEmission emission) {
        this.emission = emission;
        this.periodMillis = options.watermarkMillis();
    }

    /** Starts a period if the recovered stream has writers. */
    void recovered(StreamData stream, StreamsContext c) {
        if (!stream.writers.isEmpty()) {
            beginPeriod(stream.name(), c);
        }
    }

    private void beginPeriod(StreamName stream, StreamsContext c) {
        due.remove(stream);
        due.put(stream, c.now() + periodMillis);
    }

    void noteTimestamp(StreamCommand.NoteTimestamp command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        StreamData stream = c.state().stream(command.stream());
        if (stream == null) {
            c.fail(replyTo, Code.NOT_FOUND, "stream " + command.stream() + " does not exist");
        } else if (command.writer().length() > MAX_WRITER_LENGTH
                || command.position().offsets().size() > StreamTruncation.MAX_CUT_SEGMENTS) {
            c.reply(replyTo, NoteTimestampStatus.INTERNAL_ERROR);
        } else if (!StreamCuts.isKnownOrExpired(stream.graph, command.position())) {
            c.reply(replyTo, NoteTimestampStatus.INVALID_POSITION);
        } else if (!isWithinQuota(stream, command, c)) {
            c.failQuotaExceeded(replyTo);
        } else {
            c.reply(replyTo, noteTimestamp(stream, command.writer(), command.timestamp(), command.position(), c));
        }
    }

    private static boolean isWithinQuota(StreamData stream, StreamCommand.NoteTimestamp command, StreamsContext c) {
        WriterRow next = new WriterRow(stream.name(), command.writer(), command.timestamp(), command.position(), true);
        return c.quota().allows(next, stream.writers.get(command.writer()));
    }

    NoteTimestampStatus noteTimestamp(
            StreamData stream, String writer, long timestamp, StreamCut position, StreamsContext c) {
        if (stream.name().isMark() || stream.name().scope().equals(Names.SYSTEM_SCOPE)) {
            // These streams have no watermarks, so there is nothing to store.
            return NoteTimestampStatus.SUCCESS;
        }
        WriterRow previous = stream.writers.get(writer);
        if (previous == null && stream.writers.size() >= MAX_WRITERS) {
            return NoteTimestampStatus.INTERNAL_ERROR;
        }
        if (previous != null && timestamp < previous.timestamp()) {
            return NoteTimestampStatus.INVALID_TIME;
        }
        if (previous != null && isBefore(position, previous.position())) {
            return NoteTimestampStatus.INVALID_POSITION;
        }
        if (stream.writers.isEmpty()) {
            beginPeriod(stream.name(), c);
            StreamCreation.createDeferredMark(stream, c);
        }
        c.put(new WriterRow(stream.name(), writer, timestamp, position, true));
        return NoteTimestampStatus.SUCCESS;
    }

    /** Returns whether {@code position} has a lower offset than {@code previous} in any common segment. */
    private static boolean isBefore(StreamCut position, StreamCut previous) {
        return position.offsets().entrySet().stream()
                .anyMatch(e -> e.getValue() < previous.offsets().getOrDefault(e.getKey(), Long.MIN_VALUE));
    }

    void removeWriter(StreamCommand.RemoveWriter command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        StreamData stream = c.state().stream(command.stream());
        WriterRow previous = stream == null ? null : stream.writers.get(command.writer());
        if (previous == null) {
            c.reply(replyTo, RemoveWriterStatus.UNKNOWN_WRITER);
            return;
        }
        if (previous.alive()) {
            c.put(new WriterRow(previous.name(), previous.writer(), previous.timestamp(), previous.position(), false));
        }
        c.reply(replyTo, RemoveWriterStatus.SUCCESS);
    }

    /** Checks the streams that are due. Streams without writer timestamps are never visited. */
    void tick(StreamsContext c) {
        for (int checked = 0; checked < WRITERS_PER_TURN && !due.isEmpty() && !emission.isFull(); checked++) {
            Map.Entry<StreamName, Long> next = due.entrySet().iterator().next();
            if (next.getValue() > c.now()) {
                return;
            }
            StreamName name = next.getKey();
            due.remove(name);
            StreamData stream = c.state().cachedStream(name);
            if (stream != null && isReady(stream)) {
                checked += stream.writers.size();
                evaluate(stream, c);
            }
            if (stream == null || stream.writers.isEmpty()) {
                waiting.remove(name);
            } else {
                beginPeriod(name, c);
            }
        }
    }

    private boolean isReady(StreamData stream) {
        // A commit may have recorded positions in epochs that it has not logged yet.
        boolean arePositionsKnown = !(stream.work instanceof Work.Commit)
                || stream.writers.values().stream()
                        .allMatch(w -> StreamCuts.isKnownOrExpired(stream.graph, w.position()));
        return arePositionsKnown
                && stream.isLocallyManaged()
                && stream.state() != StreamState.CREATING
                && !(stream.work instanceof Work.DeleteStream)
                && !emission.isRunning(stream.name());
    }

    private void evaluate(StreamData stream, StreamsContext c) {
        StreamName name = stream.name();
        EmittedWatermark last = stream.mark == null ? null : stream.mark.last();
        Outcome outcome = WatermarkRule.decide(
                stream.graph,
                last == null ? null : last.watermark(),
                stream.writers.values(),
                waiting.getOrDefault(name, Collections.emptySortedMap()),
                stream.configuration.timestampAggregationTimeoutMillis(),
                c.now());
        if (outcome.waiting().isEmpty()) {
            waiting.remove(name);
        } else {
            waiting.put(name, outcome.waiting());
        }
        outcome.inactive().stream()
                .limit(WRITERS_PER_TURN)
                .forEach(w -> c.remove(new WriterRow(name, w.writer(), w.timestamp(), StreamCut.UNBOUNDED, false)));
        if (outcome.next() != null) {
            emission.begin(name, outcome.next(), c);
        }
    }
}
