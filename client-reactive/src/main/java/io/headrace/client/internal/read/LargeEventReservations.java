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
final class LargeEventReservations<L> {
    private final ByteBudget budget;
    private final Consumer<L> onGranted;
    private final Map<L, Reservation> reservations = new HashMap<>();

    /** @param onGranted called when a lane may fetch more of its event; must not call back into this object */
    LargeEventReservations(int budgetBytes, Consumer<L> onGranted) {
        this.budget = new ByteBudget(budgetBytes);
        this.onGranted = onGranted;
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
            onGranted.accept(lane);
        }
    }

    /** Requests a reservation for a lane's partial event, whose full size is {@code bytes}. */
    void reserve(L lane, int bytes) {
        Reservation existing = reservations.get(lane);
        if (existing == null) {
            Reservation reservation = new Reservation(lane, bytes);
            reservations.put(lane, reservation);
            budget.reserve(bytes, reservation);
        } else if (existing.isGranted) {
            onGranted.accept(lane);
        }
    }

    boolean isReserved(L lane) {
        Reservation existing = reservations.get(lane);
        return existing != null && existing.isGranted;
    }

    /** Releases or cancels a lane's reservation once its event is emitted or the lane stops reading. */
    void release(L lane) {
        Reservation existing = reservations.remove(lane);
        if (existing == null) {
            return;
        }
        if (existing.isGranted) {
            budget.release(existing.bytes);
        } else {
            budget.cancel(existing.bytes, existing);
        }
    }
}
