/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.socket;

import io.headrace.bridge.protocol.SocketOp;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.HashMap;
import java.util.Map;

/**
 * Makes the requests of one WebSocket take effect in order, although several are in progress. A request waits only for earlier
 * ones whose effect it could observe or change. Confined to the connection's event loop.
 */
final class RequestSequencer {
    private static final class InFlight {
        private int count;
        private Promise<Void> drained = Promise.promise();

        void add(Future<?> request) {
            count++;
            request.onComplete(done -> {
                if (--count == 0) {
                    Promise<Void> waiting = drained;
                    drained = Promise.promise();
                    waiting.complete();
                }
            });
        }

        Future<Void> drained() {
            return count == 0 ? Future.succeededFuture() : drained.future();
        }
    }

    private final InFlight writes = new InFlight();

    /** Subscriptions and joins, until their start position has been resolved. */
    private final InFlight starts = new InFlight();

    private final Map<String, Future<?>> joins = new HashMap<>();

    /** Returns a future that completes when a request may be handled. */
    Future<?> turnOf(SocketOp op, String id) {
        return switch (op) {
            case PUBLISH, COMMIT -> starts.drained();
            case SUBSCRIBE, JOIN, STATUS -> writes.drained();
            case PERMIT, UNSUBSCRIBE -> joins.getOrDefault(id, Future.succeededFuture());
            default -> Future.succeededFuture();
        };
    }

    void onWrite(Future<?> response) {
        writes.add(response);
    }

    void onSubscribe(Future<?> response) {
        starts.add(response);
    }

    void onJoin(String id, Future<?> response) {
        joins.put(id, response);
        response.onComplete(done -> joins.remove(id, response));
        starts.add(response);
    }
}
