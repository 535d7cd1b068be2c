/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.read;

import io.headrace.codecs.flow.ByteBudget;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Reserves budget for events that exceed a lane's read-ahead share, at most one per lane. Without reservations,
 * thousands of lanes could each buffer most of a large event. Confined to the event loop.
 *
 * @param <L> the lane type
 */
final class EventReservations<L> {
    private final ByteBudget budget;
    private final Consumer<L> whenGranted;
    private final Map<L, Reservation> reservations = new HashMap<>();

    /** @param whenGranted called when a lane may fetch more of its event; must not call back into this object */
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

    /** Requests a reservation for a lane's partial event, whose full size is {@code bytes}. */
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

    /** Releases or cancels a lane's reservation once its event is emitted or the lane stops reading. */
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
