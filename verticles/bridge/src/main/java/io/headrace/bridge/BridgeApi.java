/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge;

import io.headrace.bridge.flow.ConnectionOwner;
import io.headrace.bridge.flow.EventFlow;
import io.headrace.bridge.flow.LargeEventFetcher;
import io.headrace.bridge.flow.MemoryLimiter;
import io.headrace.bridge.flow.PeerLimits;
import io.headrace.bridge.flow.RxFutureAdapter;
import io.headrace.bridge.flow.UnsentBytesLimiter;
import io.headrace.bridge.member.LocalWorkerRouter;
import io.headrace.bridge.member.PeerMembershipManager;
import io.headrace.bridge.member.PeerMembershipManager.Reader;
import io.headrace.bridge.member.WorkerPoolManager;
import io.headrace.bridge.member.WorkerRouter;
import io.headrace.bridge.protocol.PeerMessage;
import io.headrace.bridge.publish.GatewayPublisher;
import io.headrace.bridge.publish.ProducerRegistry;
import io.headrace.client.Checkpoint;
import io.headrace.client.ConsumerOptions;
import io.headrace.client.HeadraceClient;
import io.headrace.client.StreamCreator;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.WriteResult;
import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.codecs.name.Names;
import io.headrace.formats.EventJson;
import io.headrace.formats.HttpErrorMapper;
import io.headrace.formats.JsonBody;
import io.headrace.formats.ProblemException;
import io.headrace.formats.ReservedHeaders;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the requests of a {@link BridgeVerticle}. The event bus has no backpressure, so requests that exceed the memory
 * budget are rejected. Confined to the bridge's event loop.
 */
final class BridgeApi {
    private static final Logger LOG = LoggerFactory.getLogger(BridgeApi.class);

    /** Each member buffers one batch. */
    private static final int MAX_MEMBERS = 128;

    /** The memory of an embedded bridge's pools. */
    private static final long POOL_BYTES = 256 << 20;

    /** Only an unsecured node runs a bridge, so its members share the pools of all other workers. */
    private static final BudgetOwner NODE_OWNER = new BudgetOwner(BudgetOwner.ANONYMOUS, "event bus");

    private static final int MAX_ADDRESS_LENGTH = 255;

    /** Shorter than the default reply timeout of Vert.x, so that the sender learns the reason. */
    private static final int CHECKPOINT_TIMEOUT_SECONDS = 25;

    private static final Set<String> APPEND_FIELDS = Set.of("stream", "events", "producer", "sequence");
    private static final Set<String> JOIN_FIELDS = Set.of(
            "address",
            "group",
            "reader",
            "streams",
            "from",
            "sessionTimeout",
            "ackTimeout",
            "keyOrder",
            "batchSize",
            "maxAttempts",
            "onFailure",
            "deadLetterStream");

    private final HeadraceClient client;
    private final Context context;
    private final ByteBudget budget;
    private final GatewayPublisher publisher;
    private final StreamCreator creator;
    private final ProducerRegistry producers;
    private final PeerMembershipManager memberships;
    private final BridgeNotifier notifier;
    private final BridgeWatchManager tableWatches;
    private final Set<BridgeMember> members = new HashSet<>();
    private final BudgetOwner owner;

    /** Null if the node runs the pools. */
    private final @Nullable WorkerPoolManager pools;

    private boolean isClosed;

    /** @param nodeRouter reaches the pools of a cluster, or null if the bridge runs its own */
    BridgeApi(HeadraceClient client, Context context, @Nullable WorkerRouter nodeRouter) {
        this.client = client;
        this.context = context;
        this.budget = new ByteBudget(PeerLimits.BYTES_IN_FLIGHT);
        this.publisher =
                new GatewayPublisher(client, context, PeerLimits.BYTES_IN_FLIGHT, GatewayPublisher.cacheBytes(1));
        this.creator = client.administration()::createStreamOnAppend;
        this.producers = new ProducerRegistry(client, context, PeerLimits.BYTES_IN_FLIGHT);
        UnsentBytesLimiter unsent = new UnsentBytesLimiter(new ByteBudget(PeerLimits.BYTES_IN_FLIGHT));
        WorkerRouter router = nodeRouter;
        if (router == null) {
            LocalWorkerRouter local = new LocalWorkerRouter("bridge-" + UUID.randomUUID(), 1);
            this.pools = new WorkerPoolManager(
                    client, context, new MemoryLimiter("group members", new ByteBudget(POOL_BYTES)), local);
            local.add(pools);
            router = local;
        } else {
            this.pools = null;
        }
        // Embedded bridges do not know each other, so one must not take the pool of another for its predecessor.
        this.owner = nodeRouter == null ? BudgetOwner.ofAccount(router.self()) : NODE_OWNER;
        this.memberships = new PeerMembershipManager(
                client, context, new LargeEventFetcher(client, context, unsent), MemoryLimiter.unlimited(), router);
        this.notifier = new BridgeNotifier(client, context);
        this.tableWatches = new BridgeWatchManager(client, context, unsent);
    }

    /** Registers the consumers and timers, which Vert.x removes when the verticle is undeployed. */
    Future<?> listen() {
        context.owner().setPeriodic(PeerLimits.TICK_MILLIS, timer -> producers.tick());
        context.owner().setPeriodic(BridgeNotifier.TICK_MILLIS, timer -> notifier.tick());
        context.owner().setPeriodic(BridgeWatchManager.HEARTBEAT_MILLIS, timer -> tableWatches.sendHeartbeats());
        return Future.all(
                register("headrace.append", this::append),
                register("headrace.producer", this::lastSequence),
                register("headrace.join", this::join),
                register("headrace.checkpoint", this::checkpoint),
                register("headrace.table.watch", this::watchTable),
                register("headrace.watch", notifier::watch));
    }

    Future<Void> close() {
        isClosed = true;
        return Future.join(
                        memberships.drain().andThen(drained -> release()),
                        pools == null ? Future.succeededFuture() : pools.stop())
                .mapEmpty();
    }

    private void release() {
        List.copyOf(members).forEach(member -> member.remove(stoppedError()));
        notifier.close();
        tableWatches.close();
        producers.close();
    }

    private static ProblemException stoppedError() {
        return new ProblemException(503, "the bridge has stopped; join again");
    }

    private Future<Void> register(String address, Function<JsonBody, Future<JsonObject>> handler) {
        return context.owner()
                .eventBus()
                .consumer(
                        address,
                        message -> Future.succeededFuture(message)
                                .compose(request -> handle(request, handler))
                                .onComplete(message::reply, cause -> {
                                    ProblemException problem = toProblem(cause);
                                    message.fail(problem.status(), problem.getMessage());
                                }))
                .completion();
    }

    private Future<JsonObject> handle(Message<Object> message, Function<JsonBody, Future<JsonObject>> handler) {
        // Decoding is lazy, so an overloaded bridge rejects requests faster than they can arrive.
        if (budget.available() < PeerLimits.MESSAGE_BYTES) {
            throw overloadedError();
        }
        if (!(message.body() instanceof JsonObject json)) {
            throw ProblemException.badRequest("message body must be a JsonObject");
        }
        // Encoding also gives local messages the same value types as remote ones.
        Buffer encoded = json.toBuffer();
        if (encoded.length() > PeerLimits.MESSAGE_BYTES) {
            throw new ProblemException(
                    413, "message must be at most " + PeerLimits.MESSAGE_BYTES + " bytes, got " + encoded.length());
        }
        long events = json.getValue("events") instanceof JsonArray array ? array.size() : 0;
        long bytes = Math.max(PeerLimits.CALL_BYTES, encoded.length() + events * GatewayPublisher.EVENT_OVERHEAD);
        if (!budget.tryReserve(bytes)) {
            throw overloadedError();
        }
        return Future.succeededFuture(encoded.toString())
                .map(JsonBody::parse)
                .compose(handler)
                .andThen(done -> budget.release(bytes));
    }

    private ProblemException overloadedError() {
        return new ProblemException(
                429,
                "the bridge has reached its limit of " + budget.limit() + " bytes in flight; wait for earlier replies");
    }

    /** Converts a failure for the application, and logs it if it is unexpected. */
    static ProblemException toProblem(Throwable cause) {
        if (HttpErrorMapper.map(cause) instanceof ProblemException problem) {
            return problem;
        }
        LOG.error("Unexpected error in the event bus bridge", cause);
        return new ProblemException(500, "internal error");
    }

    private Future<JsonObject> append(JsonBody body) {
        PeerMessage request = PeerMessage.of(body.allowOnly(APPEND_FIELDS));
        StreamName stream = request.stream();
        List<StreamRecord<byte[]>> events =
                body.objects("events").stream().map(EventJson::parseEnvelope).toList();
        if (events.isEmpty()) {
            throw body.badField("events", "must contain at least one event");
        }
        // Senders have no identity, and a rejection by the segment store would fail the writer that they share.
        if (events.stream().anyMatch(ReservedHeaders::anyIn)) {
            throw new ProblemException(403, "event bus senders have no account, and " + ReservedHeaders.RULE);
        }
        if (request.hasProducer()) {
            return appendNumbered(new ProducerRegistry.Name(stream, request.producer()), request.sequence(), events);
        }
        return publisher
                .publishBatch(stream, creator, events)
                .map(results -> published(results.stream()
                        .map(result -> EventJson.putPointer(new JsonObject(), result))
                        .toList()));
    }

    private Future<JsonObject> appendNumbered(
            ProducerRegistry.Name producer, long first, List<StreamRecord<byte[]>> events) {
        return producers
                .publishRequest(producer, ConnectionOwner.NODE, creator, first, events)
                .map(written -> {
                    List<JsonObject> results = new ArrayList<>();
                    for (WriteResult event : written) {
                        JsonObject result = JsonObject.of("sequence", first + results.size());
                        results.add(event.isDuplicate() ? result.put("duplicate", true) : result);
                    }
                    return published(results);
                });
    }

    private Future<JsonObject> lastSequence(JsonBody body) {
        PeerMessage request = PeerMessage.of(body.allowOnly(Set.of("stream", "producer")));
        return producers
                .lastSequenceForRequest(
                        new ProducerRegistry.Name(request.stream(), request.producer()), ConnectionOwner.NODE, creator)
                .map(last -> JsonObject.of("op", "producer", "last", last));
    }

    private static JsonObject published(List<JsonObject> results) {
        return JsonObject.of("op", "published", "events", new JsonArray(new ArrayList<>(results)));
    }

    private static String address(JsonBody body) {
        String address = body.text("address");
        if (address.isEmpty() || address.length() > MAX_ADDRESS_LENGTH || address.startsWith("headrace.")) {
            throw body.badField(
                    "address",
                    "must have 1 to " + MAX_ADDRESS_LENGTH + " characters and must not start with \"headrace.\"");
        }
        return address;
    }

    private Future<JsonObject> watchTable(JsonBody body) {
        PeerMessage request = PeerMessage.of(body.allowOnly(BridgeWatchManager.FIELDS));
        return tableWatches.watch(address(body), request.watchRequest());
    }

    private Future<JsonObject> join(JsonBody body) {
        PeerMessage request = PeerMessage.of(body.allowOnly(JOIN_FIELDS));
        String address = address(body);
        ConsumerOptions consumerOptions = request.consumerOptions();
        long batchSize = body.has("batchSize")
                ? body.number("batchSize", 1, EventFlow.MAX_BATCH_EVENTS)
                : EventFlow.MAX_BATCH_EVENTS;
        Reader reader =
                new Reader(request.group(), Objects.requireNonNullElse(request.reader(), "bus-" + UUID.randomUUID()));
        return memberships
                .prepare(reader, request.streams(), request.startsAtTail())
                .map(prepared -> {
                    if (isClosed) {
                        throw stoppedError();
                    }
                    if (members.size() >= MAX_MEMBERS) {
                        throw new ProblemException(
                                429, "the bridge has reached its limit of " + MAX_MEMBERS + " members");
                    }
                    BridgeMember member = new BridgeMember(context, address, reader.name(), consumerOptions, owner);
                    member.attach(memberships.join(
                            reader,
                            consumerOptions,
                            reader.name(),
                            member,
                            stream -> {},
                            batchSize,
                            () -> members.remove(member)));
                    members.add(member);
                    return JsonObject.of("op", "joined", "reader", reader.name());
                });
    }

    private Future<JsonObject> checkpoint(JsonBody body) {
        StreamName group =
                PeerMessage.of(body.allowOnly(Set.of("group", "name"))).group();
        String name = body.textOr("name", UUID.randomUUID().toString());
        if (!Names.isUserName(name)) {
            throw body.badField("name", "is invalid: " + Names.describeRule(Names.MAX_USER_NAME));
        }
        Single<Checkpoint> timedOut = Single.error(() -> new ProblemException(
                504,
                "not all readers of " + group + " passed checkpoint " + name + " within " + CHECKPOINT_TIMEOUT_SECONDS
                        + " seconds; check the group with headrace reader-group describe"));
        return RxFutureAdapter.toFuture(
                context,
                client.readerGroups(group.scope())
                        .group(group.name())
                        .checkpoint(name)
                        .timeout(CHECKPOINT_TIMEOUT_SECONDS, TimeUnit.SECONDS, timedOut)
                        .map(done -> JsonObject.of(
                                "op", "checkpoint", "name", name, "cuts", StateNotification.cutsToJson(done.cuts()))));
    }
}
