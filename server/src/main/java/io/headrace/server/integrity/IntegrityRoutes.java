/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.integrity;

import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.record.NestedEventScanner.Search;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.formats.JsonBody;
import io.headrace.formats.ProblemException;
import io.headrace.security.Action;
import io.headrace.security.Operation;
import io.headrace.server.storage.StorageCompactor;
import io.headrace.verticles.gateway.ApiRouter;
import io.headrace.verticles.gateway.HttpAuthHandler;
import io.headrace.verticles.gateway.HttpResponses;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Serves {@code /v1/integrity}, which requires update permission on the root resource. The client tracks the
 * verification position, so a verification survives a failover and stops when the client exits.
 */
public final class IntegrityRoutes {
    /** Time budget per request, after which no further step is started. */
    private static final long REQUEST_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private final ChunkVerificationClient chunks;
    private final EventVerifier events;
    private final CheckpointVerificationService checkpoints;
    private final List<String> streamsPartitions;

    public IntegrityRoutes(
            ChunkVerificationClient chunks,
            EventVerifier events,
            CheckpointVerificationService checkpoints,
            List<String> streamsPartitions) {
        this.chunks = chunks;
        this.events = events;
        this.checkpoints = checkpoints;
        this.streamsPartitions = List.copyOf(streamsPartitions);
    }

    /** Registers the routes. Call after mounting the gateway routes, which read request bodies. */
    public void mount(ApiRouter router) {
        router.get("/v1/integrity", Operation.ADMINISTER)
                .handler(request -> respond(
                        request,
                        Future.succeededFuture(new JsonObject()
                                .put("verifiesEvents", events.isSupported())
                                .put("segments", new JsonArray(chunks.partitions()))
                                .put("streams", new JsonArray(streamsPartitions)))));
        router.get("/v1/integrity/:partition/damage", Operation.ADMINISTER)
                .handler(request -> respond(
                        request,
                        chunks.listDamage(request.pathParam("partition")).map(IntegrityRoutes::toJson)));
        router.post("/v1/integrity/:partition/chunks", Operation.ADMINISTER).handler(this::verifyChunks);
        router.post("/v1/integrity/:partition/checkpoints", Operation.ADMINISTER)
                .handler(this::verifyCheckpoints);
        router.post("/v1/integrity/:partition/events", Operation.ADMINISTER).handler(this::verifyEvents);
        router.post("/v1/integrity/clear", Operation.SKIP_DAMAGE).handler(this::clear);
        router.post("/v1/integrity/skip", Operation.SKIP_DAMAGE).handler(this::skip);
    }

    /** Registers the route that only a standalone server has. */
    public static void mountCompaction(ApiRouter router, StorageCompactor compactor) {
        router.post("/v1/integrity/compaction", Operation.ADMINISTER).handler(request -> {
            String run = JsonBody.parse(request.body().asString())
                    .allowOnly(Set.of("run"))
                    .text("run");
            respond(request, Future.fromCompletionStage(compactor.poll(run)));
        });
    }

    private void verifyChunks(RoutingContext request) {
        JsonBody body = JsonBody.parse(request.body().asString()).allowOnly(Set.of("segmentId", "offset"));
        verifyFrom(
                request,
                new SegmentReply.Verified(
                        body.number("segmentId", 0, Long.MAX_VALUE - 1),
                        body.number("offset", 0, Long.MAX_VALUE),
                        0,
                        0,
                        0),
                System.nanoTime());
    }

    private void verifyFrom(RoutingContext request, SegmentReply.Verified before, long startNanos) {
        onLoop(request, chunks.verify(request.pathParam("partition"), before.segmentId(), before.offset()), step -> {
            SegmentReply.Verified sum = new SegmentReply.Verified(
                    step.segmentId(),
                    step.offset(),
                    before.intactBytes() + step.intactBytes(),
                    before.uncheckedBytes() + step.uncheckedBytes(),
                    before.damagedBytes() + step.damagedBytes());
            if (sum.segmentId() != 0 && System.nanoTime() - startNanos < REQUEST_NANOS) {
                verifyFrom(request, sum, startNanos);
                return;
            }
            HttpResponses.json(
                    request.request(),
                    200,
                    new JsonObject()
                            .put("segmentId", sum.segmentId())
                            .put("offset", sum.offset())
                            .put("intactBytes", sum.intactBytes())
                            .put("uncheckedBytes", sum.uncheckedBytes())
                            .put("damagedBytes", sum.damagedBytes()));
        });
    }

    private void verifyEvents(RoutingContext request) {
        JsonBody body = JsonBody.parse(request.body().asString())
                .allowOnly(Set.of("segmentId", "offset", "streams", "strict", "transactions"));
        Search search = body.flag("strict") ? Search.EVENTS : Search.RECORDS;
        verifyEventsFrom(
                request,
                EventVerifier.Position.of(
                        body.number("segmentId", 0, Long.MAX_VALUE - 1), body.number("offset", 0, Long.MAX_VALUE - 1)),
                new EventVerifier.Selection(
                        body.texts("streams").stream().collect(Collectors.toMap(name -> name, name -> search)),
                        body.flag("transactions")),
                System.nanoTime());
    }

    private void verifyEventsFrom(
            RoutingContext request, EventVerifier.Position from, EventVerifier.Selection selection, long startNanos) {
        onLoop(request, events.step(request.pathParam("partition"), from, selection), next -> {
            if (next.segmentId() != 0 && System.nanoTime() - startNanos < REQUEST_NANOS) {
                verifyEventsFrom(request, next, selection, startNanos);
            } else {
                HttpResponses.json(
                        request.request(), 200, JsonObject.of("segmentId", next.segmentId(), "offset", next.offset()));
            }
        });
    }

    private void verifyCheckpoints(RoutingContext request) {
        String partition = request.pathParam("partition");
        if (!chunks.partitions().contains(partition) && !streamsPartitions.contains(partition)) {
            throw new ProblemException(404, "partition " + partition + " does not exist");
        }
        respond(
                request,
                checkpoints.poll(
                        partition,
                        JsonBody.parse(request.body().asString())
                                .allowOnly(Set.of("run"))
                                .text("run")));
    }

    private void skip(RoutingContext request) {
        JsonBody body = JsonBody.parse(request.body().asString()).allowOnly(Set.of("segment", "from", "to"));
        SegmentCommand.SkipDamage command = new SegmentCommand.SkipDamage(
                body.text("segment"), body.number("from", 0, Long.MAX_VALUE), body.number("to", 0, Long.MAX_VALUE));
        changeDamage(request, command);
    }

    private void clear(RoutingContext request) {
        JsonBody body = JsonBody.parse(request.body().asString()).allowOnly(Set.of("segment"));
        changeDamage(request, new SegmentCommand.ClearInvalidEvents(body.text("segment")));
    }

    private void changeDamage(RoutingContext request, SegmentCommand command) {
        Action action = SegmentName.parse(command.segment())
                .map(name -> Operation.SKIP_DAMAGE.on(name.scope(), name.stream()))
                .orElse(Operation.SKIP_DAMAGE.on("", command.segment()));
        respond(
                request,
                HttpAuthHandler.auditChange(request, action, chunks.submit(command, SegmentReply.Ok.class))
                        .map(new JsonObject()));
    }

    private static JsonObject toJson(SegmentReply.DamageList list) {
        JsonArray ranges = new JsonArray();
        list.ranges()
                .forEach(range -> ranges.add(new JsonObject()
                        .put("segment", range.segment())
                        .put("from", range.from())
                        .put("to", range.to())
                        .put("resumeOffset", range.resumeOffset())
                        .put("skipped", range.skipped())
                        .put("cause", range.cause())));
        return new JsonObject().put("chunkBytes", list.chunkBytes()).put("ranges", ranges);
    }

    private static void respond(RoutingContext request, Future<JsonObject> body) {
        onLoop(request, body, json -> HttpResponses.json(request.request(), 200, json));
    }

    /** Runs the handler on the request's context, because partitions reply on their own event loops. */
    private static <T> void onLoop(RoutingContext request, Future<T> reply, Handler<T> handler) {
        Context context = request.vertx().getOrCreateContext();
        reply.onComplete(done -> context.runOnContext(ignored -> reply.onComplete(handler, request::fail)));
    }
}
