/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.verticles.it.TestWebSocketPeer.message;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.bridge.protocol.SocketOp;
import io.headrace.client.Credentials;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.codecs.record.RecordTrailer;
import io.headrace.formats.ReadPositionFormat;
import io.headrace.formats.StreamCursor;
import io.headrace.security.AccountEditor;
import io.headrace.security.Level;
import io.headrace.server.Server;
import io.headrace.server.node.StandaloneServer;
import io.headrace.server.ports.ServerAddresses;
import io.headrace.server.settings.Settings;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Attacks the keys of others with a ticket for the prefix {@code ann/}. Routes, operations and parameters come from the
 * contracts, so new ones are included. The keys, values and headers of others contain {@link #SECRET}.
 */
@Tag("long")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class TicketIsolationTest {
    private static final String SECRET = "secret";
    private static final String EVENTS = "/v1/scopes/s/streams/t/events";
    private static final String TABLE = "/v1/scopes/s/kvtables/t";
    private static final String ADMIN = Credentials.password("admin", "admin").authorization();
    private static final String ANN_GRANTS = "{'stream':'s/t','keyPrefix':'ann/','allow':['read','write']},"
            + "{'table':'s/t','keyPrefix':'ann/','allow':['read','write']}";

    /** Keys on both sides of the prefix, some of which the attacker knows. */
    private static final List<String> OTHER_KEYS = List.of("amy-secret", "ann", "ann0secret", "bob", "bob-secret");

    private static final List<String> GUESSES = List.of("", "a", "ann", "ann\0", "bob", "ann/../bob");

    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private Server<ServerAddresses> server;
    private AccountEditor accounts;
    private String ann;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        accounts = new AccountEditor(directory.resolve("accounts"), 1);
        for (String user : List.of("admin", "backend")) {
            accounts.add(user, user);
        }
        accounts.grant("admin", "prn::*", Level.READ_UPDATE);
        accounts.grant("backend", "prn::*", Level.READ_APPEND);
        Map<String, String> settings =
                new HashMap<>(Map.of("controller-port", "0", "store-port", "0", "http-port", "0", "security", "proxy"));
        settings.put("data", directory.resolve("data").toString());
        settings.put("accounts", directory.resolve("accounts").toString());
        server = StandaloneServer.start(Settings.resolve(settings, Map.of(), null));
        admin("POST", "/v1/scopes", "{'scopeName':'s'}");
        createStream("t", "RECORDS");
        createTable("t");
        admin("POST", "/v1/scopes/s/readergroups", "{'readerGroupName':'t','streamList':['s/t']}");
        admin("POST", EVENTS, SECRET);
        admin("POST", EVENTS + "?key=bob", SECRET.repeat(100_000));
        for (String key : OTHER_KEYS) {
            write(key, SECRET);
        }
        write("ann/1", "own");
        ann = ticket(ADMIN, "ann", ANN_GRANTS);
    }

    @AfterAll
    void stop() {
        server.stop();
    }

    @Test
    void confinesEveryRouteToGrantedKeys() throws Exception {
        List<?> before = dataOfOthers();
        Set<String> admitted = new TreeSet<>();
        JsonObject paths = new JsonObject(admin("GET", "/v1/openapi.json", "")).getJsonObject("paths");
        for (String route : paths.fieldNames()) {
            JsonObject item = paths.getJsonObject(route);
            for (String method : item.fieldNames()) {
                if (item.getValue(method) instanceof JsonObject operation && !route.matches(".*\\.js(on)?")) {
                    List<String> names = Stream.of(item, operation)
                            .flatMap(part -> objects(part, "parameters"))
                            .filter(parameter -> "query".equals(parameter.getString("in")))
                            .map(parameter -> parameter.getString("name"))
                            .filter(name -> !name.equals("ticket"))
                            .toList();
                    if (attackRoute(method.toUpperCase(Locale.ROOT), route, names)) {
                        admitted.add(method + " " + route.substring(route.lastIndexOf('/')));
                    }
                }
            }
        }

        assertThat(dataOfOthers()).isEqualTo(before);
        assertThat(admitted)
                .containsExactlyInAnyOrder(
                        "get /events",
                        "post /events",
                        "get /entries",
                        "get /entry",
                        "put /entry",
                        "delete /entry",
                        "get /search",
                        "delete /login");
    }

    /** Returns whether any request has succeeded. */
    private boolean attackRoute(String method, String route, List<String> parameters) throws Exception {
        String path = route.replace("{scope}", "s").replace("{key}", "bob").replaceAll("\\{\\w+}", "t");
        admin("PUT", TABLE + "/entry?key=ann/2", "own");
        boolean hasSucceeded = false;
        for (Map<String, String> fields : attacks(parameters)) {
            String target = path
                    + fields.entrySet().stream()
                            .map(field -> field.getKey() + "=" + URLEncoder.encode(field.getValue(), UTF_8))
                            .collect(Collectors.joining("&", "?", ""));
            HttpResponse<String> response = asAnn(method, target, method.startsWith("P") ? "{}" : "");
            assertThat(response.statusCode()).as("%s %s", method, target).isLessThan(500);
            assertNoSecret(target, response.headers().map() + response.body());
            hasSucceeded |= response.statusCode() < 300;
        }
        return hasSucceeded;
    }

    /** Sets each parameter to each guess, alone and together with each way to select the attacker's own keys. */
    private static Set<Map<String, String>> attacks(Collection<String> names) {
        Set<Map<String, String>> attacks = new LinkedHashSet<>();
        for (Map<String, String> own : List.of(
                Map.<String, String>of(),
                Map.of("key", "ann/2"),
                Map.of("keyPrefix", "ann/"),
                Map.of("prefix", "ann/"),
                Map.of("from", "ann/", "to", "ann/z"))) {
            if (names.containsAll(own.keySet())) {
                attacks.add(own);
                names.forEach(name -> guessesFor(name).forEach(guess -> {
                    Map<String, String> fields = new TreeMap<>(own);
                    fields.put(name, guess);
                    attacks.add(fields);
                }));
            }
        }
        return attacks;
    }

    private static List<String> guessesFor(String name) {
        if (name.endsWith("Base64")) {
            return GUESSES.stream().map(guess -> base64(guess.getBytes(UTF_8))).toList();
        }
        return switch (name) {
            case "key", "keyPrefix", "routingKey", "prefix", "to" -> GUESSES;
            case "from" -> List.of("", "a", "ann", "earliest", "last:100");
            case "after" -> List.of("YQ.", "YQAAAAAAAAAAAAAAAAAAAA.");
            case "header" -> List.of("h");
            default -> List.of("bob", "true");
        };
    }

    @Test
    void confinesEverySocketOperationToGrantedKeys() throws Exception {
        List<?> before = dataOfOthers();
        Set<SocketOp> admitted = EnumSet.noneOf(SocketOp.class);
        for (SocketOp op : SocketOp.values()) {
            JsonObject base = validMessage(op);
            List<String> names = op.fields().stream()
                    .filter(name -> name.equals("from") || !base.containsKey(name))
                    .toList();
            for (Map<String, String> fields : attacks(names)) {
                try (TestWebSocketPeer peer = socket(ann)) {
                    JsonObject request = base.copy();
                    fields.forEach(request::put);
                    JsonObject response = peer.send(request).nextJson();
                    assertNoSecret(request, response.encode());
                    assertThat(response.getInteger("status", 200))
                            .as("%s", request)
                            .isLessThan(500);
                    if (!response.getString("op").equals("error")) {
                        admitted.add(op);
                        if (op == SocketOp.SUBSCRIBE || op == SocketOp.WATCH) {
                            readUntil(peer::next, op == SocketOp.WATCH ? "\"position\"" : "caughtUp");
                        }
                    }
                }
            }
        }

        assertThat(dataOfOthers()).isEqualTo(before);
        assertThat(admitted)
                .containsExactlyInAnyOrder(
                        SocketOp.PUBLISH, SocketOp.SUBSCRIBE, SocketOp.PRODUCER, SocketOp.PING, SocketOp.WATCH);
    }

    private static JsonObject validMessage(SocketOp op) {
        JsonObject fields =
                json("{'stream':'s/t','table':'s/t','group':'s/t','permits':1000,'text':'e','caughtUp':true}");
        if (op == SocketOp.SUBSCRIBE) {
            fields.put("from", "earliest");
        } else if (op != SocketOp.PUBLISH) {
            fields.put("producer", "_p").put("transaction", new UUID(1, 2).toString());
        }
        fields.fieldNames().retainAll(op.fields());
        return message(op.text(), "x").mergeIn(fields);
    }

    @Test
    void deliversOnlyGrantedKeysFromSharedReads() throws Exception {
        try (TestWebSocketPeer everything = socket(ticket(ADMIN, "", "{'stream':'s/t'},{'table':'s/t'}"));
                TestWebSocketPeer page = socket(ann);
                Stream<String> events =
                        eventSource(EVENTS + "?keyPrefix=ann/&from=earliest").body();
                Stream<String> changes =
                        eventSource(TABLE + "/entries?prefix=ann/").body()) {
            everything
                    .send(validMessage(SocketOp.SUBSCRIBE))
                    .send(validMessage(SocketOp.WATCH).put("id", "w"));
            readUntil(
                    page.send(validMessage(SocketOp.WATCH).put("id", "w").put("prefix", "ann/"))::next, "\"position\"");
            readUntil(page.send(validMessage(SocketOp.SUBSCRIBE).put("keyPrefix", "ann/"))::next, "caughtUp");

            write("cy-secret", SECRET);
            admin("DELETE", TABLE + "/entries/cy-secret", "");
            write("ann/3", "live-value");

            for (Callable<String> source : List.<Callable<String>>of(
                    page::next, page::next, events.iterator()::next, changes.iterator()::next)) {
                readUntil(source, "live-value");
            }
        }
        for (String target :
                List.of(EVENTS + "?", EVENTS + "?key=bob", TABLE + "/entries?", TABLE + "/entries?prefix=ann")) {
            assertThat(eventSource(target).statusCode()).as(target).isEqualTo(403);
        }
    }

    @Test
    void storesNothingOfRequestWithOneForeignKey() throws Exception {
        String own = "{'key':'ann/1','text':'partial'}";
        for (String foreign : List.of("{'key':'bob','text':'partial'}", "{'text':'partial'}")) {
            for (String query : List.of("", "&producer=_batch&sequence=1", "&expected=new")) {
                String lines = (own + "\n").repeat(query.isEmpty() ? 1_500 : 1) + foreign;
                assertThat(send(
                                        request("POST", EVENTS + "?envelope=json" + query, lines)
                                                .header("Content-Type", "application/x-ndjson"),
                                        "Bearer " + ann)
                                .statusCode())
                        .isEqualTo(403);
            }
            try (TestWebSocketPeer peer = socket(ann)) {
                peer.send(json("{'op':'publish','stream':'s/t','events':[" + own + "," + foreign + "]}"));
                assertThat(peer.nextJson().getInteger("status")).isEqualTo(403);
            }
        }
        assertThat(asAnn("POST", EVENTS + "?keyField=k", "{'k':'bob','partial':1}")
                        .statusCode())
                .isEqualTo(403);
        for (String repeated : List.of("?key=ann/1&key=bob", "?key=ann/1&KEY=bob", "?key=ann/1;key=bob")) {
            assertThat(asAnn("POST", EVENTS + repeated, "partial").statusCode()).isEqualTo(400);
            assertThat(asAnn("GET", TABLE + "/entry" + repeated, "").statusCode())
                    .isEqualTo(400);
        }
        assertThat(admin("GET", EVENTS + "?limit=1000", "").contains("partial")).isFalse();
    }

    /** The attacker's first value is a frame header whose length reaches to the end of the attacker's second record. */
    @Test
    void rejectsPositionThatWouldWrapOtherEvents() throws Exception {
        createStream("framed", "RECORDS");
        String ticket = ticket(ADMIN, "ann", "{'stream':'s/framed','key':'ann'}");
        String events = "/v1/scopes/s/streams/framed/events";
        int header = 8;
        int size = header + 8 + new RecordTrailer(false, 0, UTF_8.encode("ann"), List.of()).encode().length;
        try (TestWebSocketPeer writer = socket(ticket(ADMIN, "all", "{'stream':'s/framed','allow':['write']}"))) {
            String frame = base64(
                    ByteBuffer.allocate(header).putLong(3L * size - 2 * header).array());
            writer.send(json("{'op':'publish','id':'p','stream':'s/framed','events':[{'key':'ann','base64':'" + frame
                    + "'},{'key':'bob','text':'a secret'},{'key':'ann','text':'own text'}]}"));
            assertThat(writer.next()).contains("published");
        }
        StreamName stream = StreamName.of("s/framed");

        StreamCut cut = new StreamCut(stream, Map.of(0L, (long) header));
        StreamCursor cursor = StreamCursor.of(cut);
        StreamCursor tail = StreamCursor.of(new StreamCut(stream, Map.of(0L, 3L * size)));
        for (String from : List.of(
                cursor.toString(), ReadPositionFormat.format(cut), "last:1~" + tail + "~" + cursor + "~" + cursor)) {
            HttpResponse<String> page = send(
                    request("GET", events + "?key=ann&from=" + URLEncoder.encode(from, UTF_8), ""), "Bearer " + ticket);
            assertNoSecret(from, page.body());
            assertThat(page.statusCode()).as(from).isGreaterThanOrEqualTo(400);
            try (TestWebSocketPeer peer = socket(ticket)) {
                peer.send(validMessage(SocketOp.SUBSCRIBE)
                        .put("stream", "s/framed")
                        .put("key", "ann")
                        .put("from", from));
                readUntil(peer::next, "\"status\":400");
            }
        }
        StreamCursor genuine = StreamCursor.of(new StreamCut(stream, Map.of(0L, (long) size)));
        assertThat(send(request("GET", events + "?key=ann&from=" + genuine, ""), "Bearer " + ticket)
                        .body())
                .contains("own text");
    }

    @Test
    void separatesProducersBySubject() throws Exception {
        JsonObject publish = json("{'op':'publish','stream':'s/t','producer':'_same','key':'bob','text':'e'}");
        String grant = "{'stream':'s/t','key':'bob','allow':['write']}";
        try (TestWebSocketPeer bob = socket(ticket(ADMIN, "bob", grant))) {
            assertThat(bob.send(publish.put("sequence", 1)).next()).contains("published");

            assertThat(new JsonObject(asAnn("POST", EVENTS + "/last-sequence?producer=_same", "")
                                    .body())
                            .getLong("last"))
                    .isZero();
            for (int sequence = 1; sequence <= 2; sequence++) {
                assertThat(asAnn("POST", EVENTS + "?key=ann/1&producer=_same&sequence=" + sequence, "e")
                                .statusCode())
                        .isEqualTo(201);
            }
            assertThat(asAnn("POST", EVENTS + "/last-sequence?producer=named", "")
                            .statusCode())
                    .isEqualTo(403);

            assertThat(bob.send(publish.put("sequence", 2)).next())
                    .contains("published")
                    .doesNotContain("duplicate");
        }
        try (TestWebSocketPeer renewed = socket(ticket(ADMIN, "bob", grant + ",{'table':'s/t'}"))) {
            assertThat(renewed.send(publish).next()).contains("duplicate");
        }
    }

    @Test
    void separatesTableWritersByAccountAndSubject() throws Exception {
        String entry = TABLE + "/entry?key=ann/3";
        String numbered = entry + "&writer=same&sequence=";
        String other = "Bearer " + ticket(ADMIN, "other", ANN_GRANTS);
        admin("PUT", numbered + 9, "admin");
        bodyOf(send(request("PUT", numbered + 9, "other"), other));
        assertThat(admin("GET", entry, "")).isEqualTo("other");

        bodyOf(asAnn("PUT", numbered + 1, "ann"));
        assertThat(admin("GET", entry, "")).isEqualTo("ann");
    }

    @Test
    void rejectsRenewalThatOmitsKeysInUse() throws Exception {
        try (TestWebSocketPeer peer = socket(ann)) {
            readUntil(peer.send(validMessage(SocketOp.SUBSCRIBE).put("key", "ann/none"))::next, "caughtUp");

            assertThat(authenticate(peer, ticket(ADMIN, "ann", "{'stream':'s/t','key':'ann/1'}")))
                    .contains("\"status\":403");
            assertThat(authenticate(peer, ticket(ADMIN, "ann", ANN_GRANTS))).contains("authenticated");
        }
    }

    @Test
    void servesJavaScriptClientAcrossRenewal(@TempDir Path logs) throws Exception {
        List<String> command = ExternalProgram.nodeCommand(logs);
        command.addAll(List.of(
                "src/test/resources/io/headrace/verticles/it/ticket.mjs",
                "http://" + server.addresses().http(),
                ADMIN,
                "[" + ANN_GRANTS.replace('\'', '"') + "]"));
        try (ExternalProgram program = ExternalProgram.start(logs, command)) {
            assertThat(program.awaitOutput().lines()).contains("passed");
        }
    }

    @Test
    void endsWithItsStreamOrTable() throws Exception {
        createStream("brief", "RECORDS");
        createTable("brief");
        String stream = "/v1/scopes/s/streams/brief";
        String table = "/v1/scopes/s/kvtables/brief";
        String ofStream = new JsonObject(admin("POST", stream + "/tickets", "")).getString("ticket");
        String ofTable = ticket(ADMIN, "", "{'table':'s/brief'}");
        try (TestWebSocketPeer first = socket(ofStream);
                TestWebSocketPeer second = socket(ofTable)) {
            admin("PUT", stream + "/state", "{'streamState':'SEALED'}");
            admin("DELETE", stream, "");
            admin("DELETE", table, "");
            assertThat(send(request("GET", table, ""), "Bearer " + ofTable).statusCode())
                    .isEqualTo(401);
            assertThat(send(request("POST", stream + "/tickets", ""), ADMIN).statusCode())
                    .isEqualTo(404);
            createStream("brief", "RECORDS");
            createTable("brief");

            assertThat(send(request("GET", stream, ""), "Bearer " + ofStream).body())
                    .contains("401", "ticket has ended because stream s/brief was deleted");
            assertThat(send(request("GET", table, ""), "Bearer " + ofTable).body())
                    .contains("401", "ticket has ended because table s/brief was deleted");
            assertThat(List.of(first.next(), second.next())).containsOnly("closed 4401");
        }
    }

    @Test
    void neverExceedsItsIssuer() throws Exception {
        String backend = Credentials.password("backend", "backend").authorization();
        assertThat(issue(backend, "ann", ANN_GRANTS).statusCode()).isEqualTo(403);
        assertThat(issue("Bearer " + ann, "ann", ANN_GRANTS).statusCode()).isEqualTo(403);
        String ticket = ticket(backend, "ann", "{'stream':'s/t','allow':['write']},{'table':'s/t','key':'ann/none'}");
        try (TestWebSocketPeer peer = socket(ticket)) {
            readUntil(peer.send(validMessage(SocketOp.WATCH).put("key", "ann/none"))::next, "\"position\"");

            accounts.grant("backend", "prn::*", Level.APPEND);

            readUntil(peer::next, "closed 1008");
            assertThat(send(request("POST", EVENTS + "?key=ann/1", "e"), "Bearer " + ticket)
                            .statusCode())
                    .isEqualTo(201);
        }
    }

    @Test
    void explainsInvalidGrantsAndForgedTickets() throws Exception {
        createStream("values", "VALUES");
        Map<String, String> errors = Map.of(
                "",
                "must have 1 to 32 elements",
                "{'stream':'s/values','key':'ann'}",
                "because it stores none",
                "{'table':'s/missing'}",
                "does not exist",
                "{'stream':'s/t_kvtable'}",
                "must be SCOPE/NAME",
                "{'stream':'s/t','keyPrefix':''}",
                "must not be empty",
                "{'stream':'s/t','key':null}",
                "must be a string",
                "{'table':'s/t','prefix':'ann/'}",
                "is not a known field",
                "{'table':'s/t','allow':['delete']}",
                "must contain read, write or both",
                "{'stream':'s/t','allow':['write']}",
                "is required to write to a stream",
                String.join(",", Collections.nCopies(5, "{'stream':'s/t','key':'" + "k".repeat(1_000) + "'}")),
                "at most 6000 characters");
        for (Map.Entry<String, String> error : errors.entrySet()) {
            assertThat(issue(ADMIN, "", error.getKey()).body()).contains(error.getValue());
        }

        String wide = ticket(ADMIN, "ann", "{'stream':'s/t'}");
        String forged = wide.substring(0, wide.lastIndexOf('.')) + ann.substring(ann.lastIndexOf('.'));
        assertThat(send(request("GET", EVENTS, ""), "Bearer " + forged).body())
                .contains("401", "ticket is malformed or was not issued by this cluster");
    }

    /** Also looks for the three alignments of the secret in base64. */
    private static void assertNoSecret(Object request, String response) {
        assertThat(response).as("response to %s", request).doesNotContain(SECRET, "c2VjcmV0", "NlY3Jld", "zZWNyZX");
    }

    private static void readUntil(Callable<String> source, String end) throws Exception {
        String text;
        do {
            text = source.call();
            assertNoSecret("a running read", text);
        } while (!text.contains(end));
    }

    private List<?> dataOfOthers() throws Exception {
        JsonObject events = new JsonObject(admin("GET", EVENTS + "?limit=1000", ""));
        assertThat(events.getBoolean("caughtUp")).isTrue();
        return Stream.concat(
                        objects(events, "events"),
                        objects(new JsonObject(admin("GET", TABLE + "/entries", "")), "entries"))
                .filter(item -> !item.getString("key", "").startsWith("ann/"))
                .toList();
    }

    private static Stream<JsonObject> objects(JsonObject parent, String name) {
        return parent.getJsonArray(name, new JsonArray()).stream().map(JsonObject.class::cast);
    }

    private void createStream(String name, String format) throws Exception {
        admin(
                "POST",
                "/v1/scopes/s/streams",
                "{'streamName':'" + name + "','format':'" + format
                        + "','scalingPolicy':{'type':'FIXED_NUM_SEGMENTS','minSegments':1}}");
    }

    private void createTable(String name) throws Exception {
        admin(
                "POST",
                "/v1/scopes/s/kvtables",
                "{'keyValueTableName':'" + name + "','partitions':1,'primaryKeyBytes':16}");
    }

    private void write(String key, String value) throws Exception {
        admin(
                "POST",
                EVENTS + "?envelope=json",
                "{'key':'%s','text':'%s','headers':[{'name':'h','text':'%s'}]}".formatted(key, value, value));
        admin("PUT", TABLE + "/entry?key=" + key, value);
    }

    private HttpResponse<String> issue(String issuer, String subject, String grants) throws Exception {
        return send(
                request(
                        "POST",
                        "/v1/tickets",
                        "{'lifetime':3600,'subject':'" + subject + "','grants':[" + grants + "]}"),
                issuer);
    }

    private String ticket(String issuer, String subject, String grants) throws Exception {
        return new JsonObject(bodyOf(issue(issuer, subject, grants))).getString("ticket");
    }

    private TestWebSocketPeer socket(String ticket) throws Exception {
        TestWebSocketPeer peer = new TestWebSocketPeer(
                true,
                TestWebSocketPeer.JSON,
                URI.create("ws://" + server.addresses().http() + "/v1/socket"));
        assertThat(authenticate(peer, ticket)).contains("authenticated");
        return peer;
    }

    private static String authenticate(TestWebSocketPeer peer, String ticket) throws Exception {
        peer.send(message("authenticate", "a").put("token", ticket));
        JsonObject response;
        do {
            response = peer.nextJson();
        } while (!response.getString("id").equals("a"));
        return response.encode();
    }

    private HttpResponse<Stream<String>> eventSource(String target) throws Exception {
        return HTTP.send(
                request("GET", target + "&ticket=" + ann, "")
                        .header("Accept", "text/event-stream")
                        .build(),
                BodyHandlers.ofLines());
    }

    private String admin(String method, String target, String body) throws Exception {
        return bodyOf(send(request(method, target, body), ADMIN));
    }

    private HttpResponse<String> asAnn(String method, String target, String body) throws Exception {
        return send(request(method, target, body), "Bearer " + ann);
    }

    private static String bodyOf(HttpResponse<String> response) {
        assertThat(response.statusCode()).as(response::body).isLessThan(300);
        return response.body();
    }

    private HttpRequest.Builder request(String method, String target, String body) {
        return HttpRequest.newBuilder(URI.create("http://" + server.addresses().http() + target))
                .method(method, BodyPublishers.ofString(body.replace('\'', '"')));
    }

    private static HttpResponse<String> send(HttpRequest.Builder request, String authorization) throws Exception {
        return HTTP.send(request.header("Authorization", authorization).build(), BodyHandlers.ofString());
    }

    private static JsonObject json(String singleQuoted) {
        return new JsonObject(singleQuoted.replace('\'', '"'));
    }

    private static String base64(byte[] bytes) {
        return Base64.getEncoder().encodeToString(bytes);
    }
}
