/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.flow;

import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.flow.ByteBudget;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Admits the readers that serve a single peer within a byte budget. Owners take turns. The requests of one owner
 * first pass a budget for their stream or table, so that they also cannot queue far ahead of its others. Confined to one
 * event loop.
 */
public final class ReaderScheduler {
    /** The interval between calls of {@link Client#checkReader}. */
    public static final long TICK_MILLIS = 250;

    /** A subscription or watch that needs a reader of its own. */
    public interface Client {
        /** Returns the owner to charge. */
        BudgetOwner owner();

        /** Returns the name of the stream or table, which must not change. */
        Object resource();

        /** Called when the budget allows the reader. */
        void openReader();

        /** Called periodically while the reader is open, so that the client can give it up. */
        void checkReader(boolean areOthersWaiting);
    }

    private record Lane(BudgetOwner owner, Object resource) {}

    private record Request(Lane lane, ByteBudget budget, long bytes, Runnable granted) {}

    private final FeedLoop loop;
    private final ByteBudget budget;

    private final Map<Lane, ByteBudget> lanes = new HashMap<>();
    private final Map<Client, Request> requests = new HashMap<>();

    /** Oldest first. */
    private final Set<Client> reading = new LinkedHashSet<>();

    private boolean isTicking;

    public ReaderScheduler(FeedLoop loop, ByteBudget budget) {
        this.loop = loop;
        this.budget = budget;
    }

    public long reservedBytes() {
        return budget.inFlight();
    }

    /** Calls {@link Client#openReader} once the budget allows it, possibly during this call. */
    public void request(Client client, long bytes) {
        Lane lane = new Lane(client.owner(), client.resource());
        ByteBudget laneBudget =
                lanes.computeIfAbsent(lane, key -> budget.shareOf(key.owner).child(budget.limit()));
        Request request = new Request(lane, laneBudget, Math.min(budget.maxRequest(), bytes), () -> {
            reading.add(client);
            scheduleTick();
            client.openReader();
        });
        requests.put(client, request);
        laneBudget.reserve(request.bytes, request.granted);
    }

    /** Releases a client's reader or withdraws its request, if it has either. */
    public void release(Client client) {
        Request request = requests.remove(client);
        if (request == null) {
            return;
        }
        if (reading.remove(client)) {
            request.budget.release(request.bytes);
        } else {
            request.budget.cancel(request.bytes, request.granted);
        }
        if (request.budget.inFlight() == 0) {
            lanes.remove(request.lane, request.budget);
        }
    }

    private void check(Client client) {
        Request request = requests.get(client);
        if (request != null && reading.contains(client)) {
            client.checkReader(request.budget.isContended()
                    || budget.shareOf(request.lane.owner).isContended());
        }
    }

    private void scheduleTick() {
        if (!isTicking && !reading.isEmpty()) {
            isTicking = true;
            loop.schedule(TICK_MILLIS, () -> {
                List.copyOf(reading).forEach(this::check);
                isTicking = false;
                scheduleTick();
            });
        }
    }
}
