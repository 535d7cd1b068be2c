/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.streams;

import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.streams.StreamsView;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Segments;
import io.headrace.engine.streams.api.StreamReply.TransactionCreated;
import io.headrace.engine.streams.api.StreamReply.TransactionState;
import io.headrace.testkit.sim.SimulatedPartition;
import io.headrace.testkit.sim.Simulation;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** A simulation with a single fault: an owner crashes immediately or shortly after a given frame. */
final class SingleCrashSimulation {
    private static final long MAX_STEPS = 200_000;

    /** Longer than any lease. */
    private static final long LEASE_EXPIRY_MICROS = 700_000_000L;

    /** The size of every event. */
    static final long EVENT_BYTES = 23;

    /** The type of partition whose owner crashes. */
    enum Victim {
        STREAMS,
        SEGMENTS
    }

    final Simulation simulation = new Simulation(11);
    final StreamsEnvironment world;
    private final SimulatedConnectionPool data;
    private int events;

    // Crash injection state.
    private @Nullable Victim victim;
    private int crashAt;
    private long delayMicros;
    private int framesPassed;
    private long[] framesSeen = new long[0];
    private boolean crashed;

    SingleCrashSimulation() {
        world = new StreamsEnvironment(simulation, 2, 2, Mutation.NONE);
        world.finish();
        data = new SimulatedConnectionPool(world);
        world.partitions().forEach(SimulatedPartition::start);
        runUntil(
                () -> world.partitions().stream().allMatch(p -> world.ownerOf(p) != null),
                "all partitions are serving");
    }

    private List<? extends SimulatedPartition<?, ?>> victims() {
        return victim == Victim.STREAMS ? world.streams : world.segments;
    }

    /**
     * Schedules a crash of the owner that stores the n-th frame from now, counted across all partitions of the given
     * type.
     *
     * @param micros the delay before the crash; longer delays let the acknowledgement reach the owner, and its outputs
     *     reach their receivers
     */
    void crashAfter(Victim target, int frame, long micros) {
        victim = target;
        crashAt = frame;
        delayMicros = micros;
        framesSeen = frames();
    }

    /** Returns whether the crash frame has been reached. */
    boolean hasCrashed() {
        return crashed;
    }

    private long[] frames() {
        return victims().stream()
                .mapToLong(partition -> world.logs.durableFrame(partition.name()))
                .toArray();
    }

    private void step() {
        if (!simulation.step()) {
            throw simulation.violation("simulation has no tasks left");
        }
        if (victim == null || crashed) {
            return;
        }
        long[] now = frames();
        for (int i = 0; i < now.length && !crashed; i++) {
            framesPassed += (int) (now[i] - framesSeen[i]);
            if (framesPassed >= crashAt) {
                crashed = true;
                crash(victims().get(i));
            }
        }
        framesSeen = now;
    }

    private void crash(SimulatedPartition<?, ?> partition) {
        simulation.after(delayMicros, () -> {
            var owner = partition.newest();
            if (owner != null) {
                owner.crash();
            }
            partition.start();
        });
    }

    private void runUntil(BooleanSupplier condition, String description) {
        for (long left = MAX_STEPS; !condition.getAsBoolean(); left--) {
            if (left == 0) {
                throw simulation.violation("condition not met: " + description);
            }
            step();
        }
    }

    /** Sends a command and retries until a reply arrives. */
    StreamReply request(StreamCommand command) {
        List<StreamReply> replies = new ArrayList<>();
        world.request(command, replies::add);
        runUntil(() -> !replies.isEmpty(), "reply to " + command);
        return replies.get(0);
    }

    /** Opens a transaction and writes an event for each key into it. */
    UUID transaction(StreamName stream) {
        TransactionCreated created = (TransactionCreated) request(new StreamCommand.CreateTransaction(stream, 600_000));
        for (int key = 0; key < StreamIncarnation.KEYS; key++) {
            SegmentRange range = segmentFor(created.segments(), key);
            append(SegmentName.transactionSegment(world.nameOf(stream, range.id()), created.transaction()), key);
        }
        return created.transaction();
    }

    /** Writes an event for each key into a stream. */
    void write(StreamName stream) {
        List<SegmentRange> current = ((Segments) request(new StreamCommand.GetCurrentSegments(stream))).segments();
        for (int key = 0; key < StreamIncarnation.KEYS; key++) {
            append(world.nameOf(stream, segmentFor(current, key).id()), key);
        }
    }

    private static SegmentRange segmentFor(List<SegmentRange> segments, int key) {
        double position = StreamIncarnation.position(key);
        return segments.stream()
                .filter(s -> s.low() <= position && position < s.high())
                .findFirst()
                .orElseThrow();
    }

    private void append(String segment, int key) {
        int event = ++events;
        UUID writer = new UUID(3, event);
        List<SegmentReply> replies = new ArrayList<>();
        data.send(
                segment,
                connectionId -> new SegmentCommand.SetupAppend(segment, writer, connectionId),
                replies::add,
                () -> {});
        runUntil(() -> !replies.isEmpty(), "append setup for " + segment);
        data.send(
                segment,
                connectionId -> new SegmentCommand.Append(
                        segment,
                        writer,
                        connectionId,
                        1,
                        1,
                        SegmentCommand.UNCONDITIONAL,
                        StreamEvents.encode(event, key, 1)),
                replies::add,
                () -> {});
        runUntil(() -> replies.size() == 2, "append to " + segment);
        if (!(replies.get(1) instanceof SegmentReply.Appended)) {
            throw simulation.violation("append to " + segment + " failed: " + replies);
        }
    }

    void awaitState(StreamName stream, UUID transaction, TransactionState state) {
        while (request(new StreamCommand.GetTransactionState(stream, transaction)) != state) {
            step();
        }
    }

    /** Advances virtual time by one millisecond. */
    void pause() {
        runFor(1_000);
    }

    /** Waits until no partition has unfinished work. */
    void awaitIdle() {
        do {
            runFor(20_000);
        } while (views().stream().anyMatch(view -> !view.unfinished().isEmpty()));
    }

    /** Waits until all leases have expired. */
    void expireLeases() {
        world.partitions().forEach(partition -> partition.setTickFactor(200));
        simulation.runFor(LEASE_EXPIRY_MICROS);
        world.partitions().forEach(partition -> partition.setTickFactor(1));
        awaitIdle();
    }

    private void runFor(long micros) {
        long end = simulation.micros() + micros;
        simulation.after(micros, () -> {});
        runUntil(() -> simulation.micros() >= end, "delay elapses");
    }

    List<StreamsView> views() {
        return StreamsSimulation.views(world);
    }

    /** Verifies that no segment is missing or orphaned, and returns the contents of all segments. */
    String audit() {
        StreamsAuditor audit = new StreamsAuditor(world);
        audit.begin();
        runUntil(audit::isComplete, "audit completes");
        audit.checkSegments(views());
        return audit.toString();
    }

    /** Stops all owners and verifies that every command has completed. */
    void close() {
        world.partitions().forEach(SimulatedPartition::crashAll);
        simulation.runUntilIdle(MAX_STEPS);
        world.partitions().forEach(SimulatedPartition::checkAllCompleted);
    }
}
