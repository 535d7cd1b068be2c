/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.data;

import io.headrace.client.StreamName;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.verticles.gateway.ProblemException;
import io.headrace.verticles.gateway.data.Producers.Name;
import io.headrace.verticles.gateway.data.format.SocketMessage;
import io.headrace.verticles.gateway.data.format.SocketOp;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.HashSet;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Publishes the plain, producer-sequenced and transactional events of one WebSocket. */
final class SocketPublishing implements Producers.Owner {
    /** Maximum number of producers per connection. */
    private static final int MAX_PRODUCERS = 64;

    private final SocketPeer peer;
    private final Publisher publisher;
    private final Producers producers;
    private final ByteBudget budget;
    private final SocketTransactions transactions;

    private final Set<Name> claimed = new HashSet<>();

    /** Claimed producers that another connection has taken over. */
    private final Set<Name> lost = new HashSet<>();

    SocketPublishing(SocketPeer peer, Context context, Publisher publisher, Producers producers, ByteBudget budget) {
        this.peer = peer;
        this.publisher = publisher;
        this.producers = producers;
        this.budget = budget;
        this.transactions = new SocketTransactions(peer, context, publisher);
    }

    SocketTransactions transactions() {
        return transactions;
    }

    /** @param bytes the message size */
    void publish(String id, SocketMessage message, int bytes) {
        String key = message.key();
        byte[] event = message.event();
        if (message.hasTransaction()) {
            UUID transaction = message.transaction();
            transactions.check(transaction);
            store(id, bytes, () -> transactions
                    .publish(transaction, key, event)
                    .map(SocketMessage.answer("published", id)));
        } else if (message.hasProducer()) {
            Name name = claim(new Name(message.stream(), message.producer()));
            numbered(id, bytes, name, message.sequence(), key, event);
        } else {
            StreamName stream = message.stream();
            store(id, bytes, () -> publisher.publish(stream, key, event).map(SocketMessage.answer("published", id)));
        }
    }

    private void numbered(String id, int bytes, Name name, long sequence, @Nullable String key, byte[] event) {
        JsonObject answer = SocketMessage.answer("published", id).put("sequence", sequence);
        store(id, bytes, () -> {
            if (lost.contains(name)) {
                return Future.failedFuture(name.takenOver());
            }
            return producers
                    .publish(name, this, sequence, key, event)
                    .map(isNew -> isNew ? answer : answer.put("duplicate", true));
        });
    }

    /** Commits or aborts a transaction, after any of its events that are still waiting for capacity. */
    void end(String id, SocketMessage message, int bytes) {
        UUID transaction = message.transaction();
        transactions.check(transaction);
        store(
                id,
                bytes,
                () -> message.op() == SocketOp.COMMIT
                        ? transactions.commit(id, transaction)
                        : transactions.abort(id, transaction));
    }

    /** Publishes in arrival order once capacity is available, and responds when the event is durable. */
    private void store(String id, int messageBytes, Supplier<Future<JsonObject>> publishing) {
        int bytes = messageBytes + Publisher.EVENT_OVERHEAD;
        peer.addInFlight(bytes);
        peer.waitsForRoom(true);
        budget.reserve(bytes, () -> {
            begun(publishing).onComplete(done -> {
                budget.release(bytes);
                if (done.succeeded()) {
                    peer.answer(done.result());
                } else {
                    peer.failed(id, done.cause());
                }
                peer.addInFlight(-bytes);
            });
            peer.waitsForRoom(false);
        });
    }

    private static Future<JsonObject> begun(Supplier<Future<JsonObject>> publishing) {
        try {
            return publishing.get();
        } catch (ProblemException | IllegalArgumentException e) {
            return Future.failedFuture(e);
        }
    }

    /** Responds with the producer's last stored sequence number. */
    void producer(String id, SocketMessage message) {
        Name name = claim(new Name(message.stream(), message.producer()));
        peer.countCall(begun(() -> producers.last(name, this).map(last -> SocketMessage.answer("producer", id)
                        .put("last", last))))
                .onSuccess(peer::answer)
                .onFailure(cause -> peer.failed(id, cause));
    }

    private Name claim(Name name) {
        if (lost.contains(name)) {
            throw name.takenOver();
        }
        if (!claimed.contains(name) && claimed.size() >= MAX_PRODUCERS) {
            throw new ProblemException(429, "this connection has reached its limit of " + MAX_PRODUCERS + " producers");
        }
        claimed.add(name);
        return name;
    }

    @Override
    public void lost(Name name) {
        lost.add(name);
    }

    /** Releases transactions and producers after the connection has closed. */
    void close() {
        transactions.close();
        producers.left(this, claimed);
    }
}
