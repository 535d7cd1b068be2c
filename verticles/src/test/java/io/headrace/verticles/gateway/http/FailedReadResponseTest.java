/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.bridge.flow.LargeEventFetcher;
import io.headrace.bridge.flow.MemoryLimiter;
import io.headrace.bridge.flow.UnsentBytesLimiter;
import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReadFrom;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.UnavailableException;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.formats.EventFilter;
import io.headrace.formats.JsonBody;
import io.headrace.formats.ProblemException;
import io.headrace.formats.ReadRequest;
import io.headrace.formats.StreamCursor;
import io.headrace.verticles.gateway.feed.FeedEvent;
import io.headrace.verticles.gateway.read.GatewayReader;
import io.reactivex.rxjava3.core.Flowable;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpMethod;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.junit5.VertxExtension;
import io.vertx.junit5.VertxTestContext;
import java.net.URI;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Verifies that a read that fails midway never looks complete. Piping a failing stream to a Vert.x response would end
 * the response normally with status 200.
 */
@ExtendWith(VertxExtension.class)
final class FailedReadResponseTest {
    private static final StreamCut END = new StreamCut(StreamName.of("s/a"), Map.of(0L, 9L));
    private static final Flowable<Event<byte[]>> FAILING_READ = Flowable.just(new Event<>(
                    new byte[] {'a'},
                    new EventPointer("s/a/0.#epoch.0", 0, 9),
                    () -> StreamCursor.of(END).toPosition()))
            .concatWith(Flowable.error(new UnavailableException("store is down")));

    /** Connects lazily, so it never connects in these tests. */
    private final HeadraceClient client = HeadraceClient.connect(URI.create("tcp://127.0.0.1:1"));

    private HttpClient http;
    private LargeEventFetcher largeEvents;

    private record Response(int status, String body) {}

    @BeforeEach
    void setUp(Vertx vertx) {
        http = vertx.createHttpClient();
        largeEvents =
                new LargeEventFetcher(client, vertx.getOrCreateContext(), new UnsentBytesLimiter(new ByteBudget(1)));
    }

    @AfterEach
    void tearDown() {
        client.close();
    }

    @Test
    void failsRequestInsteadOfReturningPartialPage(Vertx vertx, VertxTestContext test) {
        get(
                        vertx,
                        request -> new EventPage(request, 10)
                                .start(
                                        "earliest",
                                        FAILING_READ,
                                        new UnsentBytesLimiter(new ByteBudget(1)),
                                        largeEvents))
                .onComplete(test.succeeding(response -> test.verify(() -> {
                    assertThat(response.status()).isEqualTo(503);
                    test.completeNow();
                })));
    }

    @Test
    void endsServerSentEventsWithFailedEvent(Vertx vertx, VertxTestContext test) {
        get(vertx, request -> {
                    ServerSentEventSink sink = new ServerSentEventSink(
                            request,
                            new ReadRequest(END.stream(), ReadFrom.earliest(), EventFilter.NONE, false),
                            newReader(vertx));
                    sink.onSubscribed(null);
                    var unused = FAILING_READ.subscribe(
                            event -> sink.add(new FeedEvent(event), StreamCursor.after(event)), sink::onFailure);
                })
                .onComplete(test.succeeding(response -> test.verify(() -> {
                    assertThat(response.body())
                            .containsSubsequence("data: a\n", "event: failed\n", "store is down")
                            .doesNotContain("event: ended", "id: end\n");
                    test.completeNow();
                })));
    }

    @Test
    void letsEventSourceRetryIfStreamIsUnavailableAtStart(Vertx vertx, VertxTestContext test) {
        get(
                        vertx,
                        request -> new ServerSentEventSink(
                                        request,
                                        ReadRequest.parse(END.stream(), JsonBody.parse("{}"), "latest"),
                                        newReader(vertx))
                                .onFailure(new UnavailableException("store is down")))
                .onComplete(test.succeeding(response -> test.verify(() -> {
                    assertThat(response.status()).isEqualTo(200);
                    assertThat(response.body()).startsWith("event: failed\n");
                    test.completeNow();
                })));
    }

    private Future<Response> get(Vertx vertx, Handler<RoutingContext> handler) {
        Router router = Router.router(vertx);
        router.get()
                .handler(handler)
                .failureHandler(request -> request.response()
                        .setStatusCode(((ProblemException) request.failure()).status())
                        .end());
        return vertx.createHttpServer()
                .requestHandler(router)
                .listen(0, "127.0.0.1")
                .compose(server -> http.request(HttpMethod.GET, server.actualPort(), "127.0.0.1", "/")
                        .compose(HttpClientRequest::send)
                        .compose(response ->
                                response.body().map(body -> new Response(response.statusCode(), body.toString()))));
    }

    private GatewayReader newReader(Vertx vertx) {
        return new GatewayReader(
                client,
                vertx.getOrCreateContext(),
                largeEvents,
                new ByteBudget(1),
                new ByteBudget(1),
                MemoryLimiter.unlimited());
    }
}
