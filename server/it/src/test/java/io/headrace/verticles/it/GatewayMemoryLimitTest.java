/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.testkit.runner.HangLimit.HANG_LIMIT;
import static io.headrace.testkit.runner.HangLimit.HANG_NANOS;
import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static io.headrace.verticles.it.TestWebSocketPeer.message;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.bridge.flow.UnsentBytesLimiter;
import io.headrace.bridge.protocol.SocketFormat;
import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.codecs.node.Endpoint;
import io.headrace.security.AccessService;
import io.headrace.verticles.gateway.ApiRouter;
import io.headrace.verticles.gateway.DataOptions;
import io.headrace.verticles.gateway.data.DataApi;
import io.headrace.verticles.vertx.Channels;
import io.netty.channel.Channel;
import io.reactivex.rxjava3.core.Flowable;
import io.vertx.core.Context;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a gateway whose budget is so small that most requests must wait for capacity. */
@Tag("long")
final class GatewayMemoryLimitTest extends GatewayTest {
    private static final int BUDGET_BYTES = 128 << 10;
    private static final int LARGE_BYTES = 8 << 20;

    /** Small socket buffers limit the data in transit. */
    private static final int BUFFER_BYTES = 64 << 10;

    private final Vertx vertx = Vertx.vertx();
    private HeadraceClient client;
    private String authority;
    private ApiRouter api;
    private Context context;

    /** Connections to the test's HTTP server, in accept order. */
    private final List<Channel> connections = new CopyOnWriteArrayList<>();

    /** Applies to connections accepted from now on. */
    private volatile UnsentBytesLimiter unsent = new UnsentBytesLimiter(new ByteBudget(Long.MAX_VALUE));

    @BeforeEach
    void listen() throws Exception {
        client = HeadraceClient.connect(server.controller());
        DataOptions options =
                new DataOptions(BUDGET_BYTES, BUDGET_BYTES, 1 << 20, 20_000, Set.of(), InstantSource.system());
        Promise<HttpServer> listening = Promise.promise();
        vertx.runOnContext(nothing -> {
            Router router = Router.router(vertx);
            context = vertx.getOrCreateContext();
            api = new ApiRouter(router, vertx, AccessService.OPEN);
            DataApi.mount(api, vertx, client, options);
            vertx.createHttpServer(new HttpServerOptions()
                            .setHttp2ClearTextEnabled(false)
                            .setSendBufferSize(BUFFER_BYTES)
                            .setWebSocketSubProtocols(SocketFormat.subProtocols()))
                    .connectionHandler(connection -> {
                        unsent.register(Channels.of(connection));
                        connections.add(Channels.of(connection));
                    })
                    .requestHandler(router)
                    .listen(0, "127.0.0.1")
                    .onComplete(listening);
        });
        authority = "127.0.0.1:"
                + listening.future().await(HANG_SECONDS, TimeUnit.SECONDS).actualPort();
    }

    @AfterEach
    void tearDown() throws Exception {
        // Pending fetches must fail while the event loop can still release their reservations.
        client.close();
        Promise<Object> stopped = Promise.promise();
        context.runOnContext(nothing -> api.shutDown().onComplete(stopped));
        stopped.future().await(HANG_SECONDS, TimeUnit.SECONDS);
        var unused = vertx.close().await(HANG_SECONDS, TimeUnit.SECONDS);
    }

    @Test
    void endsTransactionAfterQueuedEvents() throws Exception {
        createStream("a", 1);
        try (TestWebSocketPeer peer =
                new TestWebSocketPeer(true, TestWebSocketPeer.JSON, URI.create("ws://" + authority + "/v1/socket"))) {
            for (String end : List.of("commit", "abort")) {
                String transaction = peer.send(message("begin", "b").put("stream", scope + "/a"))
                        .nextJson()
                        .getString("transaction");
                for (int i = 0; i < 10; i++) {
                    peer.send(message("publish", "p")
                            .put("transaction", transaction)
                            .put("text", "x".repeat(BUDGET_BYTES * 2 / 3)));
                }
                peer.send(message(end, "e").put("transaction", transaction));
                for (int i = 0; i < 10; i++) {
                    assertThat(peer.nextJson()).isEqualTo(message("published", "p"));
                }
                assertThat(peer.nextJson().getString("id")).isEqualTo("e");
            }
        }
    }

    @Test
    void keepsProducerWithNewSocketWhenEventOfClosedOneGetsCapacity() throws Exception {
        createStream("a", 1);
        int eventBytes = BUDGET_BYTES / 3;
        URI uri = URI.create("ws://" + authority + "/v1/socket");
        JsonObject query = message("producer", "q").put("stream", scope + "/a").put("producer", "p");
        JsonObject publish = query.copy().put("op", "publish").put("text", "x".repeat(eventBytes));
        try (TestWebSocketPeer closed = new TestWebSocketPeer(true, TestWebSocketPeer.JSON, uri);
                TestWebSocketPeer resumed = new TestWebSocketPeer(true, TestWebSocketPeer.JSON, uri)) {
            assertThat(closed.send(query).nextJson().getLong("last")).isZero();
            server.pause();
            try {
                closed.send(publish.put("sequence", 1)).send(publish.put("sequence", 2));
                eventually(
                        "the second event waits for capacity",
                        api.owners()::largestOwners,
                        all -> all.stream().anyMatch(usage -> usage.bytesHeld() > 2L * eventBytes));
                connections.get(0).close().sync();
                assertThat(resumed.send(query).send(message("ping", "p")).next())
                        .contains("pong");
            } finally {
                server.resume();
            }

            long next = resumed.nextJson().getLong("last") + 1;
            assertThat(resumed.send(publish.put("sequence", next)).nextJson())
                    .isEqualTo(message("published", "q").put("sequence", next));
        }
    }

    @Test
    void deliversLargeEventToAllSubscribers() throws Exception {
        createStream("a", 1);
        write(LARGE_BYTES);
        List<TestWebSocketPeer> peers = new ArrayList<>();
        try {
            for (int i = 0; i < 5; i++) {
                peers.add(new TestWebSocketPeer(
                        true, TestWebSocketPeer.JSON, URI.create("ws://" + authority + "/v1/socket")));
            }
            for (TestWebSocketPeer peer : peers) {
                peer.send(message("subscribe", "s")
                        .put("positions", "event")
                        .put("stream", scope + "/a")
                        .put("from", "earliest")
                        .put("permits", 1));
            }
            for (TestWebSocketPeer peer : peers) {
                assertThat(peer.nextJson()).isEqualTo(message("subscribed", "s"));
                assertThat(peer.nextJson().getString("text")).hasSize(LARGE_BYTES);
            }
        } finally {
            peers.forEach(TestWebSocketPeer::close);
        }
    }

    @Test
    void limitsConcurrentLargeEventFetches() throws Exception {
        createStream("a", 1);
        write(LARGE_BYTES);
        long before = bytesRead();
        List<Socket> slow = new ArrayList<>();
        try {
            for (int i = 0; i < 5; i++) {
                slow.add(sendRequest(events("a") + "?from=earliest", "text/event-stream"));
            }
            eventually(() -> slow.stream().anyMatch(GatewayMemoryLimitTest::isReceivingBody));
            assertThat(bytesRead() - before).isLessThan(2 * LARGE_BYTES);
        } finally {
            for (Socket socket : slow) {
                socket.close();
            }
        }
    }

    @Test
    void limitsConcurrentLargeEntryFetches() throws Exception {
        int bytes = 1_000_000;
        String entry = putEntry(bytes);
        long before = bytesRead();
        List<Socket> slow = new ArrayList<>();
        try {
            for (int i = 0; i < 5; i++) {
                slow.add(sendRequest(entry, "*/*"));
            }
            eventually(() -> slow.stream().anyMatch(GatewayMemoryLimitTest::isReceivingBody));
            assertThat(bytesRead() - before).isLessThan(2L * bytes);
        } finally {
            for (Socket socket : slow) {
                socket.close();
            }
        }
    }

    /** This server has no idle timeout, so the last two requests succeed only if the stalled peers are disconnected. */
    @Test
    void reclaimsReservationsFromStalledPeers() throws Exception {
        createStream("a", 1);
        write(1_000_000);
        String entry = putEntry(1_000_000);
        try (Socket event = sendRequest(events("a") + "?from=earliest", "text/event-stream");
                Socket value = sendRequest(entry, "*/*")) {
            eventually(() -> isReceivingBody(event) && isReceivingBody(value));
            for (String path : List.of(entry, events("a") + "?from=earliest")) {
                HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + authority + path))
                        .timeout(HANG_LIMIT)
                        .build();
                assertStatus(200, HTTP.send(request, BodyHandlers.ofString()));
            }
        }
    }

    @Test
    void disconnectsStalledPeersWhenUnsentBudgetIsExhausted() throws Exception {
        createStream("a", 1);
        client.writer(new StreamName(scope, "a"), Serializers.utf8())
                .writeAll(Flowable.range(0, 1_000).map(i -> "x".repeat(1_000)).map(StreamRecord::of))
                .blockingAwait();
        unsent = new UnsentBytesLimiter(new ByteBudget(BUDGET_BYTES));
        String path = events("a") + "?from=earliest&limit=1000";
        try (Socket stream = sendRequest(path, "text/event-stream");
                Socket page = sendRequest(path, "*/*")) {
            eventually(() -> isReceivingBody(stream) && isReceivingBody(page));
            List<Channel> slow = List.copyOf(connections);
            HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + authority + path))
                    .timeout(HANG_LIMIT)
                    .build();
            long deadline = System.nanoTime() + HANG_NANOS;
            while (slow.stream().anyMatch(Channel::isOpen)) {
                assertThat(System.nanoTime()).isLessThan(deadline);
                assertStatus(200, HTTP.send(request, BodyHandlers.ofString()));
            }
        }
    }

    /** Stores a table entry of the given size and returns its path. */
    private String putEntry(int bytes) throws Exception {
        String tables = "/v1/scopes/" + scope + "/kvtables";
        assertStatus(201, post(tables, "{\"keyValueTableName\": \"t\", \"partitions\": 1, \"primaryKeyBytes\": 1}"));
        String entry = tables + "/t/entries/k";
        HttpRequest put =
                request(entry).PUT(BodyPublishers.ofByteArray(new byte[bytes])).build();
        assertStatus(204, HTTP.send(put, BodyHandlers.ofString()));
        return entry;
    }

    private void write(int bytes) {
        client.writer(new StreamName(scope, "a"), Serializers.utf8())
                .write("x".repeat(bytes))
                .ignoreElement()
                .blockingAwait();
    }

    /** Sends a request without reading the response. */
    private Socket sendRequest(String path, String type) throws IOException {
        Socket socket = new Socket();
        socket.setReceiveBufferSize(BUFFER_BYTES);
        Endpoint address = Endpoint.parse(authority);
        socket.connect(new InetSocketAddress(address.host(), address.port()));
        socket.getOutputStream()
                .write(("GET " + path + " HTTP/1.1\r\nHost: localhost\r\nAccept: " + type + "\r\n\r\n")
                        .getBytes(StandardCharsets.US_ASCII));
        return socket;
    }

    /** Returns whether the socket has received more than the start of a response. */
    private static boolean isReceivingBody(Socket socket) {
        try {
            return socket.getInputStream().available() > BUFFER_BYTES / 4;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void publishesManyShortLinesWithinBudget() throws Exception {
        createStream("a", 1);
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + authority + events("a")))
                .header("Content-Type", "application/x-ndjson")
                .POST(BodyPublishers.ofString("1\n".repeat(20_000)))
                .build();
        HttpResponse<String> stored = HTTP.send(request, BodyHandlers.ofString());
        assertStatus(201, stored);
        assertThat(new JsonObject(stored.body()).getInteger("events")).isEqualTo(20_000);
    }
}
