/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge;

import io.headrace.bridge.flow.EventFlow;
import io.headrace.bridge.member.MemberPeer;
import io.headrace.bridge.member.SocketMembership;
import io.headrace.bridge.protocol.SocketFormat;
import io.headrace.bridge.protocol.SocketFrame;
import io.headrace.bridge.protocol.SocketMessage;
import io.headrace.formats.JsonBody;
import io.headrace.formats.ProblemException;
import io.netty.channel.Channel;
import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers the events of a reader group member to an event bus address. One batch is in flight at a time, and its reply
 * acknowledges it. Empty batches serve as heartbeats in both directions. The membership's {@link EventFlow} bounds the
 * queued events, because it reads more only after the reply. Confined to the bridge's event loop.
 */
final class BridgeMember implements MemberPeer {
    private static final Logger LOG = LoggerFactory.getLogger(BridgeMember.class);

    /** The longest string that Vert.x decodes from JSON by default. */
    private static final int MAX_FRAME_LENGTH = 20_000_000;

    private static final int HEARTBEATS_PER_TIMEOUT = 10;

    /** @param released completes when the batch has been answered or dropped */
    private record Batch(List<JsonObject> events, Promise<Void> released) {
        Batch() {
            this(new ArrayList<>(), Promise.promise());
        }
    }

    private final Context context;
    private final String address;
    private final String reader;
    private final Duration sessionTimeout;

    /** Null before the member has joined and after it has left. */
    private @Nullable SocketMembership membership;

    private Runnable onSilent = () -> {};
    private Batch next = new Batch();
    private boolean isAwaitingReply;

    BridgeMember(Context context, String address, String reader, Duration sessionTimeout) {
        this.context = context;
        this.address = address;
        this.reader = reader;
        this.sessionTimeout = sessionTimeout;
    }

    void attach(SocketMembership joined) {
        membership = joined;
    }

    /** Leaves the group and sends the reason to the application. */
    void remove(ProblemException reason) {
        if (membership != null) {
            membership.onFailure(reason);
        }
    }

    @Override
    public Runnable watchSilence(Duration timeout, Runnable silenceHandler) {
        onSilent = silenceHandler;
        long timer = context.owner().setPeriodic(timeout.toMillis() / HEARTBEATS_PER_TIMEOUT, id -> sendBatch());
        return () -> {
            context.owner().cancelTimer(timer);
            membership = null;
            next.released.tryComplete();
        };
    }

    @Override
    public Future<Void> send(SocketFrame frame) {
        if (next.events.isEmpty()) {
            // Lets the events that are already queued on the event loop join this batch.
            context.runOnContext(v -> sendQueuedEvents());
        }
        next.events.add(new JsonObject(((SocketFrame.Text) frame).text()));
        return next.released.future();
    }

    private void sendQueuedEvents() {
        if (!next.events.isEmpty()) {
            sendBatch();
        }
    }

    private void sendBatch() {
        if (isAwaitingReply || membership == null) {
            return;
        }
        Batch batch = next;
        next = new Batch();
        isAwaitingReply = true;
        context.owner()
                .eventBus()
                .request(
                        address,
                        SocketMessage.response("events", reader).put("events", new JsonArray(batch.events)),
                        new DeliveryOptions().setSendTimeout(sessionTimeout.toMillis()))
                .onComplete(reply -> {
                    isAwaitingReply = false;
                    try {
                        onReply(batch, reply);
                    } catch (ProblemException e) {
                        remove(e);
                    }
                    batch.released.complete();
                    sendQueuedEvents();
                });
    }

    private void onReply(Batch batch, AsyncResult<Message<Object>> reply) {
        SocketMembership member = membership;
        if (member == null) {
            return;
        }
        List<String> deliveries = batch.events.stream()
                .map(event -> event.getString(SocketMessage.DELIVERY))
                .toList();
        if (reply.succeeded()) {
            Map<String, String> errors = parseErrors(reply.result().body(), deliveries);
            deliveries.forEach(delivery -> member.answer(delivery, errors.get(delivery)));
        } else if (reply.cause() instanceof ReplyException failure
                && failure.failureType() == ReplyFailure.RECIPIENT_FAILURE) {
            String error = Objects.requireNonNullElse(failure.getMessage(), "rejected by the reader");
            deliveries.forEach(delivery -> member.answer(delivery, error));
        } else {
            // The application may never receive the error.
            LOG.info(
                    "Removing event bus reader {} from its group: {}",
                    reader,
                    reply.cause().getMessage());
            onSilent.run();
        }
    }

    /** Returns the errors by delivery ID. A reply that is not understood must not acknowledge anything. */
    private static Map<String, String> parseErrors(@Nullable Object reply, List<String> deliveries) {
        if (reply == null) {
            return Map.of();
        }
        if (!(reply instanceof JsonObject json)) {
            throw ProblemException.badRequest("reply to a batch must be null or a JsonObject");
        }
        Map<String, String> errors = new HashMap<>();
        for (JsonBody entry :
                JsonBody.parse(json.encode()).allowOnly(Set.of("nack")).objects("nack")) {
            SocketMessage nack = SocketMessage.of(entry.allowOnly(Set.of(SocketMessage.DELIVERY, "error")));
            if (!deliveries.contains(nack.delivery())) {
                throw entry.badField(SocketMessage.DELIVERY, "must identify an event of the answered batch");
            }
            errors.put(nack.delivery(), nack.error());
        }
        return errors;
    }

    @Override
    public void respond(JsonObject message) {
        context.owner().eventBus().send(address, message);
    }

    @Override
    public void sendError(String id, Throwable cause) {
        respond(SocketMessage.errorResponse(id, BridgeApi.toProblem(cause)));
    }

    @Override
    public SocketFormat format() {
        return SocketFormat.JSON;
    }

    @Override
    public @Nullable Channel channel() {
        return null;
    }

    @Override
    public Future<Void> awaitQuota() {
        return Future.succeededFuture();
    }

    @Override
    public int batchBytes() {
        return EventFlow.BATCH_BYTES;
    }

    @Override
    public int maxFrameLength() {
        return MAX_FRAME_LENGTH;
    }

    @Override
    public boolean isFull() {
        return false;
    }
}
