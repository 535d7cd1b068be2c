/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.formats.ProblemException;
import io.headrace.security.Operation;
import io.headrace.verticles.access.TestAccess;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServer;
import io.vertx.ext.web.Router;
import io.vertx.junit5.VertxExtension;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the audit trail records the outcome of a change even if the client never receives it. */
@ExtendWith(VertxExtension.class)
final class HttpChangeAuditTest {
    private final Promise<Void> change = Promise.promise();
    private final CountDownLatch started = new CountDownLatch(1);
    private final CountDownLatch disconnected = new CountDownLatch(1);
    private Vertx vertx;

    @BeforeEach
    void setUp(Vertx vertx) {
        this.vertx = vertx;
    }

    private int listen(TestAccess access) throws Exception {
        Promise<HttpServer> listening = Promise.promise();
        vertx.runOnContext(nothing -> {
            Router router = Router.router(vertx);
            new ApiRouter(router, vertx, access.control)
                    .delete("/v1/scopes/:scope", Operation.DELETE_SCOPE)
                    .handler(context -> {
                        var unused = HttpAuthHandler.auditChange(context, change.future());
                        context.addEndHandler(ended -> disconnected.countDown());
                        started.countDown();
                    });
            vertx.createHttpServer()
                    .requestHandler(router)
                    .listen(0, "127.0.0.1")
                    .onComplete(listening);
        });
        return listening.future().await(HANG_SECONDS, TimeUnit.SECONDS).actualPort();
    }

    @ParameterizedTest
    @ValueSource(ints = {204, 412, 503})
    void auditsChangeAfterClientDisconnects(int status, @TempDir Path directory) throws Exception {
        try (TestAccess access = new TestAccess(directory)) {
            try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), listen(access))) {
                String request = "DELETE /v1/scopes/s HTTP/1.1\r\nHost: localhost\r\nAuthorization: "
                        + TestAccess.credentials(TestAccess.ADMIN) + "\r\n\r\n";
                socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
                started.await();
            }
            disconnected.await();
            if (status == 204) {
                change.complete();
            } else {
                change.fail(new ProblemException(status, "simulated failure"));
            }
            assertThat(access.changedResources()).isEqualTo(status == 204 ? List.of("prn::/scope:s") : List.of());
            assertThat(access.inDoubtResources()).isEqualTo(status == 503 ? List.of("prn::/scope:s") : List.of());
        }
    }
}
