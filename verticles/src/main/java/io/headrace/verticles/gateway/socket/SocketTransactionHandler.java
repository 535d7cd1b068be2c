/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.socket;

import io.headrace.bridge.flow.MemoryLimiter;
import io.headrace.bridge.flow.RxFutureAdapter;
import io.headrace.bridge.protocol.PeerMessage;
import io.headrace.bridge.publish.GatewayPublisher;
import io.headrace.client.StreamCreator;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.Transaction;
import io.headrace.formats.ProblemException;
import io.reactivex.rxjava3.core.Completable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Manages the transactions of one WebSocket. Their leases are renewed while the connection is open, and then expire
 * unless another connection resumes them.
 */
final class SocketTransactionHandler {
    /** The approximate memory of a transaction with a few dozen segments, here and in their partitions. */
    private static final int TRANSACTION_BYTES = 128 << 10;

    private static final long SEGMENT_BYTES = 2 << 10;

    private final SocketPeer peer;
    private final Context context;
    private final GatewayPublisher publisher;
    private final Map<UUID, Transaction<byte[]>> open = new HashMap<>();

    /** One future per transaction, which completes when all writes so far have completed. */
    private final Map<UUID, Future<Void>> pendingWrites = new HashMap<>();

    private final MemoryLimiter state;
    private final Map<UUID, MemoryLimiter.Reservation> reservations = new HashMap<>();

    private boolean isClosed;

    SocketTransactionHandler(SocketPeer peer, Context context, GatewayPublisher publisher, MemoryLimiter state) {
        this.state = state;
        this.peer = peer;
        this.context = context;
        this.publisher = publisher;
    }

    Future<?> begin(String id, PeerMessage message, StreamCreator creator) {
        StreamName stream = message.stream();
        Duration lease = message.lease();
        return open(
                id,
                "begun",
                () -> publisher.begin(stream, lease, creator),
                unwanted -> unwanted.abort().onErrorComplete().andThen(unwanted.release()));
    }

    /** The future completes once the peer has a response. */
    Future<?> resume(String id, PeerMessage message) {
        StreamName stream = message.stream();
        UUID transaction = message.transaction();
        Duration lease = message.lease();
        if (open.containsKey(transaction)) {
            throw ProblemException.badField("transaction", "is already open on this connection");
        }
        return open(id, "resumed", () -> publisher.resume(stream, transaction, lease), Transaction::release);
    }

    /** @param undo reverts the call if the transaction turns out to exceed the owner's share */
    private Future<?> open(
            String id,
            String op,
            Supplier<Future<Transaction<byte[]>>> call,
            Function<Transaction<byte[]>, Completable> undo) {
        MemoryLimiter.Reservation memory = state.reserve(peer.owner(), TRANSACTION_BYTES);
        return Future.succeededFuture(call)
                .compose(Supplier::get)
                .map(opened -> {
                    try {
                        memory.resize(Math.max(TRANSACTION_BYTES, SEGMENT_BYTES * opened.segmentCount()));
                        return opened;
                    } catch (ProblemException shareExceeded) {
                        var unused = undo.apply(opened).onErrorComplete().subscribe();
                        throw shareExceeded;
                    }
                })
                .onComplete(
                        begun -> {
                            Transaction<byte[]> previous = isClosed ? begun : open.put(begun.id(), begun);
                            if (previous != null) {
                                release(previous);
                                memory.release();
                            } else {
                                reservations.put(begun.id(), memory);
                            }
                            peer.respond(response(op, id, begun.id()));
                        },
                        cause -> {
                            memory.release();
                            peer.sendError(id, cause);
                        });
    }

    /** Throws if the transaction is not open on this connection. */
    void checkOpen(UUID transaction) {
        find(transaction);
    }

    Future<Void> publish(UUID transaction, StreamRecord<byte[]> event) {
        Transaction<byte[]> target = find(transaction);
        Future<Void> done =
                RxFutureAdapter.toFuture(context, target.write(event)).mapEmpty();
        pendingWrites.merge(transaction, done, (previous, last) -> previous.transform(ended -> last));
        return done;
    }

    /** Atomically commits all previously published events. */
    Future<JsonObject> commit(String id, UUID transaction) {
        return end(id, "committed", transaction, find(transaction).commit());
    }

    Future<JsonObject> abort(String id, UUID transaction) {
        return end(id, "aborted", transaction, find(transaction).abort());
    }

    /** Ends a transaction after its pending writes have completed, because an earlier abort could fail them. */
    private Future<JsonObject> end(String id, String op, UUID transaction, Completable ending) {
        return pendingWrites
                .getOrDefault(transaction, Future.succeededFuture())
                .transform(written -> RxFutureAdapter.toFuture(context, ending.toSingleDefault(true)))
                .map(done -> {
                    open.remove(transaction);
                    Optional.ofNullable(reservations.remove(transaction)).ifPresent(MemoryLimiter.Reservation::release);
                    pendingWrites.remove(transaction);
                    return response(op, id, transaction);
                });
    }

    /** Responds with the status of a transaction, which may belong to another connection. */
    Future<?> status(String id, PeerMessage message) {
        StreamName stream = message.stream();
        UUID transaction = message.transaction();
        return peer.trackCall(publisher.status(stream, transaction))
                .onComplete(
                        status ->
                                peer.respond(response("status", id, transaction).put("status", status.name())),
                        cause -> peer.sendError(id, cause));
    }

    private static JsonObject response(String op, String id, UUID transaction) {
        return PeerMessage.response(op, id).put("transaction", transaction.toString());
    }

    private Transaction<byte[]> find(UUID id) {
        Transaction<byte[]> found = open.get(id);
        if (found == null) {
            throw ProblemException.badField("transaction", "is not open on this connection; begin or resume it first");
        }
        return found;
    }

    private static void release(Transaction<byte[]> transaction) {
        var unused = transaction.release().onErrorComplete().subscribe();
    }

    void close() {
        isClosed = true;
        open.values().forEach(SocketTransactionHandler::release);
        open.clear();
        reservations.values().forEach(MemoryLimiter.Reservation::release);
        pendingWrites.clear();
    }
}
