/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams.api;

import java.util.ArrayList;
import java.util.List;

/**
 * The current history of a stream, and the earlier ones that it continues. A stream without a lineage is in history 0.
 *
 * @param history a random, positive ID
 * @param forks oldest first
 */
public record Lineage(long history, List<Fork> forks) {
    /** Maximum number of forks. Positions in the history of a dropped one are rejected. */
    public static final int MAX_FORKS = 16;

    /** Maximum number of offsets in all forks. It admits one fork of a stream that is being scaled at its largest size. */
    private static final int MAX_OFFSETS = 2 * ScalingPolicy.MAX_SEGMENTS;

    /**
     * The point at which a recovery has left a history.
     *
     * @param end the end of the recovered data in each current segment, or {@link #COMPLETE}
     */
    public record Fork(long history, StreamCut end) {
        /** The end of a sealed segment that is not known to lack data. */
        public static final long COMPLETE = -1;
    }

    public Lineage {
        forks = List.copyOf(forks);
    }

    /** Returns the lineage after a recovery, without the oldest forks if there are too many. */
    public Lineage fork(StreamCut end, long nextHistory) {
        List<Fork> kept = new ArrayList<>(forks);
        kept.add(new Fork(history, end));
        while (kept.size() > 1 && !isWithinLimits(kept)) {
            kept.remove(0);
        }
        return new Lineage(nextHistory, kept);
    }

    /** Returns whether this lineage can be stored. */
    public boolean isValid() {
        return history > 0 && isWithinLimits(forks) && forks.stream().noneMatch(fork -> fork.end.isUnbounded());
    }

    private static boolean isWithinLimits(List<Fork> forks) {
        return forks.size() <= MAX_FORKS
                && forks.stream().mapToInt(fork -> fork.end.offsets().size()).sum() <= MAX_OFFSETS;
    }
}
