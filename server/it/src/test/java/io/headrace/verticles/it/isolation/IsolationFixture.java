/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it.isolation;

import static io.headrace.testkit.runner.HangLimit.HANG_LIMIT;
import static io.headrace.verticles.it.TestWebSocketPeer.message;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ClientOptions;
import io.headrace.client.Credentials;
import io.headrace.client.Event;
import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.security.AccountEditor;
import io.headrace.security.Level;
import io.headrace.testkit.process.ReadyLine;
import io.headrace.testkit.process.ServerProcess;
import io.headrace.verticles.it.TestWebSocketPeer;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A packaged server with a heap of 512 MiB, default limits and authentication, as behind a proxy that terminates TLS.
 *
 * <p>The accounts {@code site} and {@code other} each own the scope of their name, with the stream of records {@code events}
 * and the table {@code state}. Every password equals the user's name. The subjects {@code ann} and {@code bob} have tickets
 * of {@code site} for the key prefixes {@code ann/} and {@code bob/}. Tests misbehave as {@code ann} or {@code site}.
 */
final class IsolationFixture implements AutoCloseable {
    static final String STREAM = "events";
    static final String TABLE = "state";

    /** The number of events with the key {@code ann/0}, of 1 KB each. */
    static final int ANN_EVENTS = 1_000;

    /** The number of entries from {@code ann/0} on, of 1 KB each. */
    static final int ANN_ENTRIES = 20;

    private static final String VALUE = "v".repeat(1_000);

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final ServerProcess server;
    private final ReadyLine addresses;
    private final String annTicket;
    private final String bobTicket;
    private final String otherTicket;
    private int round;

    IsolationFixture(Path directory, String... options) throws Exception {
        Path file = directory.resolve("accounts");
        AccountEditor accounts = new AccountEditor(file, 1);
        accounts.add("admin", "admin");
        accounts.grant("admin", "prn::*", Level.READ_UPDATE);
        for (String account : List.of("site", "other")) {
            accounts.add(account, account);
            accounts.grant(account, "prn::/scope:" + account + "*", Level.READ_UPDATE);
        }
        List<String> arguments = new ArrayList<>(List.of("--security", "proxy", "--accounts", file.toString()));
        arguments.addAll(List.of(options));
        server = ServerProcess.standalone(
                "-Xmx512m", directory, directory.resolve("data"), arguments.toArray(String[]::new));
        try {
            addresses = server.awaitReady();
            createScope("site");
            createScope("other");
            fill("site", "bob", 10, 2);
            fill("site", "ann", ANN_EVENTS, ANN_ENTRIES);
            fill("other", "other", 10, 2);
            annTicket = ticket("site", "ann");
            bobTicket = ticket("site", "bob");
            otherTicket = ticket("other", "other");
        } catch (Exception | AssertionError e) {
            server.close();
            throw e;
        }
    }

    ReadyLine addresses() {
        return addresses;
    }

    String annTicket() {
        return annTicket;
    }

    /** Returns the {@code Authorization} header of an account. */
    static String authorization(String account) {
        return Credentials.password(account, account).authorization();
    }

    static String eventsPath(String scope) {
        return "/v1/scopes/" + scope + "/streams/" + STREAM + "/events";
    }

    static String tablePath(String scope) {
        return "/v1/scopes/" + scope + "/kvtables/" + TABLE;
    }

    /** Issues a ticket to read and write the keys that start with the subject and a slash. */
    String ticket(String account, String subject) throws Exception {
        String keys = "'keyPrefix':'" + subject + "/','allow':['read','write']";
        String body = "{'lifetime':3600,'subject':'%s','grants':[{'stream':'%s/%s',%s},{'table':'%s/%s',%s}]}"
                .formatted(subject, account, STREAM, keys, account, TABLE, keys);
        return new JsonObject(call(authorization(account), "POST", "/v1/tickets", body)).getString("ticket");
    }

    /** Sends a request that must succeed, and returns the response body. Single quotes become double quotes. */
    String call(String authorization, String method, String target, String body) throws Exception {
        return send(request(authorization, method, target, body));
    }

    HeadraceClient connect(String account) {
        return HeadraceClient.connect(ClientOptions.of(URI.create("tcp://" + addresses.controller()))
                .withLoops(1)
                .withDeadline(HANG_LIMIT)
                .withCredentials(Credentials.password(account, account)));
    }

    URI socketUri() {
        return URI.create("ws://" + addresses.http() + "/v1/socket");
    }

    /** Opens a WebSocket and logs in with a ticket. */
    TestWebSocketPeer socket(String ticket) throws InterruptedException {
        TestWebSocketPeer peer = new TestWebSocketPeer(true, TestWebSocketPeer.JSON, socketUri());
        awaitMessage(peer.send(message("authenticate", "a").put("token", ticket)), "authenticated");
        return peer;
    }

    /** Asserts that {@code bob} and {@code other} can write and read, also on new connections, without any error. */
    void assertOthersProgress() throws Exception {
        String value = "round-" + ++round + ".";
        try {
            useGateway("site", "bob/", "Bearer " + bobTicket, bobTicket, value);
            useGateway("other", "other/", authorization("other"), otherTicket, value);
            useJavaClient(value);
        } finally {
            assertNoOutOfMemory();
        }
    }

    void assertNoOutOfMemory() {
        assertThat(server.toString()).doesNotContain("OutOfMemoryError", "OutOfDirectMemoryError");
        assertThat(server.isAlive()).as(server::toString).isTrue();
    }

    @Override
    public void close() {
        server.close();
    }

    private void useGateway(String scope, String prefix, String authorization, String ticket, String value)
            throws Exception {
        String stream = scope + "/" + STREAM;
        String key = prefix + 0;
        assertThat(call(authorization, "GET", eventsPath(scope) + "?limit=5&keyPrefix=" + prefix, ""))
                .contains(VALUE);
        try (TestWebSocketPeer peer = socket(ticket)) {
            peer.send(message("subscribe", "s")
                    .put("stream", stream)
                    .put("keyPrefix", prefix)
                    .put("from", "latest")
                    .put("permits", 100)
                    .put("caughtUp", true));
            awaitMessage(peer, "caughtUp");
            call(authorization, "POST", eventsPath(scope) + "?key=" + key, "posted-" + value);
            awaitMessage(peer, "posted-" + value);
            peer.send(message("publish", "p")
                    .put("stream", stream)
                    .put("key", key)
                    .put("text", "sent-" + value));
            awaitMessage(peer, "sent-" + value);

            peer.send(message("watch", "w")
                    .put("table", scope + "/" + TABLE)
                    .put("prefix", prefix)
                    .put("permits", 100));
            awaitMessage(peer, VALUE);
            call(authorization, "PUT", tablePath(scope) + "/entry?key=" + key, "put-" + value);
            awaitMessage(peer, "put-" + value);
        }
    }

    private void useJavaClient(String value) {
        StreamName stream = StreamName.of("other/" + STREAM);
        try (HeadraceClient client = connect("other")) {
            client.writer(stream, Serializers.utf8())
                    .write("java", value)
                    .ignoreElement()
                    .blockingAwait();
            assertThat(client.reader(stream, Serializers.utf8())
                            .events()
                            .map(Event::value)
                            .contains(value)
                            .blockingGet())
                    .isTrue();
        }
    }

    private static void awaitMessage(TestWebSocketPeer peer, String expected) throws InterruptedException {
        String text;
        do {
            text = peer.next();
            assertThat(text).startsWith("{").doesNotContain("\"op\":\"error\"");
        } while (!text.contains(expected));
    }

    private void createScope(String scope) throws Exception {
        String admin = authorization("admin");
        call(admin, "POST", "/v1/scopes", "{'scopeName':'" + scope + "'}");
        call(
                admin,
                "POST",
                "/v1/scopes/" + scope + "/streams",
                "{'streamName':'" + STREAM
                        + "','format':'RECORDS','scalingPolicy':{'type':'FIXED_NUM_SEGMENTS','minSegments':1}}");
        call(
                admin,
                "POST",
                "/v1/scopes/" + scope + "/kvtables",
                "{'keyValueTableName':'" + TABLE + "','partitions':1,'primaryKeyBytes':16}");
    }

    private void fill(String scope, String subject, int events, int entries) throws Exception {
        String line = "{'key':'" + subject + "/0','text':'" + VALUE + "'}\n";
        send(request(authorization(scope), "POST", eventsPath(scope) + "?envelope=json", line.repeat(events))
                .header("Content-Type", "application/x-ndjson"));
        for (int i = 0; i < entries; i++) {
            call(authorization(scope), "PUT", tablePath(scope) + "/entry?key=" + subject + "/" + i, VALUE);
        }
    }

    private HttpRequest.Builder request(String authorization, String method, String target, String body) {
        return HttpRequest.newBuilder(URI.create("http://" + addresses.http() + target))
                .timeout(HANG_LIMIT)
                .header("Authorization", authorization)
                .method(method, BodyPublishers.ofString(body.replace('\'', '"')));
    }

    private String send(HttpRequest.Builder request) throws Exception {
        HttpResponse<String> response = http.send(request.build(), BodyHandlers.ofString());
        assertThat(response.statusCode())
                .as(() -> response + ": " + response.body() + server)
                .isLessThan(300);
        return response.body();
    }
}
