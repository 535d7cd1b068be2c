/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.read;

import io.headrace.codecs.flow.ByteBudget;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Events that are larger than a lane's share of the read-ahead, one for each lane at most. They are reserved in a budget: else each of
 * thousands of lanes would hold most of such an event. On the loop.
 *
 * @param <L> a lane
 */
final class EventReservations<L> {
    private final ByteBudget budget;
    private final Consumer<L> whenGranted;
    private final Map<L, Reservation> reservations = new HashMap<>();

    /** @param whenGranted is told that a lane may fetch more of its event; it must not call back */
    EventReservations(int budgetBytes, Consumer<L> whenGranted) {
        this.budget = new ByteBudget(budgetBytes);
        this.whenGranted = whenGranted;
    }

    private final class Reservation implements Runnable {
        private final L lane;
        private final int bytes;
        private boolean isGranted;

        Reservation(L lane, int bytes) {
            this.lane = lane;
            this.bytes = bytes;
        }

        @Override
        public void run() {
            isGranted = true;
            whenGranted.accept(lane);
        }
    }

    /** A lane needs more of an event that has so many bytes. */
    void reserve(L lane, int bytes) {
        Reservation known = reservations.get(lane);
        if (known == null) {
            Reservation asked = new Reservation(lane, bytes);
            reservations.put(lane, asked);
            budget.reserve(bytes, asked);
        } else if (known.isGranted) {
            whenGranted.accept(lane);
        }
    }

    boolean isReserved(L lane) {
        Reservation known = reservations.get(lane);
        return known != null && known.isGranted;
    }

    /** A lane has emitted its event, or will not for the time being. */
    void release(L lane) {
        Reservation known = reservations.remove(lane);
        if (known == null) {
            return;
        }
        if (known.isGranted) {
            budget.release(known.bytes);
        } else {
            budget.cancel(known.bytes, known);
        }
    }
}
