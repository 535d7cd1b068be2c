/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.http;

import io.headrace.bridge.flow.LargeEventFetcher;
import io.headrace.bridge.member.PoolKey;
import io.headrace.bridge.member.WorkerCommand;
import io.headrace.bridge.member.WorkerEvent;
import io.headrace.bridge.member.WorkerPoolManager;
import io.headrace.bridge.member.WorkerReply;
import io.headrace.bridge.member.WorkerRouter;
import io.headrace.bridge.protocol.PeerMessage;
import io.headrace.bridge.protocol.Rejection;
import io.headrace.client.ConsumerOptions;
import io.headrace.client.Event;
import io.headrace.client.FailurePolicy;
import io.headrace.client.StreamName;
import io.headrace.formats.EventJson;
import io.headrace.formats.HttpErrorMapper;
import io.headrace.formats.JsonBody;
import io.headrace.formats.LargeValueEncoder;
import io.headrace.formats.ProblemException;
import io.headrace.security.Action;
import io.headrace.security.Operation;
import io.headrace.verticles.gateway.ApiRouter;
import io.headrace.verticles.gateway.HttpAuthHandler;
import io.headrace.verticles.gateway.HttpResponses;
import io.headrace.verticles.gateway.RequestAdmission;
import io.headrace.verticles.vertx.Channels;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * HTTP routes with which workers fetch the events of a reader group and answer them. They keep no state between requests, which
 * they authorize and pass to the workers' pool. Confined to the gateway's event loop.
 */
public final class WorkerRoutes {
    private static final String DELIVERIES = "deliveries";
    private static final String ACK_TIMEOUT = "ackTimeout";
    private static final Set<String> FETCH_FIELDS =
            Set.of("max", "wait", ACK_TIMEOUT, "keyOrder", "maxAttempts", "onFailure", "deadLetterStream");
    private static final Set<String> ANSWER_FIELDS = Set.of(PeerMessage.DELIVERY, DELIVERIES);
    private static final Set<String> NACK_FIELDS =
            Set.of(PeerMessage.DELIVERY, DELIVERIES, "error", "permanent", "delayMillis");
    private static final int MAX_EVENTS = 1_000;
    private static final int MAX_BYTES = 1 << 20;
    private static final Duration MAX_ACK_TIMEOUT = Duration.ofHours(12);
    private static final int DEFAULT_WAIT_SECONDS = 20;

    /** Shorter than the response deadline, and than the timeout of typical proxies. */
    private static final int MAX_WAIT_SECONDS = 50;

    /** A fetch is repeated at this interval, so that it follows changes of the nodes and permissions, and ends with its connection. */
    private static final long ROUND_MILLIS = 2_000;

    private final Context loop;
    private final WorkerRouter pools;
    private final LargeEventFetcher largeEvents;
    private final HttpAuthHandler auth;
    private final RequestBodyReader bodyReader;

    public WorkerRoutes(
            Context loop,
            WorkerRouter pools,
            HttpAuthHandler auth,
            RequestBodyReader bodyReader,
            LargeEventFetcher largeEvents) {
        this.loop = loop;
        this.pools = pools;
        this.largeEvents = largeEvents;
        this.auth = auth;
        this.bodyReader = bodyReader;
    }

    public void mount(ApiRouter router) {
        // A fetch must not hold the capacity for its body while it waits.
        router.post(GroupRoutes.GROUP + "/fetch", Operation.JOIN_GROUP)
                .handler(context -> EventRoutes.handle(
                        context,
                        request -> bodyReader
                                .read(
                                        request,
                                        body -> Future.succeededFuture(new FetchRequest(request, body.toString())))
                                .onComplete(
                                        fetch -> fetch.send(Set.of()),
                                        cause -> request.fail(HttpErrorMapper.map(cause)))));
        for (WorkerCommand.Kind kind : WorkerCommand.Kind.values()) {
            router.post(GroupRoutes.GROUP + "/" + kind.name().toLowerCase(Locale.ROOT), Operation.JOIN_GROUP)
                    .handler(context -> EventRoutes.handle(
                            context,
                            request -> bodyReader
                                    .read(request, body -> answer(request, kind, body.toString()))
                                    .onComplete(
                                            stale -> respond(request, stale),
                                            cause -> request.fail(HttpErrorMapper.map(cause)))));
        }
    }

    private static String groupOf(RoutingContext context) {
        return new StreamName(context.pathParam("scope"), context.pathParam("group")).toString();
    }

    private static Action on(Operation operation, StreamName stream) {
        return operation.on(stream.scope(), stream.name());
    }

    /** Returns the stale deliveries. */
    private Future<List<String>> answer(RoutingContext context, WorkerCommand.Kind kind, String json) {
        JsonBody body = JsonBody.parse(json).allowOnly(kind == WorkerCommand.Kind.NACK ? NACK_FIELDS : ANSWER_FIELDS);
        if (body.has(DELIVERIES) && body.has(PeerMessage.DELIVERY)) {
            throw body.badField(DELIVERIES, "cannot be combined with delivery");
        }
        Set<String> deliveries =
                body.has(DELIVERIES) ? body.texts(DELIVERIES) : Set.of(body.text(PeerMessage.DELIVERY));
        if (deliveries.size() > MAX_EVENTS) {
            throw body.badField(DELIVERIES, "must have at most " + MAX_EVENTS + " elements, got " + deliveries.size());
        }
        Rejection reason =
                kind == WorkerCommand.Kind.NACK ? PeerMessage.of(body).rejection() : null;
        // A worker that has lost a permission may still finish its events, but neither keep them nor cause dead
        // letters.
        boolean isAuthorized =
                !auth.isEnabled() || kind == WorkerCommand.Kind.ACK || kind == WorkerCommand.Kind.RELEASE;
        List<Future<List<String>>> results = new ArrayList<>();
        WorkerRouter.Nodes nodes = pools.nodes();
        // This node reports the deliveries of a departed node as stale.
        deliveries.stream()
                .collect(
                        Collectors.groupingBy(delivery -> nodes.nodeOf(delivery).orElse(pools.self())))
                .forEach((node, ofNode) -> results.add(send(
                        context,
                        node,
                        new WorkerCommand.Answer(
                                groupOf(context), accountOf(context), kind, ofNode, reason, isAuthorized))));
        return Future.all(results)
                .map(all -> results.stream()
                        .flatMap(stale -> stale.result().stream())
                        .toList());
    }

    private Future<List<String>> send(RoutingContext context, String node, WorkerCommand.Answer answer) {
        return pools.request(node, answer, loop).compose(reply -> {
            if (requireSuccess(reply) instanceof WorkerReply.Permissions needed) {
                needed.read()
                        .forEach(stream ->
                                HttpAuthHandler.require(context, on(Operation.READ_STREAM, StreamName.of(stream))));
                needed.written()
                        .forEach(stream ->
                                HttpAuthHandler.require(context, on(Operation.WRITE_STREAM, StreamName.of(stream))));
                return send(context, node, answer.authorized());
            }
            return Future.succeededFuture(((WorkerReply.Answered) reply).stale());
        });
    }

    private static String accountOf(RoutingContext context) {
        return HttpAuthHandler.ownerOf(context).account();
    }

    private static WorkerReply requireSuccess(WorkerReply reply) {
        if (reply instanceof WorkerReply.Failure failure) {
            throw failure.toProblem("fetch");
        }
        if (reply instanceof WorkerReply.Unavailable outage) {
            throw new ProblemException(503, outage.detail() + "; send the request again");
        }
        return reply;
    }

    private static void respond(RoutingContext context, List<String> stale) {
        if (stale.isEmpty()) {
            var unused = HttpResponses.json(context.request(), 200, "{}");
        } else {
            HttpResponses.problem(
                    context.request(),
                    409,
                    "the deliveries in \"stale\" are unknown, were answered before, or have expired; their events are delivered again"
                            + " unless they were acknowledged. Answer within ackTimeout, or extend it",
                    JsonObject.of("stale", new JsonArray(stale)));
        }
    }

    private final class FetchRequest {
        private final RoutingContext context;
        private final PoolKey pool;
        private final Duration ackTimeout;
        private final int max;
        private final long endNanos;

        FetchRequest(RoutingContext context, String json) {
            JsonBody body = JsonBody.parse(json).allowOnly(FETCH_FIELDS);
            this.context = context;
            this.max = body.has("max") ? (int) body.number("max", 1, MAX_EVENTS) : 1;
            long seconds = body.has("wait") ? body.number("wait", 1, MAX_WAIT_SECONDS) : DEFAULT_WAIT_SECONDS;
            this.endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
            if (body.has(ACK_TIMEOUT)) {
                var unused = body.number(ACK_TIMEOUT, 1, MAX_ACK_TIMEOUT.toSeconds());
            }
            ConsumerOptions options = PeerMessage.of(body).consumerOptions();
            if (options.onFailure() instanceof FailurePolicy.SendToDeadLetters policy) {
                // The pool writes dead letters with the node's credentials.
                HttpAuthHandler.require(context, on(Operation.WRITE_STREAM, policy.stream()));
            }
            this.pool = PoolKey.of(StreamName.of(groupOf(context)), HttpAuthHandler.ownerOf(context), options);
            this.ackTimeout = options.ackTimeout();
        }

        /** @param streams the streams for which the pool needs the worker's permission */
        void send(Set<String> streams) {
            Map<Boolean, Set<String>> byPermission = streams.stream()
                    .collect(Collectors.partitioningBy(
                            stream -> auth.isAllowed(HttpAuthHandler.principalOf(context), read(stream)),
                            Collectors.toSet()));
            long remainingMillis = TimeUnit.NANOSECONDS.toMillis(endNanos - System.nanoTime());
            WorkerCommand.Fetch fetch = new WorkerCommand.Fetch(
                    pool,
                    HttpAuthHandler.ownerOf(context),
                    null,
                    new WorkerCommand.Limits(
                            max,
                            MAX_BYTES,
                            Math.max(1, Math.min(ROUND_MILLIS, remainingMillis)),
                            ackTimeout.toMillis()),
                    byPermission.getOrDefault(true, Set.of()),
                    byPermission.getOrDefault(false, Set.of()));
            String node = pools.nodes().nodeOf(pool);
            pools.request(node, fetch, loop)
                    .compose(reply -> {
                        if (reply instanceof WorkerReply.Failure failure && failure.status() == 403) {
                            // Audits the denial.
                            fetch.denied().forEach(stream -> HttpAuthHandler.require(context, read(stream)));
                        }
                        return onFetched(node, (WorkerReply.Fetched) requireSuccess(reply));
                    })
                    .onFailure(cause -> {
                        if (!RequestAdmission.isAbandoned(context)) {
                            context.fail(HttpErrorMapper.map(cause));
                        }
                    });
        }

        private static Action read(String stream) {
            return on(Operation.READ_STREAM, StreamName.of(stream));
        }

        private Future<Void> onFetched(String node, WorkerReply.Fetched fetched) {
            List<WorkerEvent> events = fetched.events();
            if (RequestAdmission.isAbandoned(context)) {
                var unused = answer(node, WorkerCommand.Kind.RELEASE, deliveriesOf(events));
            } else if (events.isEmpty() && !fetched.hasEnded() && System.nanoTime() - endNanos < 0) {
                send(fetched.streams());
            } else if (events.size() == 1 && !WorkerEvent.isLoaded(events.get(0).event())) {
                return load(node, events.get(0), fetched.streams());
            } else {
                var unused = respond(node, events, fetched.hasEnded());
            }
            return Future.succeededFuture();
        }

        private Future<Void> load(String node, WorkerEvent large, Set<String> streams) {
            List<String> delivery = List.of(large.delivery());
            AtomicBoolean isSent = new AtomicBoolean();
            return large.load(
                            largeEvents,
                            Channels.of(context.request().connection()),
                            pool.group(),
                            () -> !RequestAdmission.isAbandoned(context),
                            // The lease may have expired during the wait for memory.
                            loaded -> answer(node, WorkerCommand.Kind.EXTEND, delivery)
                                    .compose(isValid -> isValid && isSent.compareAndSet(false, true)
                                            ? respond(node, List.of(loaded), false)
                                            : Future.succeededFuture()),
                            () -> {
                                var unused = answer(node, WorkerCommand.Kind.ACK, delivery);
                            })
                    .transform(result -> {
                        if (!isSent.get()) {
                            var unused = answer(node, WorkerCommand.Kind.RELEASE, delivery);
                            return result.succeeded()
                                    ? onFetched(node, new WorkerReply.Fetched(List.of(), List.of(), streams, false))
                                    : Future.failedFuture(WorkerPoolManager.toFailure(result.cause())
                                            .toProblem("fetch"));
                        }
                        return Future.succeededFuture();
                    });
        }

        /** Releases events that do not reach the worker, which would otherwise wait for their timeout. */
        private Future<Void> respond(String node, List<WorkerEvent> events, boolean hasEnded) {
            List<String> deliveries = deliveriesOf(events);
            return HttpResponses.json(context.request(), encode(events, hasEnded))
                    .onFailure(unsent -> answer(node, WorkerCommand.Kind.RELEASE, deliveries));
        }

        /** Returns whether the pool has accepted all answers. */
        private Future<Boolean> answer(String node, WorkerCommand.Kind kind, List<String> deliveries) {
            return pools.request(
                            node,
                            new WorkerCommand.Answer(pool.group(), pool.account(), kind, deliveries, null, true),
                            loop)
                    .map(reply -> reply instanceof WorkerReply.Answered answered
                            && answered.stale().isEmpty());
        }
    }

    private static List<String> deliveriesOf(List<WorkerEvent> events) {
        return events.stream().map(WorkerEvent::delivery).toList();
    }

    private static byte[] encode(WorkerEvent leased) {
        Function<Event<byte[]>, JsonObject> converter =
                event -> leased.putFields(new JsonObject()).mergeIn(EventJson.compact(event));
        Event<byte[]> event = leased.event();
        return LargeValueEncoder.accepts(event)
                ? LargeValueEncoder.insert(
                        LargeValueEncoder.withPlaceholder(event, converter).encode(), event.value())
                : converter.apply(event).encode().getBytes(StandardCharsets.UTF_8);
    }

    private static byte[] encode(List<WorkerEvent> events, boolean hasEnded) {
        List<ByteBuf> parts = new ArrayList<>(List.of(ascii("{\"events\":[")));
        for (WorkerEvent event : events) {
            if (parts.size() > 1) {
                parts.add(ascii(","));
            }
            parts.add(Unpooled.wrappedBuffer(encode(event)));
        }
        parts.add(ascii(hasEnded ? "],\"ended\":true}\n" : "]}\n"));
        ByteBuf json = Unpooled.wrappedBuffer(
                        new byte[parts.stream().mapToInt(ByteBuf::readableBytes).sum()])
                .clear();
        parts.forEach(json::writeBytes);
        return json.array();
    }

    private static ByteBuf ascii(String text) {
        return Unpooled.wrappedBuffer(text.getBytes(StandardCharsets.US_ASCII));
    }
}
