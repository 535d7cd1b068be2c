/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.member;

import io.headrace.bridge.flow.FeedLoop;
import io.headrace.bridge.protocol.Rejection;
import io.headrace.client.StreamName;
import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.formats.ProblemException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a connected worker's session in its pool: fetches events on demand, and sends the answers in batches. If a command's
 * outcome is unknown, it gives up all deliveries and starts the next epoch of the session. Confined to the worker's event loop.
 */
final class PoolConnection {
    /** The interval at which {@link #tick} must be called. */
    static final long TICK_MILLIS = 250;

    private static final long MAX_WAIT_MILLIS = 2_000;

    /** A worker that cannot reach its pool for this time gets an error, so that it can try another gateway. */
    private static final long MAX_OUTAGE_MILLIS = 30_000;

    /** The worker's side of the connection. */
    interface Worker {
        /** Returns the number of events that the worker can take now. It must not decrease until events arrive. */
        int demand();

        /** Returns the maximum size of the next events. */
        int batchBytes();

        /** Throws {@link ProblemException} if the worker may not read the stream. */
        void authorize(StreamName stream);

        void onEvents(List<WorkerEvent> events);

        /** The worker should release the delivery, unless it has started it. */
        void onRecall(String delivery);

        /** An acknowledgement or rejection had no effect. */
        void onStale(String delivery);

        /** The group has no more events. */
        void onEnd();

        /** The worker must leave. */
        void onFailure(Throwable cause);
    }

    /** One session in the pool of one node. */
    private static final class Epoch {
        final int number;
        final String node;

        /** The unanswered deliveries. */
        final Set<String> leases = new LinkedHashSet<>();

        final Set<String> recalled = new HashSet<>();
        boolean hasFetched;
        int pendingFetches;

        /** Whether a pending fetch can return events. Only one may, or the worker would get more than its demand. */
        boolean isDemanding;

        long lastReplyMillis;

        Epoch(int number, String node, long nowMillis) {
            this.number = number;
            this.node = node;
            this.lastReplyMillis = nowMillis;
        }
    }

    private final FeedLoop loop;
    private final WorkerRouter router;
    private final PoolKey pool;
    private final BudgetOwner owner;
    private final String id;
    private final String reader;
    private final long ackTimeoutMillis;
    private final long waitMillis;
    private final Worker worker;

    /** Their lists of deliveries grow until they are sent. */
    private final List<WorkerCommand.Answer> unsentAnswers = new ArrayList<>();

    private WorkerRouter.Nodes nodes;
    private String preferredNode;
    private Epoch epoch;
    private Set<String> allowed = Set.of();
    private Set<String> denied = Set.of();
    private @Nullable ProblemException denial;
    private long outageMillis;

    /** Set after a failed command, which is not repeated before the next tick. */
    private boolean isBackingOff;

    private boolean isFlushScheduled;
    private boolean hasLeft;

    /**
     * @param id unique for each join
     * @param reader the peer's name for itself
     */
    PoolConnection(
            FeedLoop loop,
            WorkerRouter router,
            PoolKey pool,
            BudgetOwner owner,
            String id,
            String reader,
            Duration ackTimeout,
            Worker worker) {
        this.loop = loop;
        this.router = router;
        this.pool = pool;
        this.owner = owner;
        this.id = id;
        this.reader = reader;
        this.ackTimeoutMillis = ackTimeout.toMillis();
        this.waitMillis = Math.min(MAX_WAIT_MILLIS, pool.sessionTimeoutMillis() / 5);
        this.worker = worker;
        this.nodes = router.nodes();
        this.preferredNode = nodes.nodeOf(pool);
        this.epoch = new Epoch(0, preferredNode, loop.nowMillis());
    }

    /** Sends the answers and fetches events, once the event loop has handled the peer's other messages. */
    void scheduleFlush() {
        if (!isFlushScheduled) {
            isFlushScheduled = true;
            loop.execute(() -> {
                isFlushScheduled = false;
                flush(!epoch.hasFetched);
            });
        }
    }

    /** @param renewsSession whether to fetch without demand too, which a busy worker does only once per tick */
    private void flush(boolean renewsSession) {
        if (hasLeft || isBackingOff) {
            return;
        }
        sendAnswers();
        boolean isMoving = !epoch.node.equals(preferredNode);
        if (isMoving && epoch.leases.isEmpty()) {
            sendLeave(WorkerCommand.Departure.RELEASED);
            nextEpoch();
            flush(true);
            return;
        }
        int demand = isMoving || epoch.isDemanding ? 0 : worker.demand();
        if (demand > 0 || (renewsSession && epoch.pendingFetches == 0)) {
            fetch(epoch, demand);
        }
    }

    private void fetch(Epoch sent, int demand) {
        var fetch = new WorkerCommand.Fetch(
                pool,
                owner,
                session(),
                new WorkerCommand.Limits(demand, worker.batchBytes(), waitMillis, ackTimeoutMillis),
                allowed,
                denied);
        sent.hasFetched = true;
        sent.pendingFetches++;
        sent.isDemanding |= demand > 0;
        send(fetch, reply -> {
            sent.pendingFetches--;
            sent.isDemanding &= demand == 0;
            if (reply instanceof WorkerReply.Fetched fetched) {
                onFetched(fetched);
            } else {
                WorkerReply.Failure failure = (WorkerReply.Failure) reply;
                worker.onFailure(failure.status() == 403 && denial != null ? denial : failure.toProblem("join"));
            }
        });
    }

    private WorkerCommand.Session session() {
        return new WorkerCommand.Session(id, epoch.number, reader, !epoch.hasFetched);
    }

    /** Passes the reply to the handler if the epoch still lasts, unless it says that the pool is unavailable. */
    private void send(WorkerCommand command, Consumer<WorkerReply> handler) {
        Epoch sent = epoch;
        router.send(sent.node, command, loop::execute, reply -> {
            if (hasLeft || sent != epoch) {
                return;
            }
            if (reply instanceof WorkerReply.Unavailable) {
                isBackingOff = true;
                nextEpoch();
            } else {
                handler.accept(reply);
            }
        });
    }

    private void onFetched(WorkerReply.Fetched fetched) {
        epoch.lastReplyMillis = loop.nowMillis();
        outageMillis = 0;
        if (fetched.hasEnded()) {
            worker.onEnd();
            return;
        }
        boolean hasNewStreams = !fetched.streams().equals(allowed);
        if (hasNewStreams || !denied.isEmpty()) {
            authorize(fetched.streams());
        }
        fetched.events().forEach(event -> epoch.leases.add(event.delivery()));
        worker.onEvents(fetched.events());
        fetched.recalled().forEach(this::recall);
        if (!epoch.node.equals(preferredNode)) {
            recallAll();
        }
        flush(hasNewStreams);
    }

    private void authorize(Set<String> streams) {
        Set<String> refused = new HashSet<>();
        for (String stream : streams) {
            try {
                worker.authorize(StreamName.of(stream));
            } catch (ProblemException e) {
                refused.add(stream);
                denial = e;
            }
        }
        denied = Set.copyOf(refused);
        allowed = streams.stream().filter(stream -> !refused.contains(stream)).collect(Collectors.toUnmodifiableSet());
    }

    private void recall(String delivery) {
        if (!hasLeft && epoch.leases.contains(delivery) && epoch.recalled.add(delivery)) {
            worker.onRecall(delivery);
        }
    }

    /** Asks the worker to release the deliveries that it has not started. */
    void recallAll() {
        List.copyOf(epoch.leases).forEach(this::recall);
    }

    /** The unanswered deliveries become stale. */
    private void nextEpoch() {
        recallAll();
        List<WorkerCommand.Answer> dropped = List.copyOf(unsentAnswers);
        unsentAnswers.clear();
        epoch = new Epoch(epoch.number + 1, preferredNode, loop.nowMillis());
        dropped.forEach(answer -> reportStale(answer.kind(), answer.deliveries()));
    }

    /** @param reason null unless the kind is {@code NACK} */
    void answer(String delivery, WorkerCommand.Kind kind, @Nullable Rejection reason) {
        if (!epoch.leases.contains(delivery)) {
            reportStale(kind, List.of(delivery));
            return;
        }
        if (kind != WorkerCommand.Kind.EXTEND) {
            epoch.leases.remove(delivery);
            epoch.recalled.remove(delivery);
        }
        WorkerCommand.Answer last = unsentAnswers.isEmpty() ? null : unsentAnswers.get(unsentAnswers.size() - 1);
        if (last == null || last.kind() != kind || !Objects.equals(last.reason(), reason)) {
            last = new WorkerCommand.Answer(pool.group(), pool.account(), kind, new ArrayList<>(), reason, true);
            unsentAnswers.add(last);
        }
        last.deliveries().add(delivery);
        scheduleFlush();
    }

    private void sendAnswers() {
        for (WorkerCommand.Answer answer : unsentAnswers) {
            send(answer, reply -> {
                if (reply instanceof WorkerReply.Answered answered) {
                    reportStale(answer.kind(), answered.stale());
                } else {
                    worker.onFailure(((WorkerReply.Failure) reply).toProblem("join"));
                }
            });
        }
        unsentAnswers.clear();
    }

    private void reportStale(WorkerCommand.Kind kind, List<String> deliveries) {
        if (kind == WorkerCommand.Kind.ACK || kind == WorkerCommand.Kind.NACK) {
            deliveries.forEach(worker::onStale);
        }
    }

    /** Renews the session, and follows the pool to another node. */
    void tick(WorkerRouter.Nodes current) {
        if (!current.equals(nodes)) {
            nodes = current;
            preferredNode = current.nodeOf(pool);
            if (!current.live().contains(epoch.node)) {
                nextEpoch();
            }
        }
        // The member of a silent pool may be about to lose its segments.
        boolean isSilent = loop.nowMillis() - epoch.lastReplyMillis > waitMillis + pool.sessionTimeoutMillis() / 4;
        if (isSilent || !epoch.node.equals(preferredNode)) {
            recallAll();
        }
        outageMillis += TICK_MILLIS;
        if (outageMillis > MAX_OUTAGE_MILLIS) {
            worker.onFailure(new ProblemException(
                    503,
                    "node " + epoch.node + ", which serves the readers of this group, is unavailable; join again"));
        }
        isBackingOff = false;
        flush(true);
    }

    /** Ends the session after the earlier answers. */
    void leave(WorkerCommand.Departure departure) {
        if (!hasLeft) {
            hasLeft = true;
            sendAnswers();
            sendLeave(departure);
        }
    }

    private void sendLeave(WorkerCommand.Departure departure) {
        send(new WorkerCommand.Leave(pool, session(), departure), reply -> {});
    }
}
