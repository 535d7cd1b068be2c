/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.member;

import io.headrace.bridge.flow.FeedLoop;
import io.headrace.client.Delivery;
import io.headrace.client.FailurePolicy;
import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.formats.ProblemException;
import io.reactivex.rxjava3.core.Flowable;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Shares one member of a reader group between workers that fetch events. The member offers only one unfinished event per key, so
 * any worker can take any event. Confined to the manager's event loop.
 */
final class WorkerPool {
    /** The interval at which {@link #tick} must be called. */
    static final long TICK_MILLIS = 250;

    /** The pool keeps its segments for this time after the last request of a worker without a connection. */
    private static final long IDLE_MILLIS = 5_000;

    /** The member reports lost data and a failed event only once, so these reports wait for workers that fetch rarely. */
    private static final long REPORT_MILLIS = TimeUnit.DAYS.toMillis(1);

    /** The member's own acknowledgement timeout would end the pool, so it is extended at this interval. */
    private static final long EXTENSION_MILLIS = TimeUnit.MINUTES.toMillis(1);

    /** Limits the deliveries that can arrive after the workers have become busy. */
    private static final int MAX_ORDERED_EVENTS = 1_000;

    /** Smaller replies indicate slow workers, whose retries would wait behind the deliveries that are read ahead. */
    private static final int MIN_READ_AHEAD = 16;

    static final WorkerReply STOPPING = new WorkerReply.Unavailable("the node that serves these workers is stopping");
    static final WorkerReply EXPIRED = new WorkerReply.Unavailable("the worker's session has ended");

    /** The surroundings of a pool. */
    interface Host {
        /**
         * Reserves the memory of a session or a waiting fetch.
         *
         * @return an action that frees it
         * @throws ProblemException if the owner has used its share
         */
        Runnable reserve(BudgetOwner owner);

        /** Converts the member's error for the workers. */
        WorkerReply.Failure describe(Throwable cause);

        /** Called once when the pool accepts no more commands. */
        void onClosed();
    }

    private static final class Session extends LeaseTable.Holder {
        final WorkerCommand.Session id;
        final Runnable releaseMemory;

        @Nullable
        WaitingFetch fetch;

        /** Why the pool has removed the worker. */
        @Nullable
        WorkerReply outcome;

        /** Counts down while no fetch waits. Unlike a deadline, it does not advance while this process is paused. */
        long remainingMillis;

        boolean isDisconnected;

        Session(WorkerCommand.Session id, Runnable releaseMemory) {
            this.id = id;
            this.releaseMemory = releaseMemory;
        }
    }

    private static final class WaitingFetch {
        final @Nullable Session session;
        final WorkerCommand.Limits limits;
        final long deadlineMillis;
        final Consumer<WorkerReply> handler;

        WaitingFetch(
                @Nullable Session session, WorkerCommand.Limits limits, long nowMillis, Consumer<WorkerReply> handler) {
            this.session = session;
            this.limits = limits;
            this.deadlineMillis = nowMillis + limits.waitMillis();
            this.handler = handler;
        }
    }

    private final FeedLoop loop;
    private final PoolKey key;
    private final Host host;
    private final LeaseTable table;
    private final DeliveryInbox inbox;
    private final PoolPermissions permissions = new PoolPermissions();
    private final Map<String, Session> sessions = new LinkedHashMap<>();
    private final Map<String, Session> sessionsByReader = new HashMap<>();
    private final Set<WaitingFetch> waiting = new LinkedHashSet<>();

    /** The waiting fetches that can take events, oldest first. */
    private final Set<WaitingFetch> ready = new LinkedHashSet<>();

    /** The number of events that the ready fetches can take. */
    private long demand;

    /** The number of deliveries to keep available, so that a fast worker does not wait for the client's event loop. */
    private int readAhead;

    /** Why the member has left. */
    private @Nullable WorkerReply outcome;

    private boolean isReported;
    private long lastRequestMillis = Long.MIN_VALUE;
    private long reportUntilMillis = Long.MIN_VALUE;
    private boolean isPreferred = true;
    private long nextExtensionMillis;
    private boolean isStopping;
    private boolean isClosed;

    /** @param idPrefix starts the IDs of all deliveries */
    WorkerPool(FeedLoop loop, PoolKey key, String idPrefix, Host host) {
        this.loop = loop;
        this.key = key;
        this.host = host;
        this.table = new LeaseTable(loop, idPrefix, !(key.failurePolicy() instanceof FailurePolicy.Fail));
        this.inbox = new DeliveryInbox(loop, this);
        this.nextExtensionMillis = loop.nowMillis() + EXTENSION_MILLIS;
    }

    /** Joins the group, unless the pool has been closed. */
    void join(Supplier<Flowable<Delivery<byte[]>>> deliveries) {
        if (!isClosed) {
            deliveries.get().subscribe(inbox);
        }
    }

    /** Completes when a fetch has stated whether its worker may read a stream. */
    Future<Void> authorize(String stream) {
        if (isClosed) {
            return Future.failedFuture(PoolPermissions.denial());
        }
        Future<Void> decision = permissions.request(stream);
        if (!decision.isComplete()) {
            // The waiting fetches do not cover this stream.
            List.copyOf(waiting).forEach(this::replyWithoutEvents);
        }
        return decision;
    }

    /** @throws ProblemException if the worker lacks the memory; the handler is then not called */
    void fetch(WorkerCommand.Fetch request, Consumer<WorkerReply> handler) {
        if (permissions.rejects(request)) {
            handler.accept(WorkerPoolManager.toFailure(PoolPermissions.denial()));
            return;
        }
        Session session = request.session() == null ? null : attach(request.session(), request.owner());
        if (request.session() == null) {
            noteRequest();
        }
        if (session == null && (request.session() != null || isStopping)) {
            handler.accept(isStopping ? STOPPING : EXPIRED);
        } else if (!permissions.isCoveredBy(request)) {
            handler.accept(fetched(session, List.of()));
        } else if (session != null && session.outcome != null) {
            handler.accept(session.outcome);
        } else if (outcome != null) {
            isReported = true;
            handler.accept(outcome);
        } else {
            await(session, request, handler);
        }
        dispatch();
    }

    private void await(@Nullable Session session, WorkerCommand.Fetch request, Consumer<WorkerReply> handler) {
        Runnable releaseMemory = session == null ? host.reserve(request.owner()) : () -> {};
        WaitingFetch fetch = new WaitingFetch(session, request.limits(), loop.nowMillis(), reply -> {
            releaseMemory.run();
            handler.accept(reply);
        });
        waiting.add(fetch);
        if (session == null) {
            markReady(fetch);
        } else {
            session.fetch = fetch;
            wake(session);
        }
        permissions.decide(request.allowed());
    }

    /** Returns the session of a fetch after ending its previous fetch, or null if the session has ended. */
    private @Nullable Session attach(WorkerCommand.Session id, BudgetOwner owner) {
        Session session = sessions.get(id.worker());
        if (id.isNew() && (session == null || session.id.epoch() < id.epoch())) {
            session = start(id, owner, session);
        }
        if (session == null || session.id.epoch() != id.epoch() || session.isDisconnected) {
            return null;
        }
        if (session.fetch != null) {
            replyWithoutEvents(session.fetch);
        }
        session.remainingMillis = key.sessionTimeoutMillis();
        return session;
    }

    /** The peer may still be processing the events of its previous session, so only it can keep their keys in order. */
    private Session start(WorkerCommand.Session id, BudgetOwner owner, @Nullable Session previous) {
        Session session = new Session(id, host.reserve(owner));
        if (previous != null) {
            session.outcome = previous.outcome;
            table.revoke(previous, session, offer -> false);
            remove(previous, false);
        }
        Session namesake = sessionsByReader.get(id.reader());
        // A later epoch cannot tell which of two workers has joined last.
        if (namesake != null && id.epoch() == 0) {
            table.revoke(namesake, session, offer -> true);
            evict(
                    namesake,
                    new WorkerReply.Failure(
                            409, "reader " + id.reader() + " was replaced by another reader with the same name"));
        }
        if (namesake == null || id.epoch() == 0) {
            sessionsByReader.put(id.reader(), session);
        }
        sessions.put(id.worker(), session);
        return session;
    }

    /** Keeps a session without deliveries only to tell its worker why. */
    private void evict(Session session, WorkerReply reason) {
        session.outcome = reason;
        if (session.fetch != null) {
            reply(session.fetch, reason);
        }
        if (session.isDisconnected) {
            remove(session, false);
        }
    }

    private void remove(Session session, boolean hasFailed) {
        if (session.fetch != null) {
            reply(session.fetch, EXPIRED);
        }
        table.revoke(session, null, offer -> hasFailed);
        sessions.remove(session.id.worker());
        sessionsByReader.remove(session.id.reader(), session);
        session.releaseMemory.run();
    }

    void leave(WorkerCommand.Leave request) {
        Session session = sessions.get(request.session().worker());
        if (session == null || session.id.epoch() > request.session().epoch()) {
            return;
        }
        if (request.departure() == WorkerCommand.Departure.DISCONNECTED && session.outcome == null) {
            if (session.fetch != null) {
                reply(session.fetch, EXPIRED);
            }
            session.isDisconnected = true;
            session.remainingMillis = Math.min(LeaseTable.GRACE_MILLIS, key.sessionTimeoutMillis());
        } else {
            remove(session, request.departure() != WorkerCommand.Departure.RELEASED);
        }
        dispatch();
    }

    /** Returns whether a worker has yet to answer a delivery of this pool. */
    boolean awaits(String delivery) {
        return table.lease(delivery) != null;
    }

    /** @param member the name of this pool's member */
    Stream<WorkerReply.Worker> workers(String member) {
        return sessions.values().stream()
                .filter(session -> session.outcome == null)
                .map(session -> new WorkerReply.Worker(session.id.reader(), member, session.leases.size()));
    }

    /** Adds the streams that the pool reads and writes for its workers. */
    void addStreams(Set<String> read, Set<String> written) {
        read.addAll(permissions.read());
        if (key.failurePolicy() instanceof FailurePolicy.SendToDeadLetters policy) {
            written.add(policy.stream().toString());
        }
    }

    /** Applies an answer to those of its deliveries that this pool awaits, and removes the accepted ones from {@code stale}. */
    void answer(WorkerCommand.Answer answer, Set<String> stale) {
        Set<Session> affected = new LinkedHashSet<>();
        for (String delivery : answer.deliveries()) {
            LeaseTable.Offer offer = table.lease(delivery);
            if (offer == null) {
                continue;
            }
            if (offer.holder() instanceof Session session) {
                affected.add(session);
            } else {
                noteRequest();
            }
            if (table.answer(offer, answer.kind(), answer.reason()) && outcome == null) {
                stale.remove(delivery);
            }
        }
        affected.forEach(this::wake);
        dispatch();
    }

    /** Accepts a delivery of the member. */
    void add(Delivery<byte[]> delivery) {
        LeaseTable.Offer offer = table.add(delivery);
        delivery.onRecall(() -> loop.execute(() -> recall(offer)));
    }

    private void recall(LeaseTable.Offer offer) {
        if (!isClosed) {
            table.recall(offer);
            if (offer.holder() instanceof Session session) {
                // Lets the recalls that are already queued on the event loop join the same reply.
                loop.execute(() -> {
                    wake(session);
                    dispatch();
                });
            }
        }
    }

    /** Serves a session's fetch with what only its worker may receive, or else lets it wait for other events. */
    private void wake(Session session) {
        WaitingFetch fetch = session.fetch;
        if (fetch == null) {
            return;
        }
        if (!session.recalls.isEmpty()) {
            replyWithoutEvents(fetch);
        } else if (!LeaseTable.isIsolated(session, loop.nowMillis())
                && markReady(fetch)
                && !session.reserved.isEmpty()) {
            serve(fetch, session.reserved.size());
        }
    }

    private boolean markReady(WaitingFetch fetch) {
        if (fetch.limits.events() > 0 && !isStopping && ready.add(fetch)) {
            demand += fetch.limits.events();
        }
        return ready.contains(fetch);
    }

    private void unmarkReady(WaitingFetch fetch) {
        if (ready.remove(fetch)) {
            demand -= fetch.limits.events();
        }
    }

    /** Divides the available deliveries equally between the ready fetches, orders more, and closes an unused pool. */
    void dispatch() {
        if (isClosed) {
            return;
        }
        while (table.available() > 0 && !ready.isEmpty()) {
            serve(ready.iterator().next(), (table.available() + ready.size() - 1) / ready.size());
        }
        if (isUnused()) {
            close();
        } else {
            inbox.order((int) Math.min(Math.max(demand, readAhead - table.available()), MAX_ORDERED_EVENTS));
        }
    }

    private void serve(WaitingFetch fetch, int share) {
        unmarkReady(fetch);
        List<WorkerEvent> events = table.take(fetch.session, Math.min(share, fetch.limits.events()), fetch.limits);
        if (!events.isEmpty()) {
            readAhead = events.size() < MIN_READ_AHEAD ? 0 : 2 * events.size();
            reply(fetch, fetched(fetch.session, events));
        }
    }

    private WorkerReply fetched(@Nullable Session session, List<WorkerEvent> events) {
        List<String> recalls = List.of();
        if (session != null) {
            recalls = List.copyOf(session.recalls);
            session.recalls.clear();
        }
        return new WorkerReply.Fetched(events, recalls, permissions.listed(), false);
    }

    private void replyWithoutEvents(WaitingFetch fetch) {
        reply(fetch, fetched(fetch.session, List.of()));
    }

    private void reply(WaitingFetch fetch, WorkerReply reply) {
        waiting.remove(fetch);
        unmarkReady(fetch);
        if (fetch.session == null) {
            noteRequest();
        } else {
            fetch.session.fetch = null;
        }
        fetch.handler.accept(reply);
    }

    private void noteRequest() {
        lastRequestMillis = loop.nowMillis();
    }

    /** Sets whether gateways send new fetches to this node. If not, the segments must not wait here for further ones. */
    void setPreferred(boolean preferred) {
        isPreferred = preferred;
    }

    /** Enforces all timeouts. */
    void tick() {
        if (isClosed) {
            return;
        }
        long now = loop.nowMillis();
        waiting.stream().filter(fetch -> now >= fetch.deadlineMillis).toList().forEach(this::replyWithoutEvents);
        table.leases().stream()
                .filter(offer -> offer.holder() == null && offer.isOverdue(now))
                .toList()
                .forEach(offer -> {
                    table.expire(offer);
                    noteRequest();
                });
        List.copyOf(sessions.values()).forEach(session -> check(session, now));
        if (now >= nextExtensionMillis) {
            nextExtensionMillis = now + EXTENSION_MILLIS;
            Stream.concat(table.leases().stream(), table.waiting(sessions.values()))
                    .forEach(offer -> offer.delivery.extendTimeout());
        }
        dispatch();
    }

    private void check(Session session, long now) {
        session.remainingMillis -= session.fetch == null ? TICK_MILLIS : 0;
        if (session.remainingMillis < 0) {
            remove(session, session.isDisconnected);
            return;
        }
        for (LeaseTable.Offer overdue : session.leases) {
            if (overdue.isOverdue(now)) {
                table.revoke(session, null, offer -> offer.isOverdue(now));
                evict(
                        session,
                        new WorkerReply.Failure(
                                WorkerReply.Failure.TIMED_OUT,
                                "reader was removed from its group because it did not acknowledge event "
                                        + overdue.pointer() + " in time"));
                return;
            }
        }
        wake(session);
    }

    /** Called when the group has processed all its events. */
    void complete() {
        end(new WorkerReply.Fetched(List.of(), List.of(), permissions.listed(), true));
    }

    /** Called when the member has failed, or must leave. */
    void fail(Throwable cause) {
        if (!isClosed && outcome == null) {
            end(host.describe(cause));
        }
    }

    private void end(WorkerReply result) {
        outcome = result;
        isReported = !waiting.isEmpty();
        List.copyOf(waiting).forEach(fetch -> reply(fetch, result));
        if (hasFailedWith(WorkerReply.Failure.DATA_LOST) || hasFailedWith(WorkerReply.Failure.EVENT_FAILED)) {
            reportUntilMillis = loop.nowMillis() + REPORT_MILLIS;
        }
        dispatch();
    }

    private boolean hasFailedWith(int status) {
        return outcome instanceof WorkerReply.Failure failure && failure.status() == status;
    }

    private boolean isUnused() {
        if (isStopping) {
            return table.leases().stream()
                    .allMatch(offer -> offer.holder() instanceof Session session && session.isDisconnected);
        }
        if (isReported) {
            // A new member would repeat the events that the other workers are still processing, out of order.
            return table.leases().isEmpty() || !hasFailedWith(WorkerReply.Failure.EVENT_FAILED);
        }
        return sessions.isEmpty()
                && waiting.isEmpty()
                && table.leases().isEmpty()
                && loop.nowMillis() >= reportUntilMillis
                && (!isPreferred || loop.nowMillis() >= lastRequestMillis + IDLE_MILLIS);
    }

    /** Makes no further deliveries, and closes once the workers have answered the earlier ones. */
    void stop() {
        isStopping = true;
        List.copyOf(ready).forEach(this::unmarkReady);
        List.copyOf(table.leases()).forEach(this::recall);
        dispatch();
    }

    /** Leaves the group. Deliveries that workers have not answered become stale. */
    void close() {
        if (isClosed) {
            return;
        }
        isClosed = true;
        List.copyOf(waiting).forEach(fetch -> reply(fetch, STOPPING));
        inbox.close(() -> table.releaseWaiting(sessions.values()));
        sessions.values().forEach(session -> session.releaseMemory.run());
        permissions.decide(Set.of());
        host.onClosed();
    }
}
