/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** State shared by the clients of a {@code segments} partition: lanes of successive segments, and the history. */
final class SegmentsEnvironment {

    /** A sequence of segments, each of which is sealed once its successor exists. */
    static final class Lane {
        final String name;

        /** Index of the newest segment available to writers. */
        int newest;

        final List<SegmentWriter> writers = new ArrayList<>();

        /** Number of transactions that may still be merged into any segment of the lane. */
        int openTransactions;

        Lane(String name) {
            this.name = name;
        }

        String segment(int index) {
            return name + ".#epoch." + index;
        }
    }

    final Simulation simulation;
    final RandomGenerator random;
    final SimulatedPartition<SegmentCommand, SegmentReply> partition;
    final SegmentsHistory history;
    final List<Lane> lanes = new ArrayList<>();

    /** Whether this run may truncate and delete segments. */
    final boolean allowsDeletion;

    /** Probability that an event is larger than a frame. */
    final double hugeEventProbability;

    int hugeEventsLeft = 8;

    /** Probability that a client disconnects at any given step. */
    final double disconnectProbability;

    private long connections;
    private boolean finishing;

    SegmentsEnvironment(Simulation simulation, SimulatedPartition<SegmentCommand, SegmentReply> partition) {
        this.simulation = simulation;
        this.random = simulation.random();
        this.partition = partition;
        this.history = new SegmentsHistory(simulation);
        this.allowsDeletion = random.nextBoolean();
        this.hugeEventProbability = random.nextInt(6) == 0 ? random.nextDouble() * 0.1 : 0;
        this.disconnectProbability = random.nextBoolean() ? 0 : random.nextDouble() * 0.03;
        for (int lane = 0; lane <= random.nextInt(3); lane++) {
            lanes.add(new Lane("scope/stream/" + lane));
        }
    }

    Lane randomLane() {
        return lanes.get(random.nextInt(lanes.size()));
    }

    /** Signals clients to complete their current work and stop. */
    void finish() {
        finishing = true;
    }

    boolean isFinishing() {
        return finishing;
    }

    /** Connects to a serving owner, usually the newest. Returns null if there is none. */
    @Nullable
    SegmentConnection connect(Runnable onBroken) {
        var serving = partition.owners().stream().filter(o -> o.isServing()).toList();
        if (serving.isEmpty()) {
            return null;
        }
        boolean stale = !finishing && random.nextInt(8) == 0;
        var owner = serving.get(stale ? random.nextInt(serving.size()) : serving.size() - 1);
        return new SegmentConnection(simulation, history, ++connections, owner, onBroken);
    }
}
