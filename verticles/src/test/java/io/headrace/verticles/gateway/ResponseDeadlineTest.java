/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.bridge.flow.UnsentBytesLimiter;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.codecs.name.Slots;
import io.headrace.formats.ProblemException;
import io.headrace.security.AccessService;
import io.headrace.security.Level;
import io.headrace.security.Principal;
import io.headrace.security.Resource;
import io.headrace.security.StoreToken;
import io.headrace.verticles.host.PartitionRouter;
import io.headrace.verticles.vertx.Channels;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServer;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.junit5.VertxExtension;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(VertxExtension.class)
final class ResponseDeadlineTest {
    private static final HttpClient HTTP = HttpClient.newHttpClient();

    private final BlockingQueue<RoutingContext> pending = new LinkedBlockingQueue<>();
    private final BlockingQueue<CompletableFuture<Principal>> logins = new LinkedBlockingQueue<>();

    /** Holds requests with credentials until the test completes their login. */
    private final AccessService access = new AccessService() {
        @Override
        public CompletionStage<Principal> authenticate(@Nullable String authorization) {
            CompletableFuture<Principal> login = new CompletableFuture<>();
            if (authorization == null) {
                login.complete(UNRESTRICTED);
            } else {
                logins.add(login);
            }
            return login;
        }

        @Override
        public String issueStoreToken(Principal by, Map<Resource, Level> levels) {
            return "";
        }

        @Override
        public StoreToken parseStoreToken(String storeToken) {
            return AccessService.OPEN.parseStoreToken(storeToken);
        }
    };

    private volatile String problem = "";
    private int port;
    private Vertx vertx;

    @BeforeEach
    void listen(Vertx vertx) throws Exception {
        this.vertx = vertx;
        Promise<HttpServer> listening = Promise.promise();
        vertx.getOrCreateContext().runOnContext(nothing -> {
            Router router = Router.router(vertx);
            new ResponseDeadline(Duration.ofMillis(100), Duration.ofMillis(200), () -> problem).mount(router);
            ApiRouter api = new ApiRouter(router, vertx, access);
            router.route("/v1/never").handler(pending::add);
            router.get("/v1/stream").handler(context -> {
                context.response().setChunked(true).write("begins ");
                vertx.setTimer(300, id -> context.response().end("and ends"));
            });
            router.get("/v1/busy").handler(context -> context.fail(new ProblemException(503, "busy")));
            router.get("/v1/page").handler(ResponseDeadlineTest::waitForExhaustedBudget);
            router.get("/v1/wrong").handler(context -> context.fail(new ProblemException(400, "wrong")));
            AdminApi.mount(api, vertx, PartitionRouter.ofScopes(new int[Slots.COUNT]));
            vertx.createHttpServer()
                    .requestHandler(router)
                    .listen(0, "127.0.0.1")
                    .onComplete(listening);
        });
        port = listening.future().await(HANG_SECONDS, TimeUnit.SECONDS).actualPort();
    }

    private static void waitForExhaustedBudget(RoutingContext context) {
        ByteBudget budget = new ByteBudget(1 << 20);
        budget.reserve(budget.limit());
        context.addEndHandler(ended -> budget.release(budget.limit()));
        var unused = new UnsentBytesLimiter(budget)
                .send(Channels.of(context.request().connection()), 1, reservation -> Future.succeededFuture());
    }

    private HttpResponse<String> send(String method, String path, String... headers) throws Exception {
        URI address = URI.create("http://127.0.0.1:" + port + "/v1/" + path);
        HttpRequest.Builder request = HttpRequest.newBuilder(address).method(method, BodyPublishers.noBody());
        if (headers.length > 0) {
            request.headers(headers);
        }
        return HTTP.send(request.build(), BodyHandlers.ofString());
    }

    private static String detail(HttpResponse<String> response) {
        return new JsonObject(response.body()).getString("detail");
    }

    @Test
    void includesCauseInTimeoutResponse() throws Exception {
        problem = "long-term storage: 503 from s3.example";
        HttpResponse<String> read = send("GET", "never");
        assertThat(read.statusCode()).isEqualTo(503);
        assertThat(detail(read)).isEqualTo("request timed out: long-term storage: 503 from s3.example");
        assertThat(detail(send("DELETE", "never"))).contains("but may still be applied: long-term");
        assertThat(detail(send("GET", "busy"))).isEqualTo("busy: long-term storage: 503 from s3.example");
        assertThat(detail(send("GET", "wrong"))).isEqualTo("wrong");
        problem = "";
        assertThat(detail(send("GET", "busy"))).isEqualTo("busy");
    }

    @Test
    void namesExhaustedShareInTimeoutResponse() throws Exception {
        HttpResponse<String> response = send("GET", "page");

        assertThat(response.statusCode()).isEqualTo(503);
        assertThat(response.headers().firstValue("Retry-After")).isPresent();
        assertThat(detail(response))
                .contains("has used its share of the memory for responses (1024 KiB); retry when its earlier requests");
    }

    /** Password hashing is slow, so queued logins can exceed the deadline. */
    @Test
    void ignoresLoginCompletedAfterTimeout() throws Exception {
        List<Throwable> failures = new CopyOnWriteArrayList<>();
        vertx.exceptionHandler(failures::add);
        for (String path : List.of("busy", "login")) {
            for (int i = 0; i < 2; i++) {
                assertThat(send("GET", path, "Authorization", "Basic x").statusCode())
                        .isEqualTo(503);
                CompletableFuture<Principal> login = logins.take();
                if (i == 0) {
                    login.complete(AccessService.UNRESTRICTED);
                } else {
                    login.completeExceptionally(new IllegalStateException("simulated failure"));
                }
                assertThat(detail(send("GET", "wrong"))).isEqualTo("wrong");
            }
        }
        assertThat(failures).isEmpty();
    }

    @Test
    void doesNotTimeOutStartedResponse() throws Exception {
        assertThat(send("GET", "stream").body()).isEqualTo("begins and ends");
    }

    @Test
    void dropsResponseAfterTimeout() throws Exception {
        assertThat(send("GET", "never").statusCode()).isEqualTo(503);
        RoutingContext late = pending.take();
        Promise<Void> dropped = Promise.promise();
        late.vertx()
                .runOnContext(nothing -> HttpResponses.json(late.request(), 200, new JsonObject())
                        .onComplete(dropped));
        var unused = dropped.future().await(HANG_SECONDS, TimeUnit.SECONDS);
        assertThat(send("GET", "wrong").statusCode()).isEqualTo(400);
    }
}
