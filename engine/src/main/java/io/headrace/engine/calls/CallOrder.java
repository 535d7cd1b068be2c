/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.calls;

import io.headrace.engine.calls.CallStamp.Progress;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Detects outdated calls by tracking the latest reported progress per slot and caller. A call is outdated if the caller
 * has already reported it as completed, or if a newer owner of the calling partition has been recorded.
 *
 * <p>This is durable state of the receiving partition. A delayed call must not reapply a change that the caller has
 * since reverted, so new progress is logged together with the reverting change.
 */
public final class CallOrder {

    /** Visitor for the progress marks. */
    @FunctionalInterface
    public interface Visitor {
        void mark(int slot, int caller, long owner, Progress progress);
    }

    private record Mark(long owner, Progress progress) {}

    private final NavigableMap<Long, Mark> marks = new TreeMap<>();

    /** Returns whether the call is outdated and must be ignored. */
    public boolean isOutdated(int slot, CallStamp stamp) {
        Mark mark = marks.get(key(slot, stamp.caller()));
        return mark != null
                && (stamp.owner() < mark.owner
                        || (stamp.owner() == mark.owner && mark.progress.isCompleted(stamp.number())));
    }

    /**
     * Returns whether the call carries newer progress, which may invalidate earlier calls. The call itself must not be
     * outdated.
     */
    public boolean isAhead(int slot, CallStamp stamp) {
        Mark mark = marks.get(key(slot, stamp.caller()));
        return mark == null || stamp.owner() > mark.owner || stamp.progress().isNewerThan(mark.progress);
    }

    /** Returns whether any progress of the call's sender has been recorded for the slot. */
    public boolean hasMark(int slot, CallStamp stamp) {
        return marks.containsKey(key(slot, stamp.caller()));
    }

    public void put(int slot, int caller, long owner, Progress progress) {
        marks.put(key(slot, caller), new Mark(owner, progress));
    }

    /** Returns the number of tracked (slot, caller) pairs. */
    public int size() {
        return marks.size();
    }

    /** Visits all marks in a deterministic order. */
    public void forEach(Visitor visitor) {
        marks.forEach((key, mark) -> visitor.mark((int) (key >> 32), key.intValue(), mark.owner, mark.progress));
    }

    private static long key(int slot, int caller) {
        return (long) slot << 32 | (caller & 0xffffffffL);
    }
}
