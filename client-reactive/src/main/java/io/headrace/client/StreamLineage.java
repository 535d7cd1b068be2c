/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The current history of a stream, and the earlier ones that it continues. A restore or rebuild starts a new history, in which
 * new events reuse the offsets of lost ones. A position is therefore valid only if its {@linkplain StreamCut#history history} is
 * the current one, or if it precedes each fork since then.
 *
 * @param history the ID of the current history, which is random unless it is 0
 * @param forks the latest recoveries, oldest first
 */
public record StreamLineage(long history, List<Fork> forks) {
    /** The lineage of a stream that no recovery has affected. */
    public static final StreamLineage ORIGINAL = new StreamLineage(0, List.of());

    /**
     * The point at which a recovery has left a history.
     *
     * @param end the end of the recovered data in the segments that were current, by segment ID;
     *     {@link StreamCut#END_OF_SEGMENT} for a sealed, complete segment
     */
    public record Fork(long history, SortedMap<Long, Long> end) {
        public Fork {
            end = Collections.unmodifiableSortedMap(new TreeMap<>(end));
        }

        private boolean follows(Map.Entry<Long, Long> position) {
            Long limit = end.get(position.getKey());
            if (limit == null) {
                // IDs start with the epoch, so lower ones were sealed before the fork.
                return !end.tailMap(position.getKey()).isEmpty();
            }
            long offset = position.getValue();
            return limit == StreamCut.END_OF_SEGMENT || (offset != StreamCut.END_OF_SEGMENT && offset <= limit);
        }
    }

    public StreamLineage {
        forks = List.copyOf(forks);
    }

    /** Returns false if a cut follows events that were lost. Returns true if the cut's history is unknown. */
    public boolean contains(StreamCut cut) {
        long issuedIn = cut.history().orElse(history);
        if (issuedIn == history) {
            return true;
        }
        // A later recovery can have used an older copy, so each fork counts.
        List<Fork> since =
                forks.stream().dropWhile(fork -> fork.history != issuedIn).toList();
        return !since.isEmpty()
                && since.stream()
                        .allMatch(fork -> cut.offsets().entrySet().stream().allMatch(fork::follows));
    }
}
