/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.http;

import io.headrace.bridge.flow.EventFlow;
import io.headrace.bridge.flow.LargeEventFetcher;
import io.headrace.bridge.flow.RxFutureAdapter;
import io.headrace.bridge.flow.UnsentBytesLimiter;
import io.headrace.client.EventPointer;
import io.headrace.client.HeadraceClient;
import io.headrace.client.StreamName;
import io.headrace.client.admin.DeadLetterStream;
import io.headrace.client.admin.DeadLetterStream.ReplayResult;
import io.headrace.client.admin.ReplayOptions;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.codecs.name.Names;
import io.headrace.formats.HttpErrorMapper;
import io.headrace.formats.JsonBody;
import io.headrace.formats.ProblemException;
import io.headrace.security.Operation;
import io.headrace.verticles.gateway.ApiRouter;
import io.headrace.verticles.gateway.HttpAuthHandler;
import io.headrace.verticles.gateway.HttpResponses;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.Set;
import java.util.function.BiFunction;

/** HTTP routes that list and replay dead letters. Confined to the gateway's event loop. */
public final class DeadLetterRoutes {
    private static final String DEAD_LETTERS = "/v1/scopes/:scope/streams/:stream/dead-letters";
    private static final String LETTER = "letter";
    private static final int MAX_LISTED = 100;

    /** A request must finish within a minute. */
    private static final int MAX_REPLAYED = 1_000;

    /** Each replay holds a reader's buffers outside the gateway's other budgets. One owner may run half of these. */
    public static final int MAX_CONCURRENT_REPLAYS = 4;

    private final HeadraceClient client;
    private final Context loop;
    private final LargeEventFetcher largeEvents;
    private final RequestBodyReader bodyReader;
    private final UnsentBytesLimiter responses;
    private final ByteBudget replayPermits;

    public DeadLetterRoutes(
            HeadraceClient client,
            Context loop,
            LargeEventFetcher largeEvents,
            RequestBodyReader bodyReader,
            UnsentBytesLimiter responses,
            ByteBudget replayPermits) {
        this.responses = responses;
        this.replayPermits = replayPermits;
        this.client = client;
        this.loop = loop;
        this.largeEvents = largeEvents;
        this.bodyReader = bodyReader;
    }

    public void mount(ApiRouter router) {
        router.get(DEAD_LETTERS, Operation.READ_STREAM).handler(context -> EventRoutes.handle(context, this::list));
        router.post(DEAD_LETTERS + "/replay", Operation.REPLAY_DEAD_LETTERS)
                .handler(context -> EventRoutes.handle(context, this::replay));
        router.post(DEAD_LETTERS + "/discard", Operation.REPLAY_DEAD_LETTERS)
                .handler(context -> EventRoutes.handle(context, this::discard));
    }

    private void list(RoutingContext context) {
        DeadLetterStream letters = client.deadLetters(EventRoutes.stream(context));
        String after = context.queryParams().get("after");
        new EventPage(context, MAX_LISTED)
                .start(
                        null,
                        after == null
                                ? letters.pending(EventFlow.DEFAULT_READER_OPTIONS)
                                : letters.pendingAfter(EventPointer.parse(after), EventFlow.DEFAULT_READER_OPTIONS),
                        responses,
                        largeEvents);
    }

    private void replay(RoutingContext context) {
        handleChange(context, (letters, body) -> {
            ReplayOptions options = options(context, body);
            Single<ReplayResult> replayed = body.has(LETTER)
                    ? letters.replay(EventPointer.parse(body.text(LETTER)), options)
                    : letters.replay(options);
            return replayed.map(result -> new JsonObject()
                    .put("replayed", result.replayed())
                    .put("skipped", result.skipped())
                    .put("isComplete", result.isComplete()));
        });
    }

    private void discard(RoutingContext context) {
        handleChange(context, (letters, body) -> {
            String letter = body.allowOnly(Set.of(LETTER)).text(LETTER);
            return letters.discard(EventPointer.parse(letter)).toSingleDefault(JsonObject.of("discarded", letter));
        });
    }

    private void handleChange(
            RoutingContext context, BiFunction<DeadLetterStream, JsonBody, Single<JsonObject>> change) {
        DeadLetterStream letters = client.deadLetters(EventRoutes.stream(context));
        bodyReader
                .read(context, body -> Future.succeededFuture(change.apply(letters, JsonBody.parse(body.toString()))))
                .compose(operation -> run(context, operation))
                .onSuccess(json -> HttpResponses.json(context.request(), 200, json))
                .onFailure(cause -> context.fail(HttpErrorMapper.map(cause)));
    }

    private ReplayOptions options(RoutingContext context, JsonBody body) {
        body.allowOnly(Set.of("to", "limit", "skipInvalid", LETTER));
        ReplayOptions options = ReplayOptions.defaults()
                .withLimit(body.has("limit") ? body.number("limit", 1, MAX_REPLAYED) : MAX_REPLAYED)
                .withSkipInvalid(body.flag("skipInvalid"))
                .withAuthorizer(target -> Completable.create(done -> loop.runOnContext(nothing -> {
                    try {
                        if (body.has("to")) {
                            requireWriteAccess(context, target);
                        } else {
                            requireGroupAccess(context, target);
                        }
                        done.onComplete();
                    } catch (ProblemException e) {
                        done.tryOnError(e);
                    }
                })));
        if (!body.has("to")) {
            return options;
        }
        StreamName target = StreamName.of(body.text("to"));
        requireWriteAccess(context, target);
        return options.withTarget(target);
    }

    private static void requireWriteAccess(RoutingContext context, StreamName stream) {
        HttpAuthHandler.require(context, Operation.WRITE_STREAM.on(stream.scope(), stream.name()));
    }

    /** The gateway writes with its own credentials, and any writer of the dead-letter stream can name any group. */
    private static void requireGroupAccess(RoutingContext context, StreamName stateStream) {
        String group = stateStream.name().substring(Names.readerGroupStream("").length());
        HttpAuthHandler.require(context, Operation.UPDATE_GROUP.on(stateStream.scope(), group));
    }

    private Future<JsonObject> run(RoutingContext context, Single<JsonObject> operation) {
        ByteBudget share = replayPermits.shareOf(HttpAuthHandler.ownerOf(context));
        if (!share.tryReserve(1)) {
            throw new ProblemException(
                    429,
                    HttpAuthHandler.ownerOf(context) + " has used its share of the node's " + MAX_CONCURRENT_REPLAYS
                            + " concurrent replays; retry when one has ended");
        }
        Future<JsonObject> done = RxFutureAdapter.toFuture(loop, operation).onComplete(ended -> share.release(1));
        return HttpAuthHandler.auditChange(context, done);
    }
}
