/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.streams;

import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply.TransactionCreated;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Opens transactions one at a time and writes to them. Subclasses decide how each transaction ends. */
abstract class TransactionActor extends Actor {
    static final long MIN_LEASE_MILLIS = 10_000;
    private static final int MAX_EVENTS = 6;

    final SimulatedStreamHandle handle;

    @Nullable
    StreamIncarnation incarnation;

    StreamIncarnation.@Nullable Transaction transaction;
    private final Deque<Integer> toWrite = new ArrayDeque<>();
    private final Map<String, Long> sentTo = new HashMap<>();
    private List<SegmentRange> segments = List.of();

    TransactionActor(StreamsEnvironment world, SimulatedStreamHandle handle, int maxIntervalMicros) {
        super(world, maxIntervalMicros);
        this.handle = handle;
    }

    /** Called when a transaction has been opened. */
    abstract void onOpened();

    /** Called when all events have been written to the transaction. */
    abstract void onAllWritten();

    /** Called when the transaction was aborted during writing. */
    abstract void onAborted();

    final void open(StreamIncarnation open) {
        long lease = MIN_LEASE_MILLIS * (world.random.nextInt(4) == 0 ? 60 : 1);
        request(new StreamCommand.CreateTransaction(handle.name, lease), reply -> {
            if (reply instanceof TransactionCreated created) {
                StreamIncarnation.Transaction started =
                        new StreamIncarnation.Transaction(created.transaction(), world.nextWriter());
                incarnation = open;
                transaction = started;
                open.transactions.put(started.writer, started);
                segments = created.segments();
                sentTo.clear();
                toWrite.clear();
                for (int i = world.random.nextInt(MAX_EVENTS + 1); i > 0; i--) {
                    toWrite.add(world.random.nextInt(StreamIncarnation.KEYS));
                }
                onOpened();
            }
        });
    }

    final void write(StreamIncarnation.Transaction t) {
        Integer key = toWrite.peek();
        if (key == null) {
            onAllWritten();
            return;
        }
        String segment = SegmentName.transactionSegment(world.nameOf(handle.name, segmentFor(key)), t.id);
        UUID writer = new UUID(2, t.writer);
        long sent = sentTo.getOrDefault(segment, 0L);
        // Repeat the setup for each event, because its reply contains the last stored event number.
        long[] connection = new long[1];
        send(
                segment,
                connectionId -> {
                    connection[0] = connectionId;
                    return new SegmentCommand.SetupAppend(segment, writer, connectionId);
                },
                reply -> {
                    if (!(reply instanceof SegmentReply.AppendReady ready)) {
                        onRejected(t);
                    } else if (ready.lastEventNumber() > sent) {
                        // The reply to the last append was lost.
                        onWritten(t, key, segment);
                    } else {
                        append(t, key, segment, writer, connection[0]);
                    }
                },
                () -> {});
    }

    private void append(StreamIncarnation.Transaction t, int key, String segment, UUID writer, long connection) {
        long sent = sentTo.getOrDefault(segment, 0L);
        long number = t.keys.stream().filter(k -> k == key).count() + 1;
        if (data.connectionTo(segment) != connection) {
            return;
        }
        send(
                segment,
                connectionId -> new SegmentCommand.Append(
                        segment,
                        writer,
                        connectionId,
                        sent + 1,
                        1,
                        SegmentCommand.UNCONDITIONAL,
                        StreamEvents.encode(t.writer, key, number)),
                reply -> {
                    if (reply instanceof SegmentReply.Appended) {
                        onWritten(t, key, segment);
                    } else if (reply instanceof SegmentReply.InvalidEventNumber) {
                        data.disconnect(segment);
                    } else {
                        onRejected(t);
                    }
                },
                () -> {});
    }

    private void onWritten(StreamIncarnation.Transaction t, int key, String segment) {
        t.keys.add(key);
        sentTo.merge(segment, 1L, Long::sum);
        toWrite.remove();
        if (toWrite.isEmpty()) {
            onAllWritten();
        }
    }

    /** Handles missing transaction segments, which imply an abort due to lease expiry or a stream seal. */
    private void onRejected(StreamIncarnation.Transaction t) {
        t.committed = false;
        onAborted();
    }

    private long segmentFor(int key) {
        double position = StreamIncarnation.position(key);
        for (SegmentRange segment : segments) {
            if (segment.low() <= position && position < segment.high()) {
                return segment.id();
            }
        }
        throw world.simulation.violation("no segment for key " + key + " in " + segments);
    }
}
