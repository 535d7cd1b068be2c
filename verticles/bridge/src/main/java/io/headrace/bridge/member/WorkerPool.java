/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.member;

import io.headrace.bridge.protocol.PeerFailure;
import io.headrace.bridge.protocol.PeerMessage;
import io.headrace.client.Event;
import io.headrace.client.FailurePolicy;
import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.formats.EventJson;
import io.headrace.formats.LargeValueEncoder;
import io.headrace.formats.ProblemException;
import io.headrace.platform.LogLimiter;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Shares one member of a reader group between workers that fetch events. The member offers only one unfinished event per key, so
 * any worker can take any event. A delivery belongs to no connection: it ends with an answer or with its timeout. Confined to the
 * manager's event loop.
 *
 * <p>The pool knows no permissions. Its replies list the streams that it needs, and each fetch states which of them its worker may
 * read. The member reads a stream once one fetch has allowed it, and a fetch gets events only if it allows all such streams.
 */
final class WorkerPool implements MemberPeer {
    /** A pool without a fetch or a delivery gives its segments to the other members after this time. */
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** The member reports lost data and a failed event only once, so these reports wait for workers that fetch rarely. */
    private static final long REPORT_NANOS = TimeUnit.DAYS.toNanos(1);

    private static final int DATA_LOST = 410;
    private static final int EVENT_FAILED = 422;

    // Many workers share these limits, so they are those of a Java consumer.
    private static final int MAX_PENDING_EVENTS = 10_000;
    private static final int MAX_PENDING_BYTES = 16 << 20;

    /** A reply ends once it has this size. */
    private static final int REPLY_BYTES = 1 << 20;

    private static final long TICK_MILLIS = 500;

    private record QueuedEvent(ByteBuf json, Promise<Void> taken) {}

    private record WaitingFetch(int max, Duration ackTimeout, Promise<WorkerReply> reply) {}

    private record Lease(Duration timeout, long endNanos) {
        Lease(Duration timeout) {
            this(timeout, System.nanoTime() + timeout.toNanos());
        }
    }

    private final Context context;
    private final BudgetOwner owner;
    private final FailurePolicy onFailure;
    private final String deliveryPrefix;
    private final Runnable closeHandler;
    private final LogLimiter log;
    private final long timer;

    private final Set<WaitingFetch> waiting = new LinkedHashSet<>();

    // Keyed by the membership's delivery ID.
    private final Map<String, QueuedEvent> queued = new LinkedHashMap<>();
    private final Map<String, Lease> leases = new HashMap<>();

    private final Set<String> readStreams = new HashSet<>();
    private final Map<String, Promise<Void>> requestedStreams = new HashMap<>();

    /** Null before the member has joined and after it has left. */
    private @Nullable PeerMembership membership;

    /** Why the membership has ended. It is kept until a fetch has received it. */
    private @Nullable WorkerReply outcome;

    /** The number of events that the waiting fetches can take. */
    private long demand;

    /** The number of events that the membership may still send. */
    private long permits;

    private long lastUseNanos = System.nanoTime();
    private boolean isClosed;

    /**
     * @param deliveryPrefix identifies this node in the delivery IDs that workers see
     * @param closeHandler called once when the pool accepts no more commands
     */
    WorkerPool(
            Context context,
            BudgetOwner owner,
            FailurePolicy onFailure,
            String deliveryPrefix,
            LogLimiter log,
            Runnable closeHandler) {
        this.context = context;
        this.owner = owner;
        this.onFailure = onFailure;
        this.deliveryPrefix = deliveryPrefix;
        this.closeHandler = closeHandler;
        this.log = log;
        this.timer = context.owner().setPeriodic(TICK_MILLIS, id -> tick());
    }

    /** Joins the group, unless the pool has been closed. */
    void join(Supplier<PeerMembership> member) {
        if (!isClosed) {
            membership = member.get();
            dispatch();
        }
    }

    /** Completes when a fetch has stated whether its worker may read a stream. */
    Future<Void> authorize(String stream) {
        if (readStreams.contains(stream)) {
            return Future.succeededFuture();
        }
        if (isClosed) {
            return Future.failedFuture(denial());
        }
        Promise<Void> decision = requestedStreams.computeIfAbsent(stream, added -> Promise.promise());
        // The waiting fetches do not cover this stream.
        replyToAll(noEvents());
        return decision.future();
    }

    private static ProblemException denial() {
        return new ProblemException(403, "permission denied");
    }

    Future<WorkerReply> fetch(WorkerCommand.Fetch request) {
        if (!Collections.disjoint(readStreams, request.denied())) {
            throw denial();
        }
        WorkerReply.Fetched empty = noEvents();
        if (!empty.streams().stream()
                .allMatch(stream ->
                        request.allowed().contains(stream) || request.denied().contains(stream))) {
            return Future.succeededFuture(empty);
        }
        WorkerReply last = outcome;
        if (last != null) {
            onReported();
            return Future.succeededFuture(last);
        }
        WaitingFetch fetch =
                new WaitingFetch(request.max(), request.consumerOptions().ackTimeout(), Promise.promise());
        waiting.add(fetch);
        demand += fetch.max;
        long timeout = context.owner().setTimer(request.waitMillis(), id -> reply(fetch, noEvents()));
        decideStreams(request.allowed());
        dispatch();
        return fetch.reply.future().andThen(replied -> context.owner().cancelTimer(timeout));
    }

    private void decideStreams(Set<String> allowed) {
        Map<String, Promise<Void>> decisions = Map.copyOf(requestedStreams);
        requestedStreams.clear();
        decisions.keySet().stream().filter(allowed::contains).forEach(readStreams::add);
        decisions.forEach((stream, decision) -> decision.complete(null, allowed.contains(stream) ? null : denial()));
    }

    private WorkerReply.Fetched noEvents() {
        Set<String> streams = new HashSet<>(readStreams);
        streams.addAll(requestedStreams.keySet());
        return new WorkerReply.Fetched(List.of(), List.of(), streams, false);
    }

    private void reply(WaitingFetch fetch, WorkerReply reply) {
        if (waiting.remove(fetch)) {
            demand -= fetch.max;
            lastUseNanos = System.nanoTime();
            fetch.reply.complete(reply);
        }
    }

    private void replyToAll(WorkerReply reply) {
        List.copyOf(waiting).forEach(fetch -> reply(fetch, reply));
    }

    private void dispatch() {
        PeerMembership member = membership;
        if (member == null) {
            return;
        }
        while (!waiting.isEmpty() && !queued.isEmpty()) {
            serve(waiting.iterator().next(), member);
        }
        long missing = Math.max(0, demand - permits);
        permits += missing;
        member.permit(missing);
    }

    private void serve(WaitingFetch fetch, PeerMembership member) {
        List<String> deliveries = new ArrayList<>();
        List<ByteBuf> events = new ArrayList<>();
        long bytes = 0;
        while (!queued.isEmpty() && events.size() < fetch.max && bytes < REPLY_BYTES) {
            String delivery = queued.keySet().iterator().next();
            ByteBuf json = take(delivery);
            bytes += json.readableBytes();
            leases.put(delivery, new Lease(fetch.ackTimeout));
            member.extendTimeout(delivery);
            deliveries.add(deliveryPrefix + delivery);
            events.add(json);
        }
        reply(fetch, new WorkerReply.Fetched(deliveries, events, Set.copyOf(readStreams), false));
    }

    private ByteBuf take(String delivery) {
        QueuedEvent event = Objects.requireNonNull(queued.remove(delivery));
        event.taken.complete();
        return event.json;
    }

    /** Returns whether a worker has yet to answer a delivery of this pool. */
    boolean awaits(String deliveryId) {
        return leases.containsKey(withoutPrefix(deliveryId));
    }

    private String withoutPrefix(String deliveryId) {
        return deliveryId.startsWith(deliveryPrefix) ? deliveryId.substring(deliveryPrefix.length()) : "";
    }

    /** Adds the streams that the pool reads and writes for its workers. */
    void addStreams(Set<String> read, Set<String> written) {
        read.addAll(readStreams);
        if (onFailure instanceof FailurePolicy.SendToDeadLetters policy) {
            written.add(policy.stream().toString());
        }
    }

    /**
     * Applies an answer.
     *
     * @param error the reason for a rejection
     * @return false if the delivery is unknown, already answered or stale
     */
    boolean answer(String deliveryId, WorkerCommand.Kind kind, Exception error) {
        String delivery = withoutPrefix(deliveryId);
        Lease lease = leases.remove(delivery);
        if (lease == null) {
            return false;
        }
        lastUseNanos = System.nanoTime();
        PeerMembership member = membership;
        if (member == null) {
            return false;
        }
        return switch (kind) {
            case ACK -> member.answer(delivery, null);
            case NACK -> member.answer(delivery, error);
            case RELEASE -> {
                member.release(delivery);
                yield true;
            }
            case EXTEND -> {
                leases.put(delivery, new Lease(lease.timeout));
                member.extendTimeout(delivery);
                yield true;
            }
        };
    }

    private void tick() {
        long now = System.nanoTime();
        List<Map.Entry<String, Lease>> overdue = leases.entrySet().stream()
                .filter(lease -> now - lease.getValue().endNanos >= 0)
                .map(lease -> Map.entry(lease.getKey(), lease.getValue()))
                .toList();
        for (Map.Entry<String, Lease> lease : overdue) {
            var unused = answer(
                    deliveryPrefix + lease.getKey(),
                    WorkerCommand.Kind.NACK,
                    new PeerFailure("the worker did not answer within "
                            + lease.getValue().timeout.toSeconds() + " seconds"));
        }
        boolean hasReport = hasFailedWith(DATA_LOST) || hasFailedWith(EVENT_FAILED);
        if (waiting.isEmpty() && now - lastUseNanos >= (hasReport ? REPORT_NANOS : IDLE_NANOS)) {
            if (leases.isEmpty()) {
                close();
            } else {
                // A large event would hold memory that other pools are waiting for.
                releaseQueued();
            }
        }
    }

    private void releaseQueued() {
        List.copyOf(queued.keySet()).forEach(delivery -> recall("", delivery));
    }

    /** Leaves the group. Deliveries that workers have not answered become stale. */
    void close() {
        if (isClosed) {
            return;
        }
        isClosed = true;
        context.owner().cancelTimer(timer);
        replyToAll(new WorkerReply.Failure(503, "the node that serves these workers is stopping; fetch again"));
        releaseQueued();
        if (membership != null) {
            membership.leave();
        }
        decideStreams(Set.of());
        closeHandler.run();
    }

    private void end(WorkerReply result) {
        outcome = result;
        if (!waiting.isEmpty()) {
            replyToAll(result);
            onReported();
        }
    }

    /** After a failed event, a new member would repeat the events that the other workers are still processing, out of order. */
    private void onReported() {
        if (leases.isEmpty() || !hasFailedWith(EVENT_FAILED)) {
            close();
        }
    }

    private boolean hasFailedWith(int status) {
        return outcome instanceof WorkerReply.Failure failure && failure.status() == status;
    }

    @Override
    public Outgoing encode(JsonObject message, Event<byte[]> event) {
        String delivery = message.getString(PeerMessage.DELIVERY);
        Function<Event<byte[]>, JsonObject> converter = value -> JsonObject.of(
                        PeerMessage.DELIVERY,
                        deliveryPrefix + delivery,
                        "attempt",
                        message.getValue("attempt"),
                        "stream",
                        message.getValue("stream"))
                .mergeIn(EventJson.compact(value));
        byte[] json = LargeValueEncoder.accepts(event)
                ? LargeValueEncoder.insert(
                        LargeValueEncoder.withPlaceholder(event, converter).encode(), event.value())
                : converter.apply(event).encode().getBytes(StandardCharsets.UTF_8);
        return new Outgoing(json.length, () -> enqueue(delivery, json));
    }

    private Future<Void> enqueue(String delivery, byte[] json) {
        if (queued.isEmpty()) {
            // Lets the events that are already queued on the event loop join the same reply.
            context.runOnContext(nothing -> dispatch());
        }
        QueuedEvent event = new QueuedEvent(Unpooled.wrappedBuffer(json), Promise.promise());
        queued.put(delivery, event);
        permits--;
        return event.taken.future();
    }

    @Override
    public void recall(String id, String deliveryId) {
        if (membership != null && queued.containsKey(deliveryId)) {
            var unused = take(deliveryId);
            membership.release(deliveryId);
        }
    }

    /** Workers have no connection that could go silent. */
    @Override
    public Runnable watchSilence(Duration timeout, Runnable onSilent) {
        return () -> {
            membership = null;
            List.copyOf(queued.keySet()).forEach(this::take);
        };
    }

    /** Receives only the message that the group has ended. */
    @Override
    public void respond(JsonObject message) {
        end(new WorkerReply.Fetched(List.of(), List.of(), Set.copyOf(readStreams), true));
    }

    @Override
    public void sendError(String id, Throwable cause) {
        WorkerReply.Failure failure = WorkerPoolManager.toFailure(cause);
        if (failure.status() == DATA_LOST || failure.status() == EVENT_FAILED) {
            log.warn(
                    "Reader {} of the HTTP workers of {} has left its group: {}",
                    id,
                    owner.account(),
                    failure.detail());
        }
        end(failure);
    }

    @Override
    public @Nullable Channel channel() {
        return null;
    }

    @Override
    public BudgetOwner owner() {
        return owner;
    }

    /** The gateway that sends a response charges it to the worker. */
    @Override
    public Future<Void> awaitQuota() {
        return Future.succeededFuture();
    }

    /** The member does not read the key of an event that exceeds a batch, so such events are delivered one at a time. */
    @Override
    public int batchBytes() {
        return REPLY_BYTES;
    }

    @Override
    public boolean isFull() {
        return waiting.isEmpty();
    }

    @Override
    public int maxPendingEvents() {
        return MAX_PENDING_EVENTS;
    }

    @Override
    public int maxPendingBytes() {
        return MAX_PENDING_BYTES;
    }

    @Override
    public String joinRequest() {
        return "fetch";
    }
}
