/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it.isolation;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static io.headrace.verticles.it.TestWebSocketPeer.message;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.headrace.bridge.protocol.SocketOp;
import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.testkit.runner.TestTier;
import io.headrace.verticles.it.TestWebSocketPeer;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * For every operation in the OpenAPI specification and every {@link SocketOp}, one owner repeats it on many connections, stalls
 * halfway on others, and does not read the responses on yet others. The other users must complete their work meanwhile.
 */
@Tag("long")
@Tag("scaled")
final class GatewayIsolationIT {

    /** The connections for each of the three behaviors. */
    private static final int CONNECTIONS = TestTier.size(8, 200);

    /** Enough stalled bodies to exhaust their budget several times. */
    private static final int STALLED_BODIES = TestTier.size(160, 1_000);

    private static final int REPETITIONS = TestTier.size(4, 100);
    private static final String LARGE = "x".repeat(1_000_000);
    private static final String SITE = IsolationFixture.authorization("site");
    private static final String EVENTS = IsolationFixture.eventsPath("site");
    private static final String TABLE = IsolationFixture.tablePath("site");
    private static final String EVENT_STREAM = "Accept: text/event-stream\r\n";
    private static final String STREAM_FIELD = "'stream':'site/events',";

    /** Values for the parameters that select data, or that are required. */
    private static final Map<String, String> QUERIES = Map.ofEntries(
            Map.entry("readEvents", "?keyPrefix=ann/&limit=1000"),
            Map.entry("publishEvents", "?key=ann/1"),
            Map.entry("getLastSequence", "?producer=_p"),
            Map.entry("readEntries", "?prefix=ann/"),
            Map.entry("getEntry", "?key=ann/large"),
            Map.entry("putEntry", "?key=ann/1"),
            Map.entry("removeEntry", "?key=ann/1"),
            Map.entry("getScalingEvents", "?from=0&to=1"),
            Map.entry("getWrites", "?from=0"));

    private static final int SOCKETS_PER_ROUND = 3;
    private static final int PRODUCERS_PER_SOCKET = 64;

    private record Route(String method, String path, JsonObject operation) {}

    private static IsolationFixture server;
    private static String ann;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        server = new IsolationFixture(directory);
        ann = "Bearer " + server.annTicket();
        server.call(ann, "PUT", TABLE + "/entry?key=ann/large", LARGE);

        server.call(
                SITE,
                "POST",
                "/v1/scopes/site/readergroups",
                "{'readerGroupName':'readers','streamList':['site/events']}");
        createStream("scratch");
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @TestFactory
    Stream<DynamicTest> servesOthersDuringFloodOfEachRoute() throws Exception {
        JsonObject paths = new JsonObject(server.call(SITE, "GET", "/v1/openapi.json", "")).getJsonObject("paths");
        // Deletions come last, so that the other operations find their targets.
        List<Route> routes = Stream.of("GET", "HEAD", "POST", "PATCH", "PUT", "DELETE")
                .flatMap(method -> paths.fieldNames().stream()
                        .flatMap(path -> Stream.ofNullable(
                                        paths.getJsonObject(path).getJsonObject(method.toLowerCase(Locale.ROOT)))
                                .map(operation -> new Route(method, path, operation))))
                .toList();
        return ScriptedConnections.cases(
                server,
                server.addresses().http(),
                routes,
                route -> route.method + " " + route.path,
                (load, route) -> openRoute(load, route.method, route.path, route.operation));
    }

    private static void openRoute(ScriptedConnections load, String method, String path, JsonObject operation)
            throws Exception {
        boolean isData = path.matches(".*/(events|entry|entries)(/.*)?");
        boolean isShared = isData || method.equals("GET");
        String target = path.replace("{scope}", "site")
                        .replace("{stream}", isShared ? IsolationFixture.STREAM : "scratch")
                        .replace("{table}", isShared ? IsolationFixture.TABLE : "stock")
                        .replace("{group}", "readers")
                        .replace("{key}", "ann%2F2")
                        .replace("{transaction}", new UUID(0, 1).toString())
                        .replaceAll("\\{\\w+}", "unused")
                + QUERIES.getOrDefault(operation.getString("operationId"), "");
        JsonObject content =
                operation.getJsonObject("requestBody", JsonObject.of()).getJsonObject("content", JsonObject.of());
        String body = content.containsKey("application/json")
                ? Json.encode(content.getJsonObject("application/json").getValue("example"))
                        .replace("tour/letters", "site/scratch")
                : content.isEmpty() ? "" : "value";
        String head = head(method, target, isData ? ann : SITE);
        assertThat(load.sample("", bytes(withBody(head, body))))
                .as(target)
                .startsWith(isData ? "HTTP/1.1 2" : "HTTP/1.1 ")
                .doesNotStartWith("HTTP/1.1 500");
        String stalled = body.isEmpty() ? head : withBody(head, LARGE.substring(0, isData ? LARGE.length() : 60_000));
        open(load, CONNECTIONS, "", bytes(withBody(head, body).repeat(REPETITIONS)), bytes(stalled));
    }

    @Test
    void servesOthersBesideRequestsWithoutTheirBodies() throws Exception {
        byte[] head = bytes(head("POST", EVENTS + "?key=ann/1", ann) + "Content-Length: 1000000\r\n\r\n");
        try (ScriptedConnections load =
                new ScriptedConnections(server.addresses().http())) {
            load.open(STALLED_BODIES, false, index -> List.of(head));
            load.assertOthersProgress(server);
        }
    }

    @TestFactory
    Stream<DynamicTest> servesOthersDuringFloodOfEachSocketOperation() {
        return ScriptedConnections.cases(
                server,
                server.addresses().http(),
                List.of(SocketOp.values()),
                SocketOp::text,
                GatewayIsolationIT::openOperation);
    }

    private static void openOperation(ScriptedConnections load, SocketOp op) throws Exception {
        String transaction = "'transaction':'" + new UUID(0, 1) + "',";
        // Has no default case, so that an operation without a message does not compile.
        String fields = switch (op) {
            case PUBLISH -> STREAM_FIELD + "'key':'ann/1','text':'value',";
            case SUBSCRIBE -> STREAM_FIELD + "'keyPrefix':'ann/','from':'earliest','permits':1000,";
            case WATCH -> "'table':'site/state','prefix':'ann/','permits':1,";
            case PRODUCER -> STREAM_FIELD + "'producer':'_p#',";
            case BEGIN -> STREAM_FIELD + "'lease':10,";
            case RESUME, STATUS -> STREAM_FIELD + transaction;
            case COMMIT, ABORT -> transaction;
            case JOIN -> "'group':'site/g#','streams':['site/events'],'permits':1000,";
            case PERMIT -> "'permits':1,";
            case ACK, NACK, RELEASE, EXTEND -> "'delivery':'d',";
            case AUTHENTICATE -> "'token':'" + server.annTicket() + "',";
            case UNSUBSCRIBE, PING -> "";
        };
        boolean needsAccount = EnumSet.of(SocketOp.BEGIN, SocketOp.RESUME, SocketOp.STATUS, SocketOp.JOIN)
                .contains(op);
        openSockets(load, needsAccount ? SITE : ann, op, fields, 2 * REPETITIONS);
    }

    /** The forms of an operation that use other resources than its plain form. */
    @TestFactory
    Stream<DynamicTest> servesOthersDuringCostlyVariant() {
        String headers = "'headers':[" + "{'name':'h'},".repeat(1_000) + "{'name':'h'}],";
        return Stream.of(
                requests("pages", head("GET", EVENTS + "?keyPrefix=ann/&limit=1000", ann), ""),
                requests(
                        "event streams", head("GET", EVENTS + "?keyPrefix=ann/&from=earliest", ann) + EVENT_STREAM, ""),
                requests("table watches", head("GET", TABLE + "/entries?prefix=ann/", ann) + EVENT_STREAM, ""),
                requests("searches", head("GET", EVENTS + "?keyPrefix=ann/none&from=last:50", ann), ""),
                requests("large values", head("PUT", TABLE + "/entry?key=ann/large", ann), LARGE),
                requests(
                        "lines with a long key",
                        head("POST", EVENTS + "?key=ann/" + "k".repeat(1_000), ann)
                                + "Content-Type: application/x-ndjson\r\n",
                        "1\n".repeat(20)),
                requests("console", head("GET", "/console/console.js", ann), ""),
                requests("probes", head("GET", "/health/ready", ann), ""),
                messages(
                        "searching subscriptions",
                        SocketOp.SUBSCRIBE,
                        "'keyPrefix':'ann/none','from':'last:50','permits':1,",
                        2 * REPETITIONS),
                messages("idle subscriptions", SocketOp.SUBSCRIBE, "'keyPrefix':'ann/','permits':0,", 50 * REPETITIONS),
                messages(
                        "many producers",
                        SocketOp.PUBLISH,
                        "'key':'ann/1','text':'v','producer':'_q#','sequence':1,",
                        2 * REPETITIONS),
                messages("many headers", SocketOp.PUBLISH, "'key':'ann/1','text':'v'," + headers, REPETITIONS),
                messages("large messages", SocketOp.PUBLISH, "'key':'ann/1','text':'" + LARGE + "',", 1));
    }

    @Test
    void servesOthersDuringReadsOfLargestEvent() throws Exception {
        createStream("large");
        try (HeadraceClient client = server.connect("site")) {
            client.writer(StreamName.of("site/large"), Serializers.utf8())
                    .write("€" + "\"".repeat(31 << 20))
                    .ignoreElement()
                    .blockingAwait();
        }
        String head = head("GET", "/v1/scopes/site/streams/large/events?from=earliest", SITE);
        try (ScriptedConnections load =
                new ScriptedConnections(server.addresses().http())) {
            assertThat(load.sample("", bytes(withBody(head, "")))).startsWith("HTTP/1.1 200");
            for (String request : List.of(withBody(head, ""), withBody(head + EVENT_STREAM, ""))) {
                open(load, 2, "", bytes(request), bytes(request));
            }
            openSockets(load, SITE, SocketOp.SUBSCRIBE, "'stream':'site/large','from':'earliest','permits':1,", 1);
            load.assertOthersProgress(server);
        }
    }

    /** The gateway's writers for all these producers would exceed the heap. */
    @Test
    @Tag("soak")
    void servesOthersBesideManyProducersOnManySegments() throws Exception {
        int rounds = 8;
        createStream("wide", 1_000);
        String grant = "{'stream':'site/wide','allow':['write']}";
        String issued =
                server.call(SITE, "POST", "/v1/tickets", "{'lifetime':3600,'subject':'ann','grants':[" + grant + "]}");
        String ticket = new JsonObject(issued).getString("ticket");
        List<TestWebSocketPeer> peers = new ArrayList<>();
        try {
            // Each round adds producers, and keeps the earlier ones active.
            for (int round = 1; round <= rounds; round++) {
                for (int i = 0; i < SOCKETS_PER_ROUND; i++) {
                    peers.add(server.socket(ticket));
                }
                for (int i = 0; i < peers.size() * PRODUCERS_PER_SOCKET; i++) {
                    int socket = i / PRODUCERS_PER_SOCKET;
                    peers.get(socket)
                            .send(JsonObject.of("op", "publish", "id", "p" + i, "stream", "site/wide", "text", "v")
                                    .put("producer", "_p" + i)
                                    .put("sequence", round - socket / SOCKETS_PER_ROUND));
                }
                server.assertOthersProgress();
                for (int i = 0; i < peers.size() * PRODUCERS_PER_SOCKET; i++) {
                    assertThat(peers.get(i / PRODUCERS_PER_SOCKET).next()).contains("\"op\"");
                }
            }
        } finally {
            peers.forEach(TestWebSocketPeer::close);
            server.assertNoOutOfMemory();
        }
    }

    /** The gateway's reads of all these segments would exceed its share of the segment store, if they outlasted their feeds. */
    @Test
    @Tag("soak")
    void servesOthersAfterSubscriberHasLeftManySegments() throws Exception {
        try (TestWebSocketPeer peer = TestWebSocketPeer.authorized(server.socketUri(), SITE)) {
            // One event loop may leave 40,000 reads in the partitions, so the other one needs its turn.
            subscribeAndLeave(peer, "left", 32);
        }
        try (TestWebSocketPeer peer = TestWebSocketPeer.authorized(server.socketUri(), SITE)) {
            subscribeAndLeave(peer, "right", 32);
        }
        server.assertOthersProgress();
    }

    private static void subscribeAndLeave(TestWebSocketPeer peer, String prefix, int streams) throws Exception {
        for (int i = 0; i < streams; i++) {
            createStream(prefix + i, 1_000);
            JsonObject subscribe = message("subscribe", "s")
                    .put("stream", "site/" + prefix + i)
                    .put("from", "latest");
            eventually(
                    "the feeds of earlier streams have closed",
                    () -> peer.send(subscribe).next(),
                    response -> !response.contains("has used its share"));
            assertThat(peer.send(message("unsubscribe", "s")).next()).contains("ended");
        }
    }

    /** Each page needs the ends of all segments. */
    @Test
    @Tag("soak")
    void servesOthersDuringPagesOfManySegments() throws Exception {
        createStream("paged", 1_000);
        byte[] page = bytes(withBody(head("GET", "/v1/scopes/site/streams/paged/events", SITE), ""));
        try (ScriptedConnections load =
                new ScriptedConnections(server.addresses().http())) {
            load.open(200, true, index -> Collections.nCopies(10, page));
            load.assertOthersProgress(server);
        }
    }

    /** The readers of all these members would exceed the heap. */
    @Test
    @Tag("soak")
    void servesOthersBesideManyMembersOnManySegments() throws Exception {
        createStream("grouped", 1_000);
        try (TestWebSocketPeer peer = TestWebSocketPeer.authorized(server.socketUri(), SITE)) {
            for (int i = 0; i < 150; i++) {
                peer.send(message("join", "j" + i)
                        .put("group", "site/wide" + i)
                        .put("streams", JsonArray.of("site/grouped"))
                        .put("permits", 1));
            }
            eventually("a member is rejected", peer::next, response -> response.contains("has used its share"));
            server.assertOthersProgress();
        }
    }

    private static void createStream(String name) throws Exception {
        createStream(name, 1);
    }

    private static void createStream(String name, int segments) throws Exception {
        server.call(
                SITE,
                "POST",
                "/v1/scopes/site/streams",
                "{'streamName':'" + name + "','scalingPolicy':{'type':'FIXED_NUM_SEGMENTS','minSegments':" + segments
                        + "}}");
    }

    private static DynamicTest requests(String name, String head, String body) {
        byte[] request = bytes(withBody(head, body));
        return dynamicTest(name, () -> {
            try (ScriptedConnections load =
                    new ScriptedConnections(server.addresses().http())) {
                assertThat(load.sample("", request)).startsWith("HTTP/1.1 20");
                open(load, 3 * CONNECTIONS, "", request, request);
                load.assertOthersProgress(server);
            }
        });
    }

    private static DynamicTest messages(String name, SocketOp op, String fields, int count) {
        return dynamicTest(name, () -> {
            try (ScriptedConnections load =
                    new ScriptedConnections(server.addresses().http())) {
                assertThat(openSockets(load, ann, op, STREAM_FIELD + fields, count))
                        .doesNotContain("\"status\":400");
                load.assertOthersProgress(server);
            }
        });
    }

    /** @param fields JSON members with single quotes and a trailing comma, in which {@code #} is the message's number */
    private static String openSockets(
            ScriptedConnections load, String authorization, SocketOp op, String fields, int count) throws Exception {
        String message = ("{" + fields + "'op':'" + op.text() + "','id':'#'}").replace('\'', '"');
        ByteArrayOutputStream frames = new ByteArrayOutputStream();
        for (int i = 0; i < count; i++) {
            frames.writeBytes(textFrame(message.replace("#", Integer.toString(i))));
        }
        String upgrade = upgradeRequest(authorization);
        String response = load.sample(upgrade, textFrame(message.replace("#", "0")));
        open(load, CONNECTIONS, upgrade, frames.toByteArray(), textFrame(LARGE));
        assertThat(response)
                .doesNotContain("\"status\":401", "\"status\":403", "\"status\":500", "is not a known field");
        return response;
    }

    private static void open(ScriptedConnections load, int connections, String upgrade, byte[] repeated, byte[] stalled)
            throws Exception {
        byte[] half = Arrays.copyOf(stalled, stalled.length / 2);
        load.open(connections, upgrade, true, index -> List.of(repeated));
        load.open(connections, upgrade, false, index -> List.of(repeated));
        load.open(connections, upgrade, false, index -> List.of(half));
    }

    /** Encodes a WebSocket text message with a mask of zeros (RFC 6455, section 5.2). */
    private static byte[] textFrame(String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        ByteBuffer frame = ByteBuffer.allocate(14 + bytes.length).put((byte) 0x81);
        if (bytes.length < 126) {
            frame.put((byte) (0x80 | bytes.length));
        } else if (bytes.length <= 0xffff) {
            frame.put((byte) 0xfe).putShort((short) bytes.length);
        } else {
            frame.put((byte) 0xff).putLong(bytes.length);
        }
        frame.putInt(0).put(bytes);
        return Arrays.copyOf(frame.array(), frame.position());
    }

    /** Returns the request that opens the gateway's WebSocket. */
    private static String upgradeRequest(String authorization) {
        return "GET /v1/socket HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
                + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n" + "Authorization: "
                + authorization + "\r\n\r\n";
    }

    private static String head(String method, String target, String authorization) {
        return method + " " + target + " HTTP/1.1\r\nHost: localhost\r\nAuthorization: " + authorization + "\r\n";
    }

    private static String withBody(String head, String body) {
        return head + "Content-Length: " + body.length() + "\r\n\r\n" + body;
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }
}
