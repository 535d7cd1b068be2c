/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.testkit.runner.HangLimit.HANG_MILLIS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static io.headrace.verticles.it.TestWebSocketPeer.message;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.bridge.protocol.SocketOp;
import io.headrace.client.Credentials;
import io.headrace.codecs.node.Endpoint;
import io.headrace.security.AccountEditor;
import io.headrace.security.Level;
import io.headrace.server.Server;
import io.headrace.server.node.StandaloneServer;
import io.headrace.server.ports.ServerAddresses;
import io.headrace.server.settings.Settings;
import io.vertx.core.json.JsonObject;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpTimeoutException;
import java.net.http.WebSocket;
import java.net.http.WebSocketHandshakeException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Uses a secured server as a page on another origin does. Consecutive connections reach different gateway instances. */
@Tag("long")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class BrowserAccessTest {
    private static final String ORIGIN = "https://shop.example";
    private static final String STREAM = "/v1/scopes/s/streams/t";
    private static final String ADMIN = Credentials.password("admin", "admin").authorization();

    private static final HttpClient HTTP = HttpClient.newHttpClient();

    private Server<ServerAddresses> server;
    private AccountEditor accounts;
    private Path auditLog;

    /** Opened first, so that its timeout elapses while other tests run. */
    private TestWebSocketPeer silent;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        auditLog = directory.resolve("audit.log");
        accounts = new AccountEditor(directory.resolve("accounts"), 1);
        for (String user : List.of("admin", "backend", "limited", "site", "slow")) {
            accounts.add(user, user);
            accounts.grant(user, "prn::*", Level.READ_UPDATE);
        }
        Files.writeString(
                directory.resolve("quotas"), "limited: connections=1\nsite: connections=4 in=10kB/s\nslow: in=1kB/s\n");
        Map<String, String> settings =
                new HashMap<>(Map.of("controller-port", "0", "store-port", "0", "http-port", "0"));
        settings.put("data", directory.resolve("data").toString());
        settings.put("accounts", directory.resolve("accounts").toString());
        settings.put("audit-log", auditLog.toString());
        settings.put("security", "proxy");
        settings.put("http-origins", ORIGIN);
        server = StandaloneServer.start(Settings.resolve(settings, Map.of(), null));
        silent = socket("");
        post("/v1/scopes", ADMIN, "{'scopeName':'s'}");
        for (String stream : List.of("t", "t2")) {
            post(
                    "/v1/scopes/s/streams",
                    ADMIN,
                    "{'streamName':'" + stream + "','scalingPolicy':{'type':'FIXED_NUM_SEGMENTS','minSegments':1}}");
        }
    }

    @AfterAll
    void stop() {
        server.stop();
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create("http://" + server.addresses().http() + path))
                .header("Origin", ORIGIN);
    }

    private static HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
        return HTTP.send(request.build(), BodyHandlers.ofString());
    }

    private JsonObject post(String path, String authorization, String body) throws Exception {
        HttpResponse<String> response = send(request(path)
                .header("Authorization", authorization)
                .POST(BodyPublishers.ofString(body.replace('\'', '"'))));
        assertThat(response.statusCode()).as(response.body()).isEqualTo(201);
        return new JsonObject(response.body());
    }

    private String ticket(String user, int seconds) throws Exception {
        return post(
                        STREAM + "/tickets",
                        Credentials.password(user, user).authorization(),
                        "{'lifetime':" + seconds + "}")
                .getString("ticket");
    }

    private TestWebSocketPeer socket(String query) {
        return new TestWebSocketPeer(
                true,
                TestWebSocketPeer.JSON,
                URI.create("ws://" + server.addresses().http() + "/v1/socket" + query));
    }

    private static JsonObject authenticate(TestWebSocketPeer peer, String token) throws Exception {
        return peer.send(message("authenticate", "a").put("token", token)).nextJson();
    }

    private TestWebSocketPeer subscriber(String ticket) throws Exception {
        TestWebSocketPeer peer = socket("");
        assertThat(authenticate(peer, ticket).getLong("expires")).isPositive();
        peer.send(message("subscribe", "s")
                .put("positions", "event")
                .put("stream", "s/t")
                .put("permits", 10));
        assertThat(peer.nextJson().getString("op")).isEqualTo("subscribed");
        return peer;
    }

    private static Stream<String> eventSource(HttpRequest.Builder request) throws Exception {
        var response = HTTP.send(request.header("Accept", "text/event-stream").build(), BodyHandlers.ofLines());
        assertReadable(response, 200);
        return response.body();
    }

    private static void assertReadable(HttpResponse<?> response, int status) {
        assertThat(response.statusCode()).isEqualTo(status);
        assertThat(response.headers().allValues("Access-Control-Allow-Origin")).containsExactly(ORIGIN);
        assertThat(response.headers().allValues("Vary")).containsExactly("Origin");
    }

    private static void awaitDisconnect(Stream<String> events) {
        assertThatThrownBy(() -> events.forEach(line -> {})).isInstanceOf(UncheckedIOException.class);
    }

    private void assertReceivesEvent(TestWebSocketPeer peer) throws Exception {
        post(STREAM + "/events", ADMIN, "e");
        assertThat(peer.nextJson().getString("text")).isEqualTo("e");
    }

    /** Sends bytes that the JDK client cannot produce, and returns everything until the server closes the connection. */
    private String exchange(String head, byte... frame) throws Exception {
        Endpoint address = Endpoint.parse(server.addresses().http());
        try (Socket socket = new Socket(address.host(), address.port())) {
            socket.setSoTimeout(HANG_MILLIS);
            socket.getOutputStream()
                    .write((head + "\nHost: localhost\n\n")
                            .replace("\n", "\r\n")
                            .getBytes(StandardCharsets.UTF_8));
            char first = (char) socket.getInputStream().read();
            socket.getOutputStream().write(frame);
            return first + new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
        }
    }

    @Test
    void addsCorsHeadersToEveryResponse() throws Exception {
        assertReadable(send(request(STREAM)), 401);
        assertReadable(send(request("/v1/scopes").header("Authorization", "Bearer " + ticket("admin", 300))), 403);
        assertReadable(send(request("/nowhere").header("Authorization", ADMIN)), 404);
        assertReadable(send(request(STREAM + "/tickets").header("Authorization", ADMIN)), 405);
        HttpRequest.Builder preflight = request(STREAM)
                .method("OPTIONS", BodyPublishers.noBody())
                .header("Access-Control-Request-Method", "PUT");
        assertReadable(send(preflight), 204);
        HttpResponse<String> foreign = send(preflight.setHeader("Origin", "https://other.example"));
        assertThat(foreign.statusCode()).isEqualTo(403);
        assertThat(foreign.headers().allValues("Access-Control-Allow-Origin")).isEmpty();
    }

    @Test
    void allowsAnonymousSocketOnlyToAuthenticate() throws Exception {
        try (TestWebSocketPeer peer = socket("")) {
            assertThat(authenticate(peer, "hrt1.forged").getInteger("status")).isEqualTo(401);
            for (SocketOp op : EnumSet.complementOf(EnumSet.of(SocketOp.AUTHENTICATE))) {
                assertThat(peer.send(message(op.text(), "x")).nextJson().getInteger("status"))
                        .isEqualTo(401);
            }
            // Without the limit on anonymous input, this message would get a response.
            assertThat(peer.send("x".repeat(500_000)).next()).isEqualTo("closed 4401");
        }
    }

    @Test
    void stopsDeliveryOnExpiryUnlessRenewed() throws Exception {
        String lasting = ticket("admin", 300);
        try (TestWebSocketPeer renewed = subscriber(lasting);
                TestWebSocketPeer expiring = subscriber(lasting)) {
            String brief = ticket("admin", 5);
            Stream<String> events = eventSource(request(STREAM + "/events?ticket=" + brief));
            long expires = authenticate(expiring, brief).getLong("expires");
            authenticate(renewed, brief);
            assertThat(authenticate(renewed, lasting).getLong("expires")).isGreaterThan(expires);
            assertThat(expiring.next()).isEqualTo("closed 4401");
            awaitDisconnect(events);
            assertThat(System.currentTimeMillis() - expires).isBetween(0L, 5_000L);
            assertReadable(send(request(STREAM + "/events?ticket=" + brief)), 401);
            assertReceivesEvent(renewed);
        }
    }

    @Test
    void keepsCredentialsWhenRenewalFails() throws Exception {
        try (TestWebSocketPeer peer = subscriber(ticket("admin", 300))) {
            String otherStream = post(STREAM + "2/tickets", ADMIN, "").getString("ticket");
            assertThat(authenticate(peer, otherStream).getInteger("status")).isEqualTo(403);
            assertThat(authenticate(peer, "invalid").getInteger("status")).isEqualTo(401);
            assertReceivesEvent(peer);
        }
    }

    @Test
    void stopsOnlyRevokedSubscribersOfSharedRead() throws Exception {
        String ticket = ticket("backend", 300);
        try (TestWebSocketPeer other = subscriber(ticket("admin", 300));
                TestWebSocketPeer first = subscriber(ticket);
                TestWebSocketPeer second = subscriber(ticket)) {
            Stream<String> events = eventSource(request(STREAM + "/events?ticket=" + ticket));
            accounts.revoke("backend", "prn::*");
            assertThat(List.of(first.next(), second.next())).containsOnly("closed 1008");
            awaitDisconnect(events);
            assertReceivesEvent(other);
        }
    }

    @Test
    void stopsDeliveryOnLogout() throws Exception {
        String login =
                new JsonObject().put("user", "admin").put("password", "admin").encode();
        String cookie = send(request("/v1/login").POST(BodyPublishers.ofString(login)))
                .headers()
                .firstValue("Set-Cookie")
                .orElseThrow()
                .split(";", -1)[0];
        Stream<String> events = eventSource(request(STREAM + "/events").header("Cookie", cookie));
        assertThat(send(request("/v1/login").header("Cookie", cookie).DELETE()).statusCode())
                .isLessThan(300);
        for (int i = 0; i < 4; i++) {
            assertThat(exchange("GET /v1/scopes HTTP/1.1\nConnection: close\nCookie: " + cookie))
                    .startsWith("HTTP/1.1 401");
        }
        awaitDisconnect(events);
    }

    @Test
    void appliesConnectionQuotaAcrossInstances() throws Exception {

        String ticket = ticket("limited", 300);
        try (TestWebSocketPeer admitted = subscriber(ticket);
                TestWebSocketPeer rejected = socket("")) {
            assertThat(authenticate(rejected, ticket).getInteger("status")).isEqualTo(429);
            assertThat(rejected.next()).isEqualTo("closed 1013");
            assertReceivesEvent(admitted);
        }
    }

    private String subjectTicket(String issuer, String subject, String fields) throws Exception {
        return post(
                        "/v1/tickets",
                        Credentials.password(issuer, issuer).authorization(),
                        "{" + fields + "'subject':'" + subject
                                + "','grants':[{'stream':'s/t','allow':['read','write']}]}")
                .getString("ticket");
    }

    private HttpResponse<String> read(String ticket) throws Exception {
        return send(request(STREAM + "/events?from=latest&ticket=" + ticket));
    }

    @Test
    void keepsConnectionsForOtherSubjectsAndIssuer() throws Exception {
        String ann = subjectTicket("site", "ann", "");
        try (TestWebSocketPeer first = subscriber(ann);
                TestWebSocketPeer second = subscriber(ann)) {
            HttpResponse<String> rejected = read(ann);
            assertReadable(rejected, 429);
            assertThat(rejected.body()).contains("user:site/ann", "limit: 4");
            assertThat(rejected.headers().firstValue("Retry-After")).isPresent();
            assertReadable(read(subjectTicket("site", "bob", "")), 200);
            assertThat(authenticate(first, ann).getString("op")).isEqualTo("authenticated");
            assertReceivesEvent(second);
        }
    }

    @Test
    void chargesEachRequestOfSharedConnectionToItsOwner() throws Exception {
        HttpClient proxy =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        String ann = "Bearer " + subjectTicket("slow", "ann", "");
        String bob = "Bearer " + subjectTicket("slow", "bob", "");
        // At 1 kB/s, the charge for one of these bodies delays its owner beyond the request timeout.
        for (String caller : List.of(ann, ADMIN, ADMIN, bob)) {
            HttpRequest append = request(STREAM + "/events")
                    .header("Authorization", caller)
                    .POST(BodyPublishers.ofString("x".repeat(500_000)))
                    .build();
            assertReadable(proxy.send(append, BodyHandlers.ofString()), 201);
        }
        assertThat(subjectTicket("slow", "carl", "")).isNotEmpty();
        assertThatThrownBy(() -> send(
                        request(STREAM + "/events").header("Authorization", ann).timeout(Duration.ofMillis(500))))
                .isInstanceOf(HttpTimeoutException.class);
    }

    private long usageOf(String subject, String measure) throws Exception {
        String health = send(request("/health?owners=true").header("Authorization", ADMIN))
                .body();
        return new JsonObject(health)
                .getJsonArray("owners").stream()
                        .map(JsonObject.class::cast)
                        .filter(owner -> owner.getString("subject").equals(subject))
                        .mapToLong(owner -> owner.getLong(measure))
                        .sum();
    }

    @Test
    void namesSubjectsInHealthAndAuditTrail() throws Exception {
        String writer = "Bearer " + subjectTicket("admin", "writer", "");
        String reader = subjectTicket("admin", "reader", "");
        try (TestWebSocketPeer socket = subscriber(subjectTicket("admin", "subscriber", ""));
                Stream<String> events = eventSource(request(STREAM + "/events?ticket=" + reader))) {
            post(STREAM + "/events", writer, "y".repeat(50_000));
            assertThat(socket.nextJson().getString("text")).hasSize(50_000);
            assertThat(events.anyMatch(line -> line.contains("yyyyyyyy"))).isTrue();
            eventually(() -> usageOf("writer", "bytesIn") > 50_000
                    && usageOf("reader", "bytesOut") > 50_000
                    && usageOf("subscriber", "bytesOut") > 50_000);
            assertThat(usageOf("reader", "connections")).isOne();
            assertThat(usageOf("subscriber", "bytesHeld")).isPositive();
        }
        eventually(() -> usageOf("writer", "connections") + usageOf("subscriber", "connections") == 0);
        assertReadable(send(request("/health?owners=true").header("Authorization", writer)), 403);
        eventually(() -> Files.exists(auditLog)
                && Files.readString(auditLog)
                        .contains("\"refused\",\"principal\":\"user:admin\",\"subject\":\"writer\""));
    }

    @Test
    void chargesScannedBytesAndStopsPagesAtQuota() throws Exception {
        String events = "/v1/scopes/s/streams/keyed/events";
        post(
                "/v1/scopes/s/streams",
                ADMIN,
                "{'streamName':'keyed','format':'RECORDS','scalingPolicy':{'type':'FIXED_NUM_SEGMENTS','minSegments':1}}");
        for (int i = 0; i < 40; i++) {
            post(events + "?key=bob", ADMIN, "x".repeat(50_000));
        }
        String read = events + "?key=ann&ticket=";

        // At this rate, the whole scan would take half an hour.
        HttpResponse<String> page = send(request(read + scanTicket("pager", 1_000)));
        assertThat(new JsonObject(page.body()).getBoolean("caughtUp")).isFalse();
        assertReadable(send(request(read + scanTicket("searcher", 1 << 30) + "&from=last:5")), 200);
        try (Stream<String> lines =
                eventSource(request(read + scanTicket("follower", 1 << 30) + "&from=earliest&caughtUp=true"))) {
            assertThat(lines.anyMatch(line -> line.contains("caughtUp"))).isTrue();
        }
        eventually(() ->
                usageOf("searcher", "bytesScanned") >= 2_000_000 && usageOf("follower", "bytesScanned") >= 2_000_000);
    }

    @Test
    void chargesBodyBeforeReadingIt() throws Exception {
        String ticket = "Bearer " + subjectTicket("admin", "uploader", "'quota':{'in':10000},");
        URI uri = URI.create("http://" + server.addresses().http());
        try (Socket upload = new Socket(uri.getHost(), uri.getPort())) {
            String head = "POST " + STREAM + "/events HTTP/1.1\r\nHost: localhost\r\nAuthorization: " + ticket
                    + "\r\nContent-Length: 1000000\r\nExpect: 100-continue\r\n\r\n";
            upload.getOutputStream().write(head.getBytes(StandardCharsets.US_ASCII));
            assertThat(upload.getInputStream().readNBytes(12)).asString().isEqualTo("HTTP/1.1 100");

            assertThatThrownBy(() -> send(request(STREAM + "/events")
                            .header("Authorization", ticket)
                            .POST(BodyPublishers.ofString("x"))
                            .timeout(Duration.ofMillis(500))))
                    .isInstanceOf(HttpTimeoutException.class);
        }
    }

    private String scanTicket(String subject, int bytesPerSecond) throws Exception {
        String body =
                "{'subject':'%s','quota':{'out':%d},'grants':[{'stream':'s/keyed','key':'ann','allow':['read']}]}";
        return post("/v1/tickets", ADMIN, body.formatted(subject, bytesPerSecond))
                .getString("ticket");
    }

    @Test
    void appliesQuotaOfTicket() throws Exception {
        String ticket = subjectTicket("admin", "capped", "'quota':{'connections':1},");
        assertReadable(read(ticket), 200);
        URI uri = URI.create("ws://" + server.addresses().http() + "/v1/socket");
        String other = subjectTicket("admin", "upgraded", "'quota':{'connections':1},");
        WebSocket socket = HTTP.newWebSocketBuilder()
                .header("Authorization", "Bearer " + other)
                .buildAsync(uri, new WebSocket.Listener() {})
                .join();
        assertThat(read(other).body()).contains("user:admin/upgraded (limit: 1, set by its ticket)");
        socket.abort();
        assertReadable(read(ticket), 200);
    }

    @Test
    @Tag("long")
    void sendsHeartbeatsWhileQuotaDelaysPing() throws Exception {
        try (TestWebSocketPeer peer = socket("?heartbeat=60")) {
            authenticate(peer, subjectTicket("admin", "throttled", "'quota':{'in':10000},"));
            peer.send(JsonObject.of("op", "publish", "id", "p", "stream", "s/t", "text", "x".repeat(50_000)));
            List<String> received = new ArrayList<>();
            while (!received.contains("pong")) {
                String op = peer.nextJson().getString("op");
                received.add(op);
                if (!op.equals("heartbeat")) {
                    peer.send(JsonObject.of("op", "ping", "id", "h"));
                }
            }
            assertThat(received).contains("published", "heartbeat");
        }
    }

    @Test
    void sendsHeartbeatsOnRequest() throws Exception {
        try (TestWebSocketPeer peer = socket("?heartbeat=1");
                Stream<String> events =
                        eventSource(request(STREAM + "/events?heartbeat=1").header("Authorization", ADMIN))) {
            assertThat(peer.nextJson()).isEqualTo(message("heartbeat", ""));
            assertThat(events.anyMatch("event: heartbeat"::equals)).isTrue();
        }
        assertThatThrownBy(() -> socket("?heartbeat=61")).hasCauseInstanceOf(WebSocketHandshakeException.class);
    }

    @Test
    void declinesCompressionAndRejectsCompressedFrame() throws Exception {
        byte[] emptyCompressedText = HexFormat.of().parseHex("c1810000000000");
        String response = exchange(
                "GET /v1/socket HTTP/1.1\nConnection: Upgrade\nUpgrade: websocket\nSec-WebSocket-Version: 13\n"
                        + "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\nSec-WebSocket-Extensions: permessage-deflate",
                emptyCompressedText);
        String protocolError = "\u0003\u00ea";
        assertThat(response)
                .startsWith("HTTP/1.1 101")
                .doesNotContain("deflate")
                .contains(protocolError + "compression and other extensions are not supported");
    }

    @Test
    void keepsTicketsOutOfErrorsAndAuditTrail() throws Exception {
        String ticket = ticket("admin", 300);
        String claims = ticket.split("\\.", -1)[2];
        for (String target : List.of(
                "/events?ticket=" + ticket + "%zz",
                "/events?ticket=" + ticket + "AA",
                "-forbidden/events?ticket=" + ticket)) {
            assertThat(exchange("GET " + STREAM + target + " HTTP/1.1\nConnection: close"))
                    .startsWith("HTTP/1.1 40")
                    .doesNotContain(claims);
        }
        while (!Files.exists(auditLog) || !Files.readString(auditLog).contains("t-forbidden")) {
            send(request("/health/live"));
        }
        assertThat(Files.readString(auditLog)).doesNotContain(claims);
    }

    @Test
    @Order(Integer.MAX_VALUE - 1)
    void closesSocketThatNeverAuthenticates() throws Exception {
        assertThat(silent.next()).isEqualTo("closed 4401");
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void tellsSubscribersToReconnectOnShutdown() throws Exception {
        String ticket = ticket("admin", 300);
        try (TestWebSocketPeer first = subscriber(ticket);
                TestWebSocketPeer second = subscriber(ticket)) {
            server.stop();
            assertThat(List.of(first.next(), second.next())).containsOnly("closed 1012");
        }
    }
}
