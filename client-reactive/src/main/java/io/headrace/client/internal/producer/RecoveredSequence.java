/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.producer;

import io.headrace.client.StreamSegment;
import java.util.Map;

/**
 * What a producer's previous writers have stored.
 *
 * @param prefix the sequence number up to which all events are stored
 * @param lastBySegment the last sequence number in each segment that may hold later events
 */
record RecoveredSequence(long prefix, Map<StreamSegment, Long> lastBySegment) {
    static RecoveredSequence upTo(long prefix) {
        return new RecoveredSequence(prefix, Map.of());
    }

    /** Returns the highest stored sequence number. */
    long highest() {
        return lastBySegment.values().stream().reduce(prefix, Math::max);
    }

    /** Returns whether an event after the prefix is stored, given its position in the key space. */
    boolean contains(long sequence, double position) {
        return lastBySegment.entrySet().stream()
                .anyMatch(last -> sequence <= last.getValue() && covers(last.getKey(), position));
    }

    /** Must agree with routing, which assigns a position on a boundary to the lower segment. */
    private static boolean covers(StreamSegment segment, double position) {
        return position <= segment.high() && (position > segment.low() || segment.low() == 0);
    }
}
