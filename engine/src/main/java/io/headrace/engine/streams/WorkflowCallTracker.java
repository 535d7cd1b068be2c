/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.calls.CallStamp;
import io.headrace.engine.calls.CallStamp.Progress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/**
 * Assigns sequence numbers to the calls of the current partition owner and tracks in-flight calls by target slot. Not
 * persisted: a new owner restarts the sequence, which is safe because each call also carries the owner number.
 */
final class WorkflowCallTracker {
    private final int caller;
    private final Map<Integer, TreeSet<Long>> inFlight = new HashMap<>();
    private long owner;
    private long last;

    /** @param caller the index of this partition */
    WorkflowCallTracker(int caller) {
        this.caller = caller;
    }

    /** Sets the owner number used to stamp calls. */
    void setOwner(long number) {
        owner = number;
    }

    /** Registers a new call and returns its sequence number. */
    long next(int slot) {
        last++;
        inFlight.computeIfAbsent(slot, s -> new TreeSet<>()).add(last);
        return last;
    }

    /** Returns the number of in-flight calls to a slot. */
    int inFlightCount(int slot) {
        TreeSet<Long> numbers = inFlight.get(slot);
        return numbers == null ? 0 : numbers.size();
    }

    /** Creates the stamp for sending or retrying a call. */
    CallStamp stamp(int slot, long number) {
        TreeSet<Long> numbers = inFlight.get(slot);
        return new CallStamp(
                caller, owner, number, new Progress(last + 1, numbers == null ? List.of() : List.copyOf(numbers)));
    }

    /** Marks a call as finished. */
    void complete(int slot, long number) {
        TreeSet<Long> numbers = inFlight.get(slot);
        if (numbers != null && numbers.remove(number) && numbers.isEmpty()) {
            inFlight.remove(slot);
        }
    }

    /** Returns whether an incoming call was sent by this owner and is still in flight. */
    boolean isInFlight(int slot, CallStamp stamp) {
        TreeSet<Long> numbers = inFlight.get(slot);
        return stamp.caller() == caller
                && stamp.owner() == owner
                && numbers != null
                && numbers.contains(stamp.number());
    }
}
