/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.socket;

import io.headrace.bridge.flow.MemoryLimiter;
import io.headrace.bridge.flow.PeerLimits;
import io.headrace.bridge.protocol.PeerMessage;
import io.headrace.bridge.protocol.SocketOp;
import io.headrace.bridge.publish.GatewayPublisher;
import io.headrace.bridge.publish.ProducerDispatcher;
import io.headrace.bridge.publish.ProducerRegistry;
import io.headrace.bridge.publish.ProducerRegistry.Name;
import io.headrace.bridge.publish.PublishResult;
import io.headrace.client.StreamCreator;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.WriteResult;
import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.codecs.name.Names;
import io.headrace.formats.EventJson;
import io.headrace.formats.ExpectedPosition;
import io.headrace.formats.ProblemException;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;

/** Publishes the plain, producer-sequenced and transactional events of one WebSocket. */
public final class SocketPublishHandler implements ProducerRegistry.Owner {
    /** A connection keeps its claims on this many ephemeral producers. */
    private static final int MAX_EPHEMERAL_PRODUCERS = 64;

    /** The approximate memory of a claim, excluding the writer, which the registry can close. */
    private static final int CLAIM_BYTES = 1 << 10;

    /** The approximate size of the objects of a decoded header. */
    private static final int HEADER_BYTES = 64;

    private final SocketPeer peer;
    private final SocketAccessFilter access;
    private final GatewayPublisher publisher;
    private final ProducerDispatcher producers;
    private final ByteBudget budget;
    private final MemoryLimiter state;
    private final SocketTransactionHandler transactions;
    private final Vertx vertx;

    /** The writes of single events that have been admitted during the current socket read. */
    private final Deque<Runnable> collected = new ArrayDeque<>(0);

    private final Map<Name, MemoryLimiter.Reservation> claimed = new HashMap<>();

    /** The claimed producers that are ephemeral, least recently used first. */
    private final Set<Name> ephemeral = new LinkedHashSet<>();

    /** Claimed producers that another connection has taken over. Updated on the registry's event loop. */
    private final Set<Name> takenOver = ConcurrentHashMap.newKeySet();

    private boolean isClosed;

    public SocketPublishHandler(
            SocketPeer peer,
            SocketAccessFilter access,
            Context context,
            GatewayPublisher publisher,
            ProducerDispatcher producers,
            ByteBudget budget,
            MemoryLimiter state) {
        this.peer = peer;
        this.access = access;
        this.publisher = publisher;
        this.producers = producers;
        this.budget = budget;
        this.state = state;
        this.vertx = context.owner();
        this.transactions = new SocketTransactionHandler(peer, context, publisher, state);
    }

    SocketTransactionHandler transactions() {
        return transactions;
    }

    /**
     * The future completes once the peer has a response.
     *
     * @param bytes the message size
     */
    Future<?> publish(String id, PeerMessage message, int bytes) {
        if (message.hasExpectedPosition()) {
            return publishConditionally(id, message, bytes);
        }
        return message.isBatch() ? publishBatch(id, message, bytes) : publishSingle(id, message, bytes);
    }

    private Future<?> publishConditionally(String id, PeerMessage message, int messageBytes) {
        ExpectedPosition expected = message.expectedPosition();
        List<StreamRecord<byte[]>> events = message.isBatch() ? message.records() : List.of(message.record());
        int bytes = decodedBytes(messageBytes, events);
        return store(
                id,
                bytes + setupBytes(expected.stream()),
                GatewayPublisher.SLOW_WRITE_BYTES,
                this::startAfterCollected,
                () -> publisher
                        .publishAt(expected, creator(), events)
                        .map(result -> PeerMessage.response("published", id).mergeIn(result)));
    }

    /** Omits the overhead of the first event, which is added for every message. */
    private static int decodedBytes(int messageBytes, List<StreamRecord<byte[]>> events) {
        int bytes = messageBytes - GatewayPublisher.EVENT_OVERHEAD;
        for (StreamRecord<byte[]> event : events) {
            bytes += GatewayPublisher.EVENT_OVERHEAD + event.headers().size() * HEADER_BYTES;
        }
        return bytes;
    }

    /** A small event for another stream needs a writer and controller calls, which must also count as in flight. */
    private int setupBytes(StreamName stream) {
        return publisher.hasWriter(stream) ? 0 : (int) PeerLimits.CALL_BYTES;
    }

    private Future<?> publishBatch(String id, PeerMessage message, int messageBytes) {
        List<StreamRecord<byte[]>> events = message.records();
        boolean wantsLocations = message.wantsLocations();

        int bytes = decodedBytes(messageBytes, events);
        JsonObject response = PeerMessage.response("published", id);
        if (message.hasTransaction()) {
            UUID transaction = message.transaction();
            transactions.checkOpen(transaction);
            return store(
                    id,
                    bytes,
                    () -> Future.join(events.stream()
                                    .map(event -> transactions.publish(transaction, event))
                                    .toList())
                            .map(response.put("events", events.size())));
        } else if (message.hasProducer()) {
            long first = message.sequence();
            Name name = access.producerOf(message);
            return storeNumbered(
                    id,
                    bytes,
                    name,
                    () -> asOwner(name, registry -> registry.publishBatch(name, this, first, events))
                            .map(results -> PublishResult.numbered(first, results)
                                    .addTo(wantsLocations ? withLocations(response, results) : response)));
        } else {
            StreamName stream = message.stream();
            return store(
                    id,
                    bytes + setupBytes(stream),
                    () -> publisher
                            .publishBatch(stream, creator(), events)
                            .map(results -> PublishResult.of(results)
                                    .addTo(wantsLocations ? withLocations(response, results) : response)));
        }
    }

    private static JsonObject withLocations(JsonObject response, List<WriteResult> results) {
        JsonArray locations = new JsonArray();
        results.forEach(result -> locations.add(result.pointer()
                .map(pointer -> EventJson.putLocation(new JsonObject(), pointer))
                .orElse(null)));
        return response.put("locations", locations);
    }

    private Future<?> publishSingle(String id, PeerMessage message, int messageBytes) {
        if (message.wantsLocations()) {
            throw ProblemException.badField("locations", "requires a batch in events");
        }
        StreamRecord<byte[]> event = message.record();
        int bytes = decodedBytes(messageBytes, List.of(event));
        if (message.hasTransaction()) {
            UUID transaction = message.transaction();
            transactions.checkOpen(transaction);
            return store(
                    id,
                    bytes,
                    () -> transactions.publish(transaction, event).map(PeerMessage.response("published", id)));
        } else if (message.hasProducer()) {
            return publishNumbered(id, bytes, access.producerOf(message), message.sequence(), event);
        } else {
            StreamName stream = message.stream();
            return store(
                    id,
                    bytes + setupBytes(stream),
                    0,
                    this::collect,
                    () -> publisher
                            .publish(stream, creator(), event)
                            .map(result -> EventJson.putPointer(PeerMessage.response("published", id), result)));
        }
    }

    private Future<?> publishNumbered(String id, int bytes, Name name, long sequence, StreamRecord<byte[]> event) {
        JsonObject response = PeerMessage.response("published", id).put("sequence", sequence);
        return storeNumbered(
                id,
                bytes,
                name,
                () -> asOwner(name, registry -> registry.publish(name, this, sequence, event))
                        .map(result -> result.isDuplicate() ? response.put("duplicate", true) : response));
    }

    /** Checks ownership on the registry's event loop, so that a queued call cannot take a producer back. */
    private <T> Future<T> asOwner(Name name, Function<ProducerRegistry, Future<T>> operation) {
        if (isClosed) {
            // The event has waited for capacity, and the client may have resumed on another connection.
            return Future.failedFuture(ProblemException.badRequest("connection was closed"));
        }
        return producers.call(registry ->
                takenOver.contains(name) ? Future.failedFuture(name.takenOver()) : operation.apply(registry));
    }

    /** Commits or aborts a transaction, after any of its events that are still waiting for capacity. */
    Future<?> endTransaction(String id, PeerMessage message, int bytes) {
        UUID transaction = message.transaction();
        transactions.checkOpen(transaction);
        return store(
                id,
                bytes,
                () -> message.op() == SocketOp.COMMIT
                        ? transactions.commit(id, transaction)
                        : transactions.abort(id, transaction));
    }

    /**
     * Starts a write together with the others from the same socket read. Otherwise, the client's event loop would wake up and
     * send an append for every few messages. Each event remains a separate write, with its own result.
     */
    private void collect(Runnable write) {
        if (collected.isEmpty()) {
            vertx.runOnContext(nothing -> startCollected());
        }
        collected.add(write);
    }

    private void startCollected() {
        while (!collected.isEmpty()) {
            collected.remove().run();
        }
    }

    private void startAfterCollected(Runnable write) {
        startCollected();
        write.run();
    }

    private Future<?> store(String id, int messageBytes, Supplier<Future<JsonObject>> operation) {
        return store(id, messageBytes, 0, this::startAfterCollected, operation);
    }

    private Future<?> storeNumbered(String id, int bytes, Name name, Supplier<Future<JsonObject>> operation) {
        int callBytes = claimed.containsKey(name) ? 0 : GatewayPublisher.SLOW_WRITE_BYTES;
        claim(name);
        return store(id, bytes, callBytes, this::startAfterCollected, operation);
    }

    /**
     * Publishes in arrival order once capacity is available, and responds when the event is durable.
     *
     * @param callBytes an extra charge to the owner's share for a write that takes several round trips
     */
    private Future<?> store(
            String id, int messageBytes, int callBytes, Executor starter, Supplier<Future<JsonObject>> operation) {
        int bytes = messageBytes + GatewayPublisher.EVENT_OVERHEAD;
        Promise<Void> responded = Promise.promise();
        peer.addInFlight(bytes);
        peer.setAwaitingCapacity(bytes);
        ByteBudget share = budget.shareOf(peer.owner());
        long charged = Math.min(bytes + callBytes, share.maxRequest());
        share.reserve(charged, () -> {
            starter.execute(() -> invokeSafely(operation).onComplete(done -> {
                share.release(charged);
                peer.holdFlushes();
                if (done.succeeded()) {
                    peer.respond(done.result());
                } else {
                    peer.sendError(id, done.cause());
                }
                peer.addInFlight(-bytes);
                responded.complete();
            }));
            peer.setAwaitingCapacity(0);
        });
        return responded.future();
    }

    private static Future<JsonObject> invokeSafely(Supplier<Future<JsonObject>> operation) {
        try {
            return operation.get();
        } catch (RuntimeException e) {
            return Future.failedFuture(e);
        }
    }

    /** Responds with the producer's last stored sequence number. */
    Future<?> queryProducer(String id, PeerMessage message) {
        Name name = access.producerOf(message);
        claim(name);
        return peer.trackCall(asOwner(name, registry -> registry.query(name, this))
                        .map(status -> PeerMessage.response("producer", id)
                                .put("last", status.last())
                                .put("format", status.format().name())))
                .onSuccess(peer::respond)
                .onFailure(cause -> peer.sendError(id, cause));
    }

    private void claim(Name name) {
        if (takenOver.contains(name)) {
            throw name.takenOver();
        }
        claimed.computeIfAbsent(name, added -> state.reserve(peer.owner(), CLAIM_BYTES));
        if (Names.isEphemeralProducer(name.producer())) {
            if (!ephemeral.remove(name) && ephemeral.size() >= MAX_EPHEMERAL_PRODUCERS) {
                releaseEphemeralProducer();
            }
            ephemeral.add(name);
        }
    }

    /** Makes room for another claim. An ephemeral producer has only one client, so it can safely be claimed again. */
    private void releaseEphemeralProducer() {
        Name eldest = ephemeral.iterator().next();
        ephemeral.remove(eldest);
        Objects.requireNonNull(claimed.remove(eldest)).release();
        takenOver.remove(eldest);
        producers.releaseAll(this, List.of(eldest));
    }

    @Override
    public void onTakenOver(Name name) {
        takenOver.add(name);
    }

    @Override
    public BudgetOwner budgetOwner() {
        return peer.owner();
    }

    @Override
    public StreamCreator creator() {
        return access.creator();
    }

    /** Releases transactions and producers after the connection has closed. */
    void close() {
        startCollected();
        isClosed = true;
        transactions.close();
        producers.releaseAll(this, claimed.keySet());
        claimed.values().forEach(MemoryLimiter.Reservation::release);
    }
}
