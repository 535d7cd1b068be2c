/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.control;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.HeadraceClient;
import io.headrace.client.UnavailableException;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.grpc.common.GrpcStatus;
import java.net.URI;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class ControllerRpcClientTest {
    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void tearDown() {
        vertx.close().toCompletionStage().toCompletableFuture().join();
    }

    /** The call fails before its deadline, because the condition may persist until a user deletes resources. */
    @Test
    void reportsResourceExhaustionWithReason() {
        HttpServer controller = vertx.createHttpServer()
                .requestHandler(ControllerRpcClientTest::reject)
                .listen(0, "127.0.0.1")
                .toCompletionStage()
                .toCompletableFuture()
                .join();
        try (HeadraceClient client = HeadraceClient.connect(URI.create("tcp://127.0.0.1:" + controller.actualPort()))) {
            assertThatThrownBy(
                            () -> client.administration().createScope("scope").blockingGet())
                    .isInstanceOf(UnavailableException.class)
                    .hasMessage("createScope: controller returned RESOURCE_EXHAUSTED: full");
        }
    }

    private static void reject(HttpServerRequest request) {
        var unused = request.response()
                .putHeader("content-type", "application/grpc")
                .putHeader("grpc-status", GrpcStatus.RESOURCE_EXHAUSTED.toString())
                .putHeader("grpc-message", "full")
                .end();
    }
}
