/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.http;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.flow.ByteBudget;
import io.headrace.codecs.name.Slots;
import io.headrace.security.AccessService;
import io.headrace.testkit.leak.LeavesBudgetsInUse;
import io.headrace.verticles.gateway.AdminApi;
import io.headrace.verticles.gateway.ApiRouter;
import io.headrace.verticles.host.PartitionRouter;
import io.headrace.verticles.vertx.Channels;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServer;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetSocket;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.junit5.VertxExtension;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests the timeouts, size limits and backpressure for request bodies. */
@ExtendWith(VertxExtension.class)
@LeavesBudgetsInUse("the handler of /v1/hold never responds")
final class RequestBodyReaderTest {
    private static final int MAX_BYTES = 1_000;

    private NetClient client;
    private int port;

    /** Completes when a body reaches the handler that never finishes. */
    private final Promise<Void> held = Promise.promise();

    @BeforeEach
    void listen(Vertx vertx) throws Exception {
        client = vertx.createNetClient();
        Promise<HttpServer> listening = Promise.promise();
        vertx.getOrCreateContext().runOnContext(nothing -> {
            Router router = Router.router(vertx);
            RequestBodyReader bodyReader =
                    new RequestBodyReader(new ByteBudget(MAX_BYTES), new ByteBudget(MAX_BYTES), MAX_BYTES, 200, 60_000);
            router.post("/v1/echo").handler(context -> handle(context, bodyReader, Future::succeededFuture));
            Function<Buffer, Future<Buffer>> delayed = body -> vertx.timer(100).map(body);
            router.post("/v1/later").handler(context -> handle(context, bodyReader, delayed));
            RequestBodyReader defaultReader =
                    new RequestBodyReader(new ByteBudget(MAX_BYTES), new ByteBudget(MAX_BYTES), MAX_BYTES);
            router.post("/v1/patient").handler(context -> handle(context, defaultReader, Future::succeededFuture));
            RequestBodyReader shortTimeoutReader =
                    new RequestBodyReader(new ByteBudget(MAX_BYTES), new ByteBudget(MAX_BYTES), MAX_BYTES, 60_000, 200);
            router.post("/v1/hold")
                    .handler(context -> handle(context, shortTimeoutReader, body -> {
                        held.tryComplete();
                        return Promise.<Buffer>promise().future();
                    }));
            AdminApi.mount(
                    new ApiRouter(router, vertx, AccessService.OPEN),
                    vertx,
                    PartitionRouter.ofScopes(new int[Slots.COUNT]));
            vertx.createHttpServer()
                    .connectionHandler(Channels::copyInput)
                    .requestHandler(router)
                    .listen(0, "127.0.0.1")
                    .onComplete(listening);
        });
        port = listening.future().await(HANG_SECONDS, TimeUnit.SECONDS).actualPort();
    }

    private static void handle(
            RoutingContext context, RequestBodyReader bodyReader, Function<Buffer, Future<Buffer>> handler) {
        try {
            bodyReader
                    .read(context, handler)
                    .onSuccess(body -> context.response().end(body))
                    .onFailure(context::fail);
        } catch (RuntimeException e) {
            context.fail(e);
        }
    }

    private Socket send(String headers, String body) throws Exception {
        return send("/v1/echo", headers, body);
    }

    private Socket send(String path, String headers, String body) throws Exception {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.getOutputStream()
                .write(("POST " + path + " HTTP/1.1\r\nHost: x\r\n" + headers + "\r\n\r\n" + body)
                        .getBytes(StandardCharsets.US_ASCII));
        return socket;
    }

    /** Reads until the connection closes. */
    private static String readResponse(Socket socket) throws Exception {
        return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    @Test
    void timesOutStalledBodyAndServesNextRequest() throws Exception {
        try (Socket stalled = send("Content-Length: 1000", "half");
                Socket queued = send("Content-Length: 4\r\nConnection: close", "here")) {
            assertThat(readResponse(stalled))
                    .startsWith("HTTP/1.1 408 ")
                    .contains("application/problem+json")
                    .contains("timed out reading the request body");
            assertThat(readResponse(queued)).startsWith("HTTP/1.1 200 ").endsWith("here");
        }
    }

    @Test
    void returnsUnavailableWhenReservationTimesOut() throws Exception {
        try (Socket first = send("/v1/hold", "Content-Length: 4", "here")) {
            var unused = held.future().await(HANG_SECONDS, TimeUnit.SECONDS);
            try (Socket second = send("/v1/hold", "Content-Length: 4\r\nConnection: close", "here")) {
                assertThat(readResponse(second))
                        .startsWith("HTTP/1.1 503 ")
                        .contains("share of the memory for request bodies");
            }
            assertThat(first.getInputStream().available()).isZero();
        }
    }

    /** Vert.x stops reading while pipelined requests are queued, and the body reader must not override that. */
    @Test
    void pausesReadsForPipelinedRequests() throws Exception {
        int length = 64 << 20;
        String small = " HTTP/1.1\r\nHost: x\r\nContent-Length: 4\r\n\r\nhere";
        Buffer requests = Buffer.buffer("POST /v1/later" + small + "POST /v1/hold" + small)
                .appendString("POST /v1/echo HTTP/1.1\r\nHost: x\r\nContent-Length: " + length + "\r\n\r\n")
                .appendBytes(new byte[length]);
        Semaphore sent = new Semaphore(0);
        NetSocket socket = client.connect(port, "127.0.0.1").await(HANG_SECONDS, TimeUnit.SECONDS);
        socket.write(requests).onSuccess(done -> sent.release());
        var unused = held.future().await(HANG_SECONDS, TimeUnit.SECONDS);
        assertThat(sent.tryAcquire(1, TimeUnit.SECONDS)).isFalse();
    }

    @Test
    void supportsExpectContinue() throws Exception {
        String continueResponse = "HTTP/1.1 100 Continue\r\n\r\n";
        String headers = "Content-Length: 4\r\nExpect: 100-continue\r\nConnection: close";
        try (Socket socket = send("/v1/patient", headers, "")) {
            assertThat(new String(
                            socket.getInputStream().readNBytes(continueResponse.length()), StandardCharsets.US_ASCII))
                    .isEqualTo(continueResponse);
            socket.getOutputStream().write("here".getBytes(StandardCharsets.US_ASCII));
            assertThat(readResponse(socket)).startsWith("HTTP/1.1 200 ").endsWith("here");
        }
    }

    @Test
    void requiresAndLimitsContentLength() throws Exception {
        try (Socket unknown = send("Connection: close", "");
                Socket large = send("Content-Length: 1001\r\nConnection: close", "x".repeat(1_001))) {
            assertThat(readResponse(unknown)).startsWith("HTTP/1.1 411 ").contains("application/problem+json");
            assertThat(readResponse(large)).startsWith("HTTP/1.1 413 ").contains("at most 1000 bytes");
        }
    }

    @Test
    void rejectsCompressedBodies() throws Exception {
        String compressed = "Content-Encoding: gzip\r\nContent-Length: 4\r\nConnection: close";
        try (Socket rejected = send(compressed, "here");
                Socket accepted = send(compressed.replace("gzip", "identity"), "here")) {
            assertThat(readResponse(rejected))
                    .startsWith("HTTP/1.1 415 ")
                    .contains("unsupported Content-Encoding gzip");
            assertThat(readResponse(accepted)).startsWith("HTTP/1.1 200 ");
        }
    }
}
