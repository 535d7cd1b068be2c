/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.security.AccessService;
import io.headrace.security.Operation;
import io.headrace.verticles.access.TestAccess;
import io.vertx.core.Vertx;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.junit5.VertxExtension;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

@ExtendWith(VertxExtension.class)
final class ApiRouterTest {
    @Test
    void rejectsRouteWhosePathOmitsTarget(Vertx vertx) {
        ApiRouter router = new ApiRouter(Router.router(vertx), vertx, AccessService.OPEN);
        assertThatThrownBy(() -> router.get("/:scope/:name", Operation.READ_STREAM))
                .hasMessageContaining(":stream");
    }

    @Test
    void authorizesEachOfOverlappingRoutes(Vertx vertx, @TempDir Path directory) throws Exception {
        try (TestAccess access = new TestAccess(directory)) {
            ApiRouter router = new ApiRouter(Router.router(vertx), vertx, access.control);
            router.get("/*", Operation.CONNECT).handler(RoutingContext::next);
            router.get("/secret", Operation.ADMINISTER).handler(context -> context.end("secret"));
            router.failureHandler("/*", context -> context.end(context.failure().getMessage()));
            int port = vertx.createHttpServer()
                    .requestHandler(router)
                    .listen(0, "127.0.0.1")
                    .await()
                    .actualPort();

            HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/secret"))
                    .build();
            assertThat(HttpClient.newHttpClient()
                            .send(request, BodyHandlers.ofString())
                            .body())
                    .isEqualTo("permission denied");
        }
    }
}
