/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.protobuf.Empty;
import io.headrace.client.ClientOptions;
import io.headrace.client.HeadraceClient;
import io.headrace.client.RejectedException;
import io.headrace.client.UnavailableException;
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.client.internal.loop.ClientLoopGroup;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.SocketAddress;
import io.vertx.grpc.client.GrpcClient;
import io.vertx.grpc.common.GrpcStatus;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

final class ControllerRpcClientTest {
    private final Vertx vertx = Vertx.vertx();
    private final ClientLoopGroup loops = ClientLoopGroup.start(1);

    @AfterEach
    void tearDown() {
        loops.vertx().close().await();
        vertx.close().toCompletionStage().toCompletableFuture().join();
    }

    /** The call fails before its deadline, because the condition may persist until a user deletes resources. */
    @Test
    @Tag("long")
    void reportsResourceExhaustionWithReason() {
        try (HeadraceClient client = HeadraceClient.connect(listen(ControllerRpcClientTest::reject))) {
            assertThatThrownBy(
                            () -> client.administration().createScope("scope").blockingGet())
                    .isInstanceOf(UnavailableException.class)
                    .hasMessage("createScope: controller returned RESOURCE_EXHAUSTED: full");
        }
    }

    /** In Vert.x, {@code collect} and {@code pipeTo} would succeed on this response. */
    @Test
    void failsIfErrorStatusFollowsMessage() {
        // A frame with an empty message, which decodes as SUCCESS.
        Buffer success = Buffer.buffer(new byte[5]);
        URI controller = listen(request -> request.response()
                .putHeader("content-type", "application/grpc")
                .putHeader("grpc-encoding", "identity")
                .putTrailer("grpc-status", GrpcStatus.PERMISSION_DENIED.toString())
                .putTrailer("grpc-message", "denied")
                .end(success));
        try (HeadraceClient client = HeadraceClient.connect(controller)) {
            assertThatThrownBy(
                            () -> client.administration().createScope("scope").blockingGet())
                    .isInstanceOf(RejectedException.class)
                    .hasMessage("createScope: controller returned PERMISSION_DENIED: denied");
        }
    }

    /** Vert.x would report the exceeded deadline as {@code CANCELLED}. */
    @Test
    void reportsExceededDeadlineAsTimeout() {
        ClientOptions options = ClientOptions.of(listen(request -> {})).withDeadline(Duration.ofSeconds(1));
        try (HeadraceClient client = HeadraceClient.connect(options)) {
            assertThatThrownBy(
                            () -> client.administration().createScope("scope").blockingGet())
                    .isInstanceOf(UnavailableException.class)
                    .hasMessageContaining("no response within");
        }
    }

    @Test
    void replacesConnectionThatNeverResponded() {
        Set<HttpConnection> connections = ConcurrentHashMap.newKeySet();
        try (HeadraceClient client =
                HeadraceClient.connect(ClientOptions.of(listen(request -> connections.add(request.connection())))
                        .withLoops(1)
                        .withDeadline(Duration.ofMillis(500)))) {
            while (connections.size() < 2) {
                assertThatThrownBy(() ->
                                client.administration().createScope("scope").blockingGet())
                        .isInstanceOf(UnavailableException.class);
            }
        }
    }

    /** Vert.x cancels a call at its deadline even if its connection has closed, and that write fails. */
    @Test
    void logsNoErrorForCallOnClosedConnection() {
        AtomicBoolean isFirst = new AtomicBoolean(true);
        URI controller = listen(request -> {
            if (isFirst.getAndSet(false)) {
                var unused = request.connection().close();
            }
        });
        ClientOptions options = ClientOptions.of(controller).withLoops(1).withDeadline(Duration.ofMillis(500));
        Logger logger = (Logger) LoggerFactory.getLogger("io.vertx.core.net.impl.ConnectionBase");
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        try (HeadraceClient client = HeadraceClient.connect(options)) {
            // The last call ends after the deadline of the closed connection's call.
            for (boolean isLast = false; !isLast; ) {
                isLast = !isFirst.get();
                assertThatThrownBy(() ->
                                client.administration().createScope("scope").blockingGet())
                        .isInstanceOf(UnavailableException.class);
            }
        } finally {
            logger.detachAppender(log);
        }
        assertThat(log.list).isEmpty();
    }

    /** The deadline ends before the attempt at the first controller would time out. */
    @Test
    @Tag("long")
    void leavesControllerThatHasBecomeSilent() {
        int first = listen(ControllerRpcClientTest::accept).getPort();
        AtomicInteger callsAtSecond = new AtomicInteger();
        URI second = listen(request -> {
            callsAtSecond.incrementAndGet();
            accept(request);
        });
        AtomicBoolean isSilent = new AtomicBoolean();
        NetClient upstream = vertx.createNetClient();
        int proxy = vertx.createNetServer()
                .connectHandler(socket -> {
                    socket.pause();
                    upstream.connect(first, "127.0.0.1").onSuccess(server -> {
                        var unused = server.pipeTo(socket);
                        socket.handler(bytes -> {
                                    if (!isSilent.get()) {
                                        var ignored = server.write(bytes);
                                    }
                                })
                                .resume();
                    });
                })
                .listen(0, "127.0.0.1")
                .await()
                .actualPort();
        URI silent = URI.create("tcp://127.0.0.1:" + proxy);
        try (HeadraceClient client = HeadraceClient.connect(
                ClientOptions.of(silent, second).withLoops(1).withDeadline(Duration.ofMillis(4_900)))) {
            client.administration().createScope("before").blockingGet();
            isSilent.set(true);
            client.administration().createScope("after").blockingGet();
        }
        assertThat(callsAtSecond).hasPositiveValue();
        upstream.close().await();
    }

    @Test
    void connectsToAnotherAddressOfBootstrapName() {
        Promise<String> authority = Promise.promise();
        int port = listen(request -> authority.tryComplete(request.authority().host()))
                .getPort();
        SocketAddress bootstrap = SocketAddress.inetSocketAddress(port, "bootstrap.invalid");
        ControllerAddressSelector addresses = new ControllerAddressSelector(
                Map.of(bootstrap, SocketAddress.inetSocketAddress(port, "127.0.0.2")),
                host -> Future.succeededFuture(List.of("127.0.0.1", "127.0.0.2", "127.0.0.3")));
        GrpcClient grpc = addresses.build(GrpcClient.builder(loops.vertx())
                .with(new HttpClientOptions()
                        .setProtocolVersion(HttpVersion.HTTP_2)
                        .setHttp2ClearTextUpgrade(false)
                        .setConnectTimeout(5_000)));
        ClientLoop loop = loops.all().get(0);
        ControllerRpcClient client = new ControllerRpcClient(
                loop, grpc, List.of(bootstrap), Duration.ofSeconds(60), Optional.empty(), addresses);

        loop.execute(() -> client.call("ping", Empty.getDefaultInstance(), Empty.getDefaultInstance())
                .onFailure(authority::tryFail));

        assertThat(authority.future().await()).isEqualTo("bootstrap.invalid");
        grpc.close().await();
    }

    private URI listen(Handler<HttpServerRequest> handler) {
        HttpServer controller = vertx.createHttpServer()
                .requestHandler(handler)
                .listen(0, "127.0.0.1")
                .await();
        return URI.create("tcp://127.0.0.1:" + controller.actualPort());
    }

    private static void accept(HttpServerRequest request) {
        var unused = request.response()
                .putHeader("content-type", "application/grpc")
                .putHeader("grpc-encoding", "identity")
                .putTrailer("grpc-status", GrpcStatus.OK.toString())
                .end(Buffer.buffer(new byte[5]));
    }

    private static void reject(HttpServerRequest request) {
        var unused = request.response()
                .putHeader("content-type", "application/grpc")
                .putHeader("grpc-status", GrpcStatus.RESOURCE_EXHAUSTED.toString())
                .putHeader("grpc-message", "full")
                .end();
    }
}
