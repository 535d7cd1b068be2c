/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * Tracks uncommitted frames, oldest first, and the outputs waiting for them. A frame is committed when it and all
 * earlier frames are durable. If it ends within a batch, the rest of the batch must also be durable, so that a
 * command's changes become visible atomically.
 */
final class PendingFrames {

    /** An output that must not leave the partition until its frame is committed. */
    interface Output {
        void release();

        void drop(String reason);
    }

    private static final class Pending {
        final long number;
        final List<Output> outputs = new ArrayList<>(4);
        boolean durable;
        boolean endsInsideBatch;

        Pending(long number) {
            this.number = number;
        }
    }

    private final Deque<Pending> frames = new ArrayDeque<>();
    private long committed;
    private int held;

    PendingFrames(long committed) {
        this.committed = committed;
    }

    long committed() {
        return committed;
    }

    /** Holds {@code output} until {@code frame} is committed, or releases it immediately if it already is. */
    void hold(long frame, Output output) {
        if (frame <= committed) {
            output.release();
        } else {
            pending(frame).outputs.add(output);
            held++;
        }
    }

    /** Returns the number of held outputs. */
    int heldOutputs() {
        return held;
    }

    /** Records that a batch continues from {@code frame} into the next frame. */
    void markEndsInsideBatch(long frame) {
        pending(frame).endsInsideBatch = true;
    }

    /** Marks {@code frame} as durable and returns the outputs that can now be released, in the order they were held. */
    List<Output> markDurable(long frame) {
        pending(frame).durable = true;
        int count = 0;
        int committable = 0;
        for (Pending pending : frames) {
            if (!pending.durable) {
                break;
            }
            count++;
            if (!pending.endsInsideBatch) {
                committable = count;
            }
        }
        if (committable == 0) {
            return List.of();
        }
        List<Output> releasable = frames.getFirst().outputs;
        committed = frames.removeFirst().number;
        for (int i = 1; i < committable; i++) {
            Pending next = frames.removeFirst();
            committed = next.number;
            releasable.addAll(next.outputs);
        }
        held -= releasable.size();
        return releasable;
    }

    /** Removes and returns all held outputs. Called when no more frames will be committed. */
    List<Output> drain() {
        List<Output> rest = new ArrayList<>();
        frames.forEach(pending -> rest.addAll(pending.outputs));
        frames.clear();
        held = 0;
        return rest;
    }

    /** Searches from the newest frame. There are few in-flight and queued frames, so this is faster than an index. */
    private Pending pending(long frame) {
        long next = frames.isEmpty() ? committed + 1 : frames.getLast().number + 1;
        for (; next <= frame; next++) {
            frames.addLast(new Pending(next));
        }
        var newestFirst = frames.descendingIterator();
        while (newestFirst.hasNext()) {
            Pending pending = newestFirst.next();
            if (pending.number == frame) {
                return pending;
            }
        }
        throw new IllegalStateException(
                "frame " + frame + " is already committed; last committed frame is " + committed);
    }
}
