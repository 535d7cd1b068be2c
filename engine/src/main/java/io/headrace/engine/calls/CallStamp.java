/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.calls;

import java.util.Collections;
import java.util.List;

/**
 * Identifies a call and reports which calls the caller has completed.
 *
 * @param caller the number of the calling {@code streams} partition
 * @param owner identifies the calling partition's current owner; increases with each new owner
 * @param number the call's sequence number; strictly increasing per owner and unchanged on retry
 * @param progress the calls to the same slot that this owner has completed
 */
public record CallStamp(int caller, long owner, long number, Progress progress) {

    /**
     * The calls that an owner has completed: all sequence numbers below {@code issued}, except those in {@code open}.
     *
     * @param open the sequence numbers of the few in-flight calls, in ascending order
     */
    public record Progress(long issued, List<Long> open) {
        public Progress {
            open = List.copyOf(open);
        }

        boolean isCompleted(long number) {
            return number < issued && Collections.binarySearch(open, number) < 0;
        }

        /**
         * Returns whether this progress is newer than {@code other}, which must be from the same owner. Calls are never
         * reopened, so for equal {@code issued} the newer progress has fewer open calls.
         */
        boolean isNewerThan(Progress other) {
            return issued > other.issued || (issued == other.issued && open.size() < other.open.size());
        }
    }
}
