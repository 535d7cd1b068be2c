/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge;

import io.headrace.bridge.flow.EventFlow;
import io.headrace.bridge.member.MemberPeer;
import io.headrace.bridge.member.PeerMembership;
import io.headrace.bridge.protocol.PeerMessage;
import io.headrace.bridge.protocol.Rejection;
import io.headrace.client.ConsumerOptions;
import io.headrace.client.Event;
import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.formats.EventJson;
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
import java.util.Collections;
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
 * acknowledges it. Empty batches serve as heartbeats in both directions, also while a batch is being processed. The
 * membership has permits for one batch, which bounds the queued events. Confined to the bridge's event loop.
 */
final class BridgeMember implements MemberPeer {
    private static final Logger LOG = LoggerFactory.getLogger(BridgeMember.class);

    /** The longest string that Vert.x decodes from JSON by default. */
    private static final int MAX_EVENT_LENGTH = 20_000_000;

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
    private final ConsumerOptions options;
    private final BudgetOwner owner;

    /** Null before the member has joined and after it has left. */
    private @Nullable PeerMembership membership;

    private Runnable onSilent = () -> {};
    private Batch next = new Batch();
    private boolean isAwaitingReply;
    private boolean isAwaitingHeartbeat;

    BridgeMember(Context context, String address, String reader, ConsumerOptions options, BudgetOwner owner) {
        this.owner = owner;
        this.context = context;
        this.address = address;
        this.reader = reader;
        this.options = options;
    }

    void attach(PeerMembership joined) {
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
        long timer = context.owner().setPeriodic(timeout.toMillis() / HEARTBEATS_PER_TIMEOUT, id -> sendHeartbeat());
        return () -> {
            context.owner().cancelTimer(timer);
            membership = null;
            next.released.tryComplete();
        };
    }

    @Override
    public Outgoing encode(JsonObject message, Event<byte[]> event) {
        message.mergeIn(EventJson.compact(event));
        return new Outgoing(EventJson.lengthOf(message), () -> enqueue(message));
    }

    private Future<Void> enqueue(JsonObject event) {
        if (next.events.isEmpty()) {
            // Lets the events that are already queued on the event loop join this batch.
            context.runOnContext(v -> sendBatch());
        }
        next.events.add(event);
        return next.released.future();
    }

    @Override
    public void recall(String id, String deliveryId) {
        PeerMembership member = membership;
        if (member != null && next.events.removeIf(event -> deliveryId.equals(event.getString(PeerMessage.DELIVERY)))) {
            member.release(deliveryId);
            member.permit(1);
            if (next.events.isEmpty()) {
                takeNext().released.complete();
            }
        }
    }

    private Batch takeNext() {
        Batch batch = next;
        next = new Batch();
        return batch;
    }

    private Future<Message<Object>> request(List<JsonObject> events, Duration timeout) {
        JsonObject message = PeerMessage.response("events", reader).put("events", new JsonArray(events));
        return context.owner()
                .eventBus()
                .request(address, message, new DeliveryOptions().setSendTimeout(timeout.toMillis()));
    }

    private void sendHeartbeat() {
        if (isAwaitingHeartbeat) {
            return;
        }
        isAwaitingHeartbeat = true;
        // A worker cannot reply while it processes a batch.
        boolean mayTimeOut = isAwaitingReply;
        request(List.of(), options.sessionTimeout()).onComplete(reply -> {
            if (reply.succeeded()
                    || hasFailed(reply, ReplyFailure.RECIPIENT_FAILURE)
                    || (mayTimeOut && hasFailed(reply, ReplyFailure.TIMEOUT))) {
                isAwaitingHeartbeat = false;
                sendBatch();
            } else if (isAwaitingReply) {
                // A consumer that has unregistered may still finish its batch.
                context.owner().setTimer(options.sessionTimeout().toMillis(), id -> onUnreachable(reply.cause()));
            } else {
                onUnreachable(reply.cause());
            }
        });
    }

    private static boolean hasFailed(AsyncResult<?> reply, ReplyFailure type) {
        return reply.cause() instanceof ReplyException failure && failure.failureType() == type;
    }

    private void sendBatch() {
        PeerMembership member = membership;
        if (isAwaitingReply || isAwaitingHeartbeat || member == null || next.events.isEmpty()) {
            return;
        }
        Batch batch = takeNext();
        isAwaitingReply = true;
        batch.events.forEach(event -> member.extendTimeout(event.getString(PeerMessage.DELIVERY)));
        request(batch.events, options.ackTimeout()).onComplete(reply -> {
            isAwaitingReply = false;
            try {
                onReply(batch, reply);
            } catch (ProblemException e) {
                remove(e);
            }
            member.permit(batch.events.size());
            batch.released.complete();
            sendBatch();
        });
    }

    private void onReply(Batch batch, AsyncResult<Message<Object>> reply) {
        PeerMembership member = membership;
        if (member == null) {
            return;
        }
        List<String> deliveries = batch.events.stream()
                .map(event -> event.getString(PeerMessage.DELIVERY))
                .toList();
        if (reply.succeeded()) {
            Map<String, Rejection> errors = parseErrors(reply.result().body(), deliveries);
            deliveries.stream()
                    .filter(delivery -> !errors.containsKey(delivery))
                    .forEach(member::ack);
            errors.forEach(member::nack);
        } else if (hasFailed(reply, ReplyFailure.RECIPIENT_FAILURE)) {
            Rejection error =
                    Rejection.of(Objects.requireNonNullElse(reply.cause().getMessage(), "rejected by the reader"));
            deliveries.forEach(delivery -> member.nack(delivery, error));
        } else if (hasFailed(reply, ReplyFailure.TIMEOUT)) {
            remove(new ProblemException(
                    408,
                    "reader was removed from its group because it did not acknowledge a batch within "
                            + options.ackTimeout().toSeconds()
                            + " seconds; join again, with a lower batchSize or a higher ackTimeout"));
        } else {
            onUnreachable(reply.cause());
        }
    }

    private void onUnreachable(Throwable cause) {
        if (membership != null) {
            // The application may never receive the error.
            LOG.info("Removing event bus reader {} from its group: {}", reader, cause.getMessage());
            onSilent.run();
        }
    }

    /** Returns the errors by delivery ID. A reply that is not understood must not acknowledge anything. */
    private static Map<String, Rejection> parseErrors(@Nullable Object reply, List<String> deliveries) {
        if (reply == null) {
            return Map.of();
        }
        if (!(reply instanceof JsonObject json)) {
            throw ProblemException.badRequest("reply to a batch must be null or a JsonObject");
        }
        Map<String, Rejection> errors = new HashMap<>();
        for (JsonBody entry :
                JsonBody.parse(json.encode()).allowOnly(Set.of("nack")).objects("nack")) {
            PeerMessage nack =
                    PeerMessage.of(entry.allowOnly(Set.of(PeerMessage.DELIVERY, "error", "permanent", "delayMillis")));
            if (!deliveries.contains(nack.delivery())) {
                throw entry.badField(PeerMessage.DELIVERY, "must identify an event of the answered batch");
            }
            errors.put(nack.delivery(), nack.rejection());
        }
        return Collections.unmodifiableMap(errors);
    }

    @Override
    public void respond(JsonObject message) {
        context.owner().eventBus().send(address, message);
    }

    @Override
    public void sendError(String id, Throwable cause) {
        respond(PeerMessage.errorResponse(id, BridgeApi.toProblem(cause)));
    }

    /** The application would take any error for its removal. */
    @Override
    public void reportStale(String id) {}

    @Override
    public BudgetOwner owner() {
        return owner;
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
    public int maxEventLength() {
        return MAX_EVENT_LENGTH;
    }

    @Override
    public boolean isFull() {
        return false;
    }

    @Override
    public boolean disconnectsOnCrash() {
        return false;
    }
}
