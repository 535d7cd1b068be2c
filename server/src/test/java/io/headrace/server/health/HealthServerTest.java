/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.health;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.security.AccessService;
import io.headrace.verticles.gateway.ApiRouter;
import io.headrace.verticles.gateway.CorsPolicy;
import io.headrace.verticles.gateway.GatewayVerticle;
import io.headrace.verticles.gateway.HttpAuthHandler;
import io.headrace.verticles.net.ClientAddressResolver;
import io.headrace.verticles.net.ConnectionLimiter;
import io.headrace.verticles.net.ListenerTls;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class HealthServerTest {
    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void tearDown() throws Exception {
        var unused = vertx.close().await(HANG_SECONDS, TimeUnit.SECONDS);
    }

    @Test
    void describesStalledDisk() {
        assertThat(reportWithDiskStall(HealthReporter.DISK_STALL_SECONDS).problem())
                .isEqualTo("the disk has not responded for 10 s");
        assertThat(reportWithDiskStall(HealthReporter.DISK_STALL_SECONDS - 1).problem())
                .isEmpty();
    }

    private static HealthServer.Report reportWithDiskStall(long seconds) {
        return new HealthServer.Report(
                false, new JsonObject().put("disk", new JsonObject().put("unansweredSeconds", seconds)));
    }

    @Test
    void doesNotCountClosedWebSocketsAgainstConnectionLimit() throws Exception {
        Router router = Router.router(vertx);

        ApiRouter api = new ApiRouter(router, vertx, AccessService.OPEN);
        router.get("/socket")
                .handler(HttpAuthHandler::admitUpgrade)
                .handler(context -> context.request().toWebSocket());
        HealthServer.mount(api, vertx, () -> new HealthServer.Report(true, new JsonObject()), () -> "");
        GatewayVerticle gateway = new GatewayVerticle(
                new GatewayVerticle.SharedListener(
                        "127.0.0.1",
                        0,
                        1,
                        1 << 20,
                        ListenerTls.OFF,
                        new ConnectionLimiter("HTTP", 3),
                        new ClientAddressResolver(List.of()),
                        new CorsPolicy(Set.of())),
                () -> api);
        vertx.deployVerticle(gateway).await(HANG_SECONDS, TimeUnit.SECONDS);
        String address = "127.0.0.1:" + gateway.port();
        for (int i = 0; i < 6; i++) {
            connectAndClose(URI.create("ws://" + address + "/socket"));
        }
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + address + "/health"))
                .build();
        HttpClient client = HttpClient.newHttpClient();
        assertThat(client.send(request, HttpResponse.BodyHandlers.ofString()).statusCode())
                .isEqualTo(200);
    }

    private static void connectAndClose(URI address) throws Exception {
        CompletableFuture<Integer> closed = new CompletableFuture<>();
        WebSocket socket = HttpClient.newHttpClient()
                .newWebSocketBuilder()
                .buildAsync(address, new WebSocket.Listener() {
                    @Override
                    public CompletionStage<?> onClose(WebSocket from, int status, String reason) {
                        closed.complete(status);
                        return WebSocket.Listener.super.onClose(from, status, reason);
                    }
                })
                .get(HANG_SECONDS, TimeUnit.SECONDS);
        socket.sendClose(WebSocket.NORMAL_CLOSURE, "").get(HANG_SECONDS, TimeUnit.SECONDS);
        closed.get(HANG_SECONDS, TimeUnit.SECONDS);
    }
}
