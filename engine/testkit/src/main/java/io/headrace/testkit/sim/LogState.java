/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import io.headrace.engine.log.Checkpoint;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The authoritative state of a partition's log, independent of any owner: the entries on the storage nodes and the
 * descriptor in the metadata store.
 */
final class LogState {
    /** The epoch in the descriptor. Each open increments it before fencing. */
    long epoch;

    /** The only epoch allowed to append; 0 during a failover. */
    long writer;

    /** The oldest readable frame. */
    long first = 1;

    /** Newest first. */
    List<Checkpoint> checkpoints = List.of();

    /**
     * Stored entries by frame number. Out-of-order appends may leave temporary gaps. Entries before {@link #first} are
     * hidden from owners but retained for invariant checks.
     */
    final TreeMap<Long, byte[]> stored = new TreeMap<>();

    /** Frames that are stored but unreadable. */
    final TreeSet<Long> corrupt = new TreeSet<>();

    /** Appends that have not reached storage yet or failed in transit. */
    final TreeMap<Long, byte[]> inFlight = new TreeMap<>();

    /** The last durable frame: it and all earlier frames are stored. */
    long durable;

    void store(long frame, byte[] bytes) {
        inFlight.remove(frame);
        stored.put(frame, bytes);
        while (stored.containsKey(durable + 1)) {
            durable++;
        }
    }

    /**
     * Fences the writer, randomly keeps or drops its in-flight appends, and discards all frames after the first gap.
     */
    void fence(Simulation simulation, double survival) {
        writer = 0;
        for (Map.Entry<Long, byte[]> entry : inFlight.entrySet()) {
            if (simulation.chance(survival)) {
                stored.put(entry.getKey(), entry.getValue());
            }
        }
        inFlight.clear();
        while (stored.containsKey(durable + 1)) {
            durable++;
        }
        stored.tailMap(durable, false).clear();
    }

    /** Frees only some of the frames below {@code frame}, since storage units need not align with it. */
    void truncate(long frame, Simulation simulation) {
        first = Math.max(first, frame - simulation.random().nextInt(4));
    }
}
