/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.headrace.bridge.protocol.SocketOp;
import io.headrace.client.ClientOptions;
import io.headrace.client.Credentials;
import io.headrace.client.DeadLetter;
import io.headrace.client.EventPointer;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.StreamName;
import io.headrace.codecs.node.Endpoint;
import io.headrace.security.AccountEditor;
import io.headrace.security.Level;
import io.headrace.server.Server;
import io.headrace.server.node.StandaloneServer;
import io.headrace.server.ports.ServerAddresses;
import io.headrace.server.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.WebSocket;
import io.vertx.core.http.WebSocketClient;
import io.vertx.core.http.WebSocketClientOptions;
import io.vertx.core.http.WebSocketConnectOptions;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.PemTrustOptions;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Date;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the secured HTTP gateway with callers whose credentials or permissions are missing or revoked. */
@Tag("long")
final class HttpAuthorizationTest {
    private static final String ANONYMOUS = "";
    private static final String GUEST = "guest";
    private static final String READER = "reader";
    private static final String STREAM = "prn::/scope:s/stream:t";

    private static final String ORIGIN = "https://shop.example";

    /** The login endpoint requires no authentication. */
    private static final String LOGIN_PATH = "/v1/login";

    /** Paths available to any authenticated user. */
    private static final Set<String> AUTHENTICATED_PATHS =
            Set.of("/v1/socket", "/v1/search", "/v1/tickets", "/v1/openapi.json", "/v1/asyncapi.json");

    private final Vertx vertx = Vertx.vertx();

    @TempDir
    Path directory;

    private Server<ServerAddresses> server;
    private Endpoint address;
    private HttpClient http;
    private WebSocketClient sockets;
    private AccountEditor accounts;
    private String admin;

    @BeforeEach
    void start() throws Exception {
        startServer();
        accounts = new AccountEditor(directory.resolve("security/accounts"), 1);
        accounts.add(READER, READER);
        accounts.grant(READER, STREAM, Level.READ);
        accounts.add(GUEST, GUEST);
        awaitOk("/v1/openapi.json", GUEST);
    }

    private void startServer() throws Exception {
        server = StandaloneServer.start(Settings.resolve(
                Map.of(
                        "data", directory.toString(),
                        "controller-port", "0",
                        "store-port", "0",
                        "http-port", "0",
                        "http-origins", ORIGIN,
                        "security", "on"),
                Map.of(),
                null));
        address = Endpoint.parse(server.addresses().http());
        JsonObject ready = server.addresses().securityFields();
        admin = Files.readString(Path.of(ready.getString("passwordFile"))).strip();
        PemTrustOptions trust = new PemTrustOptions().addCertPath(ready.getString("trust"));
        http = vertx.createHttpClient(new HttpClientOptions().setSsl(true).setTrustOptions(trust));
        sockets = vertx.createWebSocketClient(
                new WebSocketClientOptions().setSsl(true).setTrustOptions(trust));
    }

    /** Polls because the server reloads accounts only periodically. */
    private void awaitOk(String path, String user) {
        eventually("access to " + path, () -> status(HttpMethod.GET, path, user), status -> status == 200);
    }

    @AfterEach
    void tearDown() {
        await(vertx.close());
        server.stop();
    }

    private static <T> T await(Future<T> future) {
        return future.toCompletionStage()
                .toCompletableFuture()
                .orTimeout(HANG_SECONDS, TimeUnit.SECONDS)
                .join();
    }

    private MultiMap headers(String user) {
        MultiMap headers = MultiMap.caseInsensitiveMultiMap();
        if (!user.isEmpty()) {
            String password = user.equals("admin") ? admin : user;
            headers.set(
                    HttpHeaders.AUTHORIZATION,
                    Credentials.password(user, password).authorization());
        }
        return headers;
    }

    private Future<HttpClientResponse> send(HttpMethod method, String path, MultiMap headers, JsonObject body) {
        return http.request(method, address.port(), address.host(), path).compose(request -> {
            request.headers().setAll(headers);
            return body.isEmpty()
                    ? request.send()
                    : request.putHeader(HttpHeaders.CONTENT_TYPE, "application/json")
                            .send(body.toBuffer());
        });
    }

    private int status(HttpMethod method, String path, String user) {
        return await(send(method, path, headers(user), new JsonObject()).map(HttpClientResponse::statusCode));
    }

    /** Retries on timeout. A timed-out request may still be applied, so 409 is accepted. */
    private void create(String path, JsonObject body) {
        int status;
        do {
            status = await(send(HttpMethod.POST, path, headers("admin"), body)).statusCode();
        } while (status == 503);
        assertThat(status).isIn(201, 409);
    }

    private void createStream(String name) {
        create("/v1/scopes", new JsonObject().put("scopeName", "s"));
        JsonObject scaling = new JsonObject().put("type", "FIXED_NUM_SEGMENTS").put("minSegments", 1);
        create("/v1/scopes/s/streams", new JsonObject().put("streamName", name).put("scalingPolicy", scaling));
    }

    private WebSocket socket(String user) {
        return await(sockets.connect(new WebSocketConnectOptions()
                .setHost(address.host())
                .setPort(address.port())
                .setURI("/v1/socket")
                .setHeaders(headers(user))
                .addSubProtocol(TestWebSocketPeer.JSON)));
    }

    private static JsonObject exchange(WebSocket socket, JsonObject message) {
        Promise<String> received = Promise.promise();
        await(socket.textMessageHandler(received::tryComplete).writeTextMessage(message.encode()));
        return new JsonObject(await(received.future()));
    }

    @Test
    void deniesUnauthorizedSocketOperations() {
        createStream("t");
        JsonObject fields = new JsonObject()
                .put("stream", "s/t")
                .put("table", "other/t")
                .put("group", "s/g")
                .put("permits", 1)
                .put("text", "event")
                .put("position", "none");
        Set<SocketOp> readOps = EnumSet.of(SocketOp.SUBSCRIBE, SocketOp.STATUS);
        // These operations refer to earlier state on the same connection, which does not exist here.
        Set<SocketOp> followUpOps = EnumSet.of(
                SocketOp.PERMIT,
                SocketOp.UNSUBSCRIBE,
                SocketOp.COMMIT,
                SocketOp.ABORT,
                SocketOp.ACK,
                SocketOp.NACK,
                SocketOp.RELEASE,
                SocketOp.EXTEND);
        for (String user : List.of(GUEST, READER)) {
            WebSocket socket = socket(user);
            for (SocketOp op : SocketOp.values()) {
                JsonObject message = TestWebSocketPeer.message(op.text(), op.text());
                op.fields().stream()
                        .filter(fields::containsKey)
                        .forEach(field -> message.put(field, fields.getValue(field)));
                if (op != SocketOp.PUBLISH && op.fields().contains("transaction")) {
                    message.put("transaction", new UUID(1, 2).toString());
                }
                if (op == SocketOp.PRODUCER) {
                    message.put("producer", "p");
                }
                if (op == SocketOp.PING) {
                    assertThat(exchange(socket, message).getString("op")).isEqualTo("pong");
                } else if (op == SocketOp.AUTHENTICATE) {
                    assertThat(exchange(socket, message.put("token", "invalid")).getInteger("status"))
                            .isEqualTo(401);
                } else if (followUpOps.contains(op)) {
                    assertThat(exchange(socket, message).getString("op"))
                            .as("%s by %s", op, user)
                            .isEqualTo("error");
                } else if (user.equals(GUEST) || !readOps.contains(op)) {
                    assertThat(exchange(socket, message).getInteger("status"))
                            .as("%s by %s", op, user)
                            .isEqualTo(403);
                }
            }
        }
    }

    @Test
    void deniesGroupAccessWithoutStreamPermission() throws Exception {
        createStream("t");
        createStream("secret");
        for (String stream : List.of("t", "secret")) {
            create(
                    "/v1/scopes/s/readergroups",
                    new JsonObject().put("readerGroupName", stream).put("streamList", List.of("s/" + stream)));
        }
        accounts.grant(READER, "prn::/scope:s", Level.READ);
        accounts.grant(READER, "prn::/scope:s/reader-group:*", Level.READ_UPDATE);
        awaitOk("/v1/scopes/s/readergroups/t/lag", READER);
        assertThat(status(HttpMethod.GET, "/v1/scopes/s/readergroups/secret/lag", READER))
                .isEqualTo(403);
        JsonObject preview = new JsonObject().put("to", "earliest").put("preview", true);
        assertThat(await(send(HttpMethod.POST, "/v1/scopes/s/readergroups/secret/reset", headers(READER), preview))
                        .statusCode())
                .isEqualTo(403);

        JsonObject removal = new JsonObject().put("reader", "r");
        assertThat(await(send(
                                HttpMethod.POST,
                                "/v1/scopes/s/readergroups/secret/remove-reader",
                                headers(READER),
                                removal))
                        .statusCode())
                .isEqualTo(403);

        WebSocket socket = socket(READER);
        JsonObject join = TestWebSocketPeer.message("join", "1").put("permits", 1);
        assertThat(exchange(socket, join.put("group", "s/secret")).getInteger("status"))
                .isEqualTo(403);
        assertThat(exchange(socket, join.put("group", "s/new").put("streams", List.of("s/secret")))
                        .getInteger("status"))
                .isEqualTo(403);
        assertThat(status(HttpMethod.GET, "/v1/scopes/s/readergroups/new", "admin"))
                .isEqualTo(404);
        JsonObject deadLettering = join.copy()
                .put("streams", List.of("s/t"))
                .put("onFailure", "deadLetter")
                .put("deadLetterStream", "s/secret");
        assertThat(exchange(socket, deadLettering).getInteger("status")).isEqualTo(403);
        assertThat(exchange(socket, join.put("streams", List.of("s/t"))).getString("op"))
                .isEqualTo("joined");
    }

    /** The member has no permits, so no delivery can trigger the check. Its policy could still copy the events to dead letters. */
    @Test
    void endsMembershipBeforeReadingStreamThatWasAddedToGroup() throws Exception {
        createStream("t");
        createStream("secret");
        accounts.grant(READER, "prn::/scope:s", Level.READ);
        accounts.grant(READER, "prn::/scope:s/reader-group:*", Level.READ_UPDATE);
        create("/v1/scopes/s/readergroups", JsonObject.of("readerGroupName", "g", "streamList", List.of("s/t")));
        awaitOk("/v1/scopes/s/readergroups/g/lag", READER);
        WebSocket socket = socket(READER);
        JsonObject join =
                TestWebSocketPeer.message("join", "1").put("group", "s/g").put("permits", 0);
        assertThat(exchange(socket, join).getString("op")).isEqualTo("joined");
        Promise<String> next = Promise.promise();
        socket.textMessageHandler(next::tryComplete);

        try (HeadraceClient client = HeadraceClient.connect(
                ClientOptions.of(URI.create(server.addresses().controller()))
                        .withCredentials(Credentials.password("admin", admin))
                        .withTrust(Path.of(server.addresses().securityFields().getString("trust"))))) {
            client.readerGroups("s")
                    .group("g")
                    .reconfigure(ReaderGroupConfiguration.of(StreamName.of("s/t"), StreamName.of("s/secret")))
                    .blockingAwait();
        }

        assertThat(new JsonObject(await(next.future())).getInteger("status")).isEqualTo(403);
    }

    @Test
    void fetchesOnlyWithPermissionsForGroupAndStreams() throws Exception {
        createStream("jobs");
        createStream("failed");
        create("/v1/scopes/s/readergroups", JsonObject.of("readerGroupName", "g", "streamList", List.of("s/jobs")));
        String fetch = "/v1/scopes/s/readergroups/g/fetch";
        JsonObject brief = JsonObject.of("wait", 1);
        Function<JsonObject, Integer> status = body ->
                await(send(HttpMethod.POST, fetch, headers(READER), body)).statusCode();
        JsonObject patient = JsonObject.of("wait", 50);
        accounts.grant(READER, "prn::/scope:s/reader-group:g", Level.READ);
        awaitOk("/v1/scopes/s/readergroups/g", READER);
        assertThat(status.apply(patient)).isEqualTo(403);

        accounts.grant(READER, "prn::/scope:s/stream:jobs", Level.READ);
        awaitOk("/v1/scopes/s/readergroups/g/lag", READER);
        assertThat(status.apply(brief)).isEqualTo(200);
        assertThat(status.apply(JsonObject.of("onFailure", "deadLetter", "deadLetterStream", "s/failed")))
                .isEqualTo(403);

        accounts.revoke(READER, "prn::/scope:s/stream:jobs");
        assertThat(status.apply(patient)).isEqualTo(403);
    }

    @Test
    void acceptsAnswersOnlyFromFetchingAccountWithItsPermissions() throws Exception {
        createStream("t");
        create(
                "/v1/scopes/s/streams",
                JsonObject.of(
                        "streamName",
                        "failed",
                        "format",
                        "RECORDS",
                        "scalingPolicy",
                        JsonObject.of("type", "FIXED_NUM_SEGMENTS", "minSegments", 1)));
        create("/v1/scopes/s/readergroups", JsonObject.of("readerGroupName", "g", "streamList", List.of("s/t")));
        create("/v1/scopes/s/streams/t/events", JsonObject.of("job", 1));
        String group = "/v1/scopes/s/readergroups/g";
        accounts.grant(READER, "prn::/scope:s/stream:failed", Level.READ_UPDATE);
        accounts.grant(READER, "prn::/scope:s/reader-group:g", Level.READ);
        awaitOk(group, READER);
        JsonObject options = JsonObject.of("onFailure", "deadLetter", "deadLetterStream", "s/failed", "wait", 50);
        JsonObject event = await(send(HttpMethod.POST, group + "/fetch", headers(READER), options)
                        .compose(HttpClientResponse::body))
                .toJsonObject()
                .getJsonArray("events")
                .getJsonObject(0);
        JsonObject delivery = JsonObject.of("delivery", event.getString("delivery"));
        BiFunction<String, String, Integer> answer =
                (kind, user) -> await(send(HttpMethod.POST, group + "/" + kind, headers(user), delivery))
                        .statusCode();

        assertThat(answer.apply("ack", "admin")).isEqualTo(409);
        assertThat(answer.apply("extend", READER)).isEqualTo(200);
        accounts.revoke(READER, "prn::/scope:s/stream:failed");
        eventually(() -> answer.apply("extend", READER) == 403);
        assertThat(answer.apply("nack", READER)).isEqualTo(403);
        assertThat(answer.apply("ack", READER)).isEqualTo(200);
    }

    @Test
    void replaysDeadLetterOnlyIfCallerMayChangeItsGroup() throws Exception {
        createStream("secret");
        JsonObject join =
                TestWebSocketPeer.message("join", "1").put("group", "s/closed").put("streams", List.of("s/secret"));
        assertThat(exchange(socket("admin"), join.put("permits", 0)).getString("op"))
                .isEqualTo("joined");
        JsonObject scaling = new JsonObject().put("type", "FIXED_NUM_SEGMENTS").put("minSegments", 1);
        create(
                "/v1/scopes/s/streams",
                new JsonObject()
                        .put("streamName", "failed")
                        .put("scalingPolicy", scaling)
                        .put("format", "RECORDS"));
        String failed = "/v1/scopes/s/streams/failed";
        List<JsonObject> forged = new DeadLetter(
                        new EventPointer("s/secret/0.#epoch.0", 0, 9), "s/closed", 1, "", Instant.EPOCH)
                .headers().stream()
                        .map(header ->
                                new JsonObject().put("name", header.name()).put("text", header.text()))
                        .toList();
        accounts.grant(READER, "prn::/scope:s/stream:failed", Level.READ_UPDATE);
        JsonObject letter = new JsonObject().put("text", "forged").put("headers", forged);
        awaitOk(failed, READER);
        assertThat(postStatus(failed + "/events?envelope=json", READER, letter)).isEqualTo(201);

        String replay = failed + "/dead-letters/replay";
        JsonObject toOrigin = new JsonObject().put("limit", 10);
        assertThat(postStatus(replay, READER, toOrigin)).isEqualTo(403);
        assertThat(postStatus(replay, READER, new JsonObject().put("to", "s/secret")))
                .isEqualTo(403);
        assertThat(listEvents("/v1/scopes/s/streams/secret/events?from=earliest"))
                .isEmpty();
        assertThat(listEvents(failed + "/dead-letters")).hasSize(1);
        assertThat(postStatus(replay, "admin", toOrigin)).isEqualTo(200);
        assertThat(listEvents("/v1/scopes/s/streams/secret/events?from=earliest"))
                .isEmpty();
        assertThat(listEvents(failed + "/dead-letters")).isEmpty();
    }

    private int postStatus(String path, String user, JsonObject body) {
        return await(send(HttpMethod.POST, path, headers(user), body)).statusCode();
    }

    private JsonArray listEvents(String path) {
        return new JsonObject(await(send(HttpMethod.GET, path, headers("admin"), new JsonObject())
                        .compose(HttpClientResponse::body)))
                .getJsonArray("events");
    }

    @Test
    void deniesUnauthorizedHttpOperations() throws Exception {
        String valid = Credentials.password(READER, READER).authorization();
        List<String> invalid = List.of(
                Credentials.password(READER, "wrong").authorization(),
                valid.substring(0, valid.length() / 2),
                nodeCredentials(
                        Files.readAllLines(directory.resolve("security/signing-keys"))
                                .get(0),
                        Instant.now().minusSeconds(60)),
                nodeCredentials("k".repeat(64), Instant.now().plusSeconds(600)));
        JsonObject contract =
                new JsonObject(await(send(HttpMethod.GET, "/v1/openapi.json", headers(GUEST), new JsonObject())
                        .compose(HttpClientResponse::body)));
        contract.getJsonObject("paths").forEach(entry -> {
            String path = entry.getKey().replaceAll("\\{[^}]*}", "x");
            for (String name : ((JsonObject) entry.getValue()).fieldNames()) {
                HttpMethod method = HttpMethod.valueOf(name.toUpperCase(Locale.ROOT));
                if (!name.equals("parameters") && !path.equals(LOGIN_PATH) && !path.equals("/v1/client.js")) {
                    assertThat(status(method, path, ANONYMOUS))
                            .as("%s %s without credentials", method, path)
                            .isEqualTo(401);
                    for (String credentials : invalid) {
                        MultiMap headers = headers(ANONYMOUS).set(HttpHeaders.AUTHORIZATION, credentials);
                        assertThat(await(send(method, path, headers, new JsonObject()))
                                        .statusCode())
                                .as("%s %s with %s", method, path, credentials)
                                .isEqualTo(401);
                    }
                    if (!AUTHENTICATED_PATHS.contains(path)) {
                        assertThat(status(method, path, GUEST))
                                .as("%s %s by a user without permissions", method, path)
                                .isEqualTo(403);
                    }
                }
            }
        });
        for (String path : List.of("/health", "/metrics", "/debug/process", "/debug/heap", "/nothing")) {
            assertThat(status(HttpMethod.GET, path, ANONYMOUS)).as(path).isEqualTo(401);
            assertThat(status(HttpMethod.GET, path, GUEST)).as(path).isEqualTo(403);
        }
    }

    /** Creates node credentials with the given signing key and expiry. */
    private static String nodeCredentials(String key, Instant expiry) throws JOSEException {
        SignedJWT token = new SignedJWT(
                new JWSHeader(JWSAlgorithm.HS512),
                new JWTClaimsSet.Builder()
                        .subject("node")
                        .audience("controller")
                        .expirationTime(Date.from(expiry))
                        .build());
        token.sign(new MACSigner(key));
        return "Node " + token.serialize();
    }

    /** Some non-admin users, such as the schema registry, must be able to create scopes. */
    @Test
    void preventsPrivilegeEscalationByScopeCreators() throws Exception {
        accounts.grant(GUEST, "prn::/", Level.READ_UPDATE);
        awaitOk("/v1/scopes", GUEST);
        JsonObject all = new JsonObject().put("resource", "prn::*").put("level", "READ_UPDATE");
        for (String path : List.of("/v1/accounts", "/v1/%61ccounts", "//v1/accounts", "/v1//accounts/")) {
            assertThat(status(HttpMethod.GET, path, GUEST)).as(path).isEqualTo(403);
            assertThat(await(send(HttpMethod.PUT, path + "/guest/permissions", headers(GUEST), all))
                            .statusCode())
                    .as(path)
                    .isEqualTo(403);
        }
        assertThat(status(HttpMethod.GET, "/v1/accounts", "admin")).isEqualTo(200);
    }

    @Test
    void allowsCorsPreflightWithoutCredentials() {
        MultiMap preflight = headers(ANONYMOUS).set("Origin", ORIGIN).set("Access-Control-Request-Method", "GET");
        assertThat(await(send(HttpMethod.OPTIONS, "/v1/scopes", preflight, new JsonObject()))
                        .getHeader("Access-Control-Allow-Headers"))
                .containsIgnoringCase("Authorization");
    }

    /** An ambiguous path must be interpreted the same way for authorization and routing. */
    @Test
    void preventsBypassThroughAmbiguousPaths() {
        create("/v1/scopes", new JsonObject().put("scopeName", "s"));
        for (String path : List.of(
                "/v1/health/../accounts",
                "/v1/health/%2e%2e/accounts",
                "/console/%2e%2e/metrics",
                "//v1/accounts",
                "/v1/login/../accounts",
                "/v1/health/%64etails",
                "/v1/scopes/s/",
                "/v1/scopes//s",
                "/v1/scopes/x/../s",
                "/v1/scopes/x%2f..%2fs")) {
            assertThat(status(HttpMethod.GET, path, ANONYMOUS)).as(path).isEqualTo(401);
            assertThat(status(HttpMethod.DELETE, path, GUEST)).as(path).isEqualTo(403);
        }
        assertThat(status(HttpMethod.valueOf("PURGE"), "/v1/scopes/s", GUEST)).isEqualTo(403);
        assertThat(status(HttpMethod.GET, "/v1/scopes/s", "admin")).isEqualTo(200);
    }

    /** A leftover watch would leak memory and close a connection that other requests have reused. */
    @Test
    void stopsWatchingCompletedRequest() throws Exception {
        createStream("t");
        createStream("u");
        accounts.grant(READER, "prn::/scope:s/stream:u", Level.READ);
        awaitOk("/v1/scopes/s/streams/u", READER);
        HttpClientResponse page =
                await(send(HttpMethod.GET, "/v1/scopes/s/streams/t/events", headers(READER), new JsonObject()));
        assertThat(page.statusCode()).isEqualTo(200);
        Promise<Void> closed = Promise.promise();
        HttpConnection connection = page.request().connection().closeHandler(nothing -> closed.tryComplete());
        // Once this socket closes, the server has rechecked all watches.
        Promise<Void> socketEnded = Promise.promise();
        WebSocket socket = socket(READER).closeHandler(nothing -> socketEnded.tryComplete());
        assertThat(exchange(
                                socket,
                                TestWebSocketPeer.message("subscribe", "1")
                                        .put("stream", "s/t")
                                        .put("permits", 1))
                        .getString("op"))
                .isEqualTo("subscribed");

        accounts.revoke(READER, STREAM);
        await(socketEnded.future());
        assertThat(status(HttpMethod.GET, "/v1/scopes/s/streams/u", READER)).isEqualTo(200);
        assertThat(closed.future().isComplete()).as("%s is closed", connection).isFalse();
    }

    @Test
    void closesLongLivedRequestsOnRevocation() throws Exception {
        createStream("t");
        Promise<Void> socketEnded = Promise.promise();
        Promise<String> received = Promise.promise();
        WebSocket socket = socket(READER);
        socket.textMessageHandler(received::tryComplete).closeHandler(nothing -> socketEnded.tryComplete());
        await(socket.writeTextMessage(TestWebSocketPeer.message("subscribe", "1")
                .put("stream", "s/t")
                .put("from", "latest")
                .put("permits", 1)
                .encode()));
        assertThat(await(received.future())).contains("subscribed");

        Promise<Void> eventsEnded = Promise.promise();
        HttpClientResponse events = await(send(
                        HttpMethod.GET,
                        "/v1/scopes/s/streams/t/events",
                        headers(READER).set(HttpHeaders.ACCEPT, "text/event-stream"),
                        new JsonObject())
                .onSuccess(response -> response.handler((Buffer event) -> {})
                        .endHandler(nothing -> eventsEnded.tryComplete())
                        .exceptionHandler(cause -> eventsEnded.tryComplete())));
        assertThat(events.statusCode()).isEqualTo(200);
        assertThat(socketEnded.future().isComplete()).isFalse();
        assertThat(eventsEnded.future().isComplete()).isFalse();

        accounts.revoke(READER, STREAM);
        await(socketEnded.future());
        await(eventsEnded.future());
        assertThat(status(HttpMethod.GET, "/v1/scopes/s/streams/t", READER)).isEqualTo(403);
    }

    @Test
    void preservesSessionsAndLogoutsAcrossRestart() throws Exception {
        MultiMap active = logIn();
        MultiMap ended = logIn();
        assertThat(sessionStatus(HttpMethod.GET, "/v1/openapi.json", ended)).isEqualTo(200);
        assertThat(sessionStatus(HttpMethod.DELETE, LOGIN_PATH, ended)).isEqualTo(204);
        assertThat(sessionStatus(HttpMethod.GET, "/v1/openapi.json", ended)).isEqualTo(401);
        server.stop();
        startServer();
        assertThat(sessionStatus(HttpMethod.GET, "/v1/openapi.json", ended)).isEqualTo(401);
        assertThat(sessionStatus(HttpMethod.GET, "/v1/openapi.json", active)).isEqualTo(200);
        assertThat(sessionStatus(HttpMethod.GET, "/metrics", active)).isEqualTo(403);
    }

    private MultiMap logIn() {
        JsonObject login = new JsonObject().put("user", GUEST).put("password", GUEST);
        String cookie = await(send(HttpMethod.POST, LOGIN_PATH, headers(ANONYMOUS), login))
                .getHeader("Set-Cookie");
        assertThat(cookie).contains("Secure", "SameSite=Strict").containsIgnoringCase("HttpOnly");
        return headers(ANONYMOUS).set("Cookie", cookie.substring(0, cookie.indexOf(';')));
    }

    /** Retries on timeout. */
    private int sessionStatus(HttpMethod method, String path, MultiMap session) {
        int status;
        do {
            status = await(send(method, path, session, new JsonObject())).statusCode();
        } while (status == 503);
        return status;
    }
}
