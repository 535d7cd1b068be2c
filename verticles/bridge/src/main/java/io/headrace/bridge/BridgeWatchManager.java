/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge;

import io.headrace.bridge.flow.ContextLoop;
import io.headrace.bridge.flow.FeedLoop;
import io.headrace.bridge.flow.MemoryLimiter;
import io.headrace.bridge.flow.PeerLimits;
import io.headrace.bridge.flow.ReaderScheduler;
import io.headrace.bridge.flow.UnsentBytesLimiter;
import io.headrace.bridge.protocol.PeerMessage;
import io.headrace.bridge.table.ChangeBatch;
import io.headrace.bridge.table.PeerWatch;
import io.headrace.bridge.table.TableSelection;
import io.headrace.bridge.table.WatchHub;
import io.headrace.bridge.table.WatchRequest;
import io.headrace.bridge.table.WatchSink;
import io.headrace.bridge.table.WatchSource;
import io.headrace.client.HeadraceClient;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.formats.ProblemException;
import io.netty.channel.Channel;
import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Delivers table watches to event bus addresses. One batch is in flight at a time, and its reply requests the next. Empty
 * batches serve as heartbeats in both directions. A watch ends when a request to its address fails. Confined to the
 * bridge's event loop.
 */
final class BridgeWatchManager {
    static final long HEARTBEAT_MILLIS = 3_000;
    static final Set<String> FIELDS = Set.of(("address table position " + TableSelection.FIELDS).split(" "));

    /** Each watch can have one batch in flight. */
    private static final int MAX_WATCHES = 1_024;

    private final EventBus bus;
    private final WatchHub hub;
    private final Map<AddressSink, PeerWatch> watches = new HashMap<>();

    BridgeWatchManager(HeadraceClient client, Context context, UnsentBytesLimiter largeValues) {
        FeedLoop loop = new ContextLoop(context);
        long bytes = PeerLimits.BYTES_IN_FLIGHT / 2;
        this.bus = context.owner().eventBus();
        // All peers of the bridge are one owner, whose share of the readers is half of the budget.
        this.hub = new WatchHub(
                WatchSource.of(client, context),
                loop,
                new ReaderScheduler(loop, new ByteBudget(2 * bytes)),
                new ByteBudget(bytes),
                largeValues,
                MemoryLimiter.unlimited());
    }

    /** Starts a watch, and returns the reply to its request. */
    Future<JsonObject> watch(String address, WatchRequest request) {
        if (watches.size() >= MAX_WATCHES) {
            throw new ProblemException(429, "the bridge has reached its limit of " + MAX_WATCHES + " table watches");
        }
        AddressSink sink = new AddressSink(address);
        PeerWatch watch = hub.create(request, sink);
        watches.put(sink, watch);
        watch.permit(Long.MAX_VALUE);
        var unused = watch.start();
        return sink.started.future();
    }

    void sendHeartbeats() {
        List.copyOf(watches.keySet()).forEach(AddressSink::sendHeartbeat);
    }

    void close() {
        List.copyOf(watches.values())
                .forEach(watch -> watch.fail(new ProblemException(503, "the bridge has stopped; watch again")));
        hub.close();
    }

    private final class AddressSink implements WatchSink {
        private final String id = UUID.randomUUID().toString();
        private final Promise<JsonObject> started = Promise.promise();
        private final String address;
        private boolean isAwaitingReply;

        AddressSink(String address) {
            this.address = address;
        }

        @Override
        public void onWatching() {
            started.complete(PeerMessage.response("watching", id));
        }

        void sendHeartbeat() {
            if (started.future().succeeded() && !isAwaitingReply) {
                var unused = request(JsonObject.of("changes", new JsonArray()));
            }
        }

        @Override
        public Future<Void> send(ChangeBatch batch) {
            return request(new JsonObject(batch.toJson()));
        }

        private Future<Void> request(JsonObject fields) {
            isAwaitingReply = true;
            return bus.request(address, PeerMessage.response("changes", id).mergeIn(fields))
                    .andThen(this::onReply)
                    .mapEmpty();
        }

        private void onReply(AsyncResult<Message<Object>> reply) {
            isAwaitingReply = false;
            PeerWatch watch = watches.get(this);
            if (watch == null) {
                return;
            }
            if (reply.succeeded()) {
                watch.pump();
            } else {
                watch.fail(new ProblemException(
                        408,
                        "the watch has ended because " + address + " did not acknowledge a batch ("
                                + reply.cause().getMessage() + "); watch again from the last position"));
            }
        }

        @Override
        public void onFailure(Throwable cause) {
            watches.remove(this);
            if (!started.tryFail(cause)) {
                bus.send(address, PeerMessage.errorResponse(id, BridgeApi.toProblem(cause)));
            }
        }

        @Override
        public @Nullable Channel channel() {
            return null;
        }

        @Override
        public boolean isFull() {
            return isAwaitingReply;
        }

        @Override
        public Future<Void> awaitQuota() {
            return Future.succeededFuture();
        }
    }
}
