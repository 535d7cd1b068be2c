/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.runner.Prerequisites.missingProgram;
import static io.headrace.testkit.runner.Prerequisites.requireProgram;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.EventWriter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyValueTable;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableKeySerializer;
import io.headrace.client.TableName;
import io.headrace.server.TestServer;
import io.headrace.testkit.net.FaultProxy;
import io.reactivex.rxjava3.core.Flowable;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the gateway with the WebSocket and EventSource clients of a real browser and of Node.js, and with the Python example. Each test is skipped
 * if its program is not installed.
 */
@Tag("long")
final class ExternalClientsIT {
    private static final int COUNT = 20;
    private static final int KEYS = 4;

    @TempDir
    Path temporary;

    private final String scope = "scope-" + UUID.randomUUID();
    private PageServer pages;
    private TestServer server;
    private HeadraceClient client;
    private FaultProxy forwarder;

    @BeforeEach
    void startServer() throws Exception {
        pages = new PageServer();
        server = TestServer.with(temporary.resolve("data"), Map.of("http-origins", pages.origin()));
        client = HeadraceClient.connect(server.controller());
        client.administration().createScope(scope).ignoreElement().blockingAwait();
        for (String stream : List.of("plain", "numbered", "binary", "tail", "other", "foreign")) {
            client.administration()
                    .createStream(stream(stream), StreamConfiguration.fixed(2))
                    .ignoreElement()
                    .blockingAwait();
        }
        forwarder = FaultProxy.to(server.http().getPort());
    }

    @AfterEach
    void stopServer() throws Exception {
        forwarder.close();
        client.close();
        server.close();
        pages.close();
    }

    private StreamName stream(String name) {
        return new StreamName(scope, name);
    }

    private JsonObject config() {
        URI http = server.http();
        return new JsonObject()
                .put("socket", "ws://" + http.getAuthority() + "/v1/socket")
                .put("http", http.toString())
                .put("cuttable", "http://127.0.0.1:" + forwarder.port())
                .put("scope", scope);
    }

    @Test
    void servesBrowserOnlyFromAllowedOrigin() throws Exception {
        Optional<Path> browser = ExternalProgram.findBrowser();
        requireProgram(browser.isPresent(), "neither Chromium nor Chrome is on the PATH");
        try (PageServer foreign = new PageServer()) {
            foreign.configure(config(), () -> {});
            pages.configure(config().put("foreign", foreign.origin()), forwarder::dropConnections);
            List<String> command =
                    BrowserPage.command(browser.get(), temporary.resolve("browser"), pages.origin() + "/page.html");
            try (ExternalProgram program = ExternalProgram.start(temporary, command)) {
                JsonObject rejected = await(program, foreign.result());
                assertThat(rejected.getString("socket")).isEqualTo("refused");
                assertThat(rejected.getString("tail")).isEqualTo("refused");
                assertThat(rejected.getString("read")).isEqualTo("refused");
                assertThat(rejected.getString("publish")).isEqualTo("opaque");
                verifyReport(await(program, pages.result()));
                assertThat(stored("foreign")).isEmpty();
            }
        }
    }

    /** An EventSource reconnects indefinitely unless it receives a terminal status. */
    @Test
    void stopsEventSourceAtEndOfStream() throws Exception {
        Optional<Path> browser = ExternalProgram.findBrowser();
        requireProgram(browser.isPresent(), "neither Chromium nor Chrome is on the PATH");
        client.administration().sealStream(stream("other")).blockingAwait();
        try (BrowserPage page =
                BrowserPage.open(browser.get(), temporary, server.http().resolve("/"))) {
            page.evaluate("source = new EventSource('/v1/scopes/" + scope + "/streams/other/events');"
                    + " source.addEventListener('ended', () => window.ends = (window.ends || 0) + 1); 0");
            page.await("source.readyState === EventSource.CLOSED");
            assertThat(page.evaluate("window.ends")).isEqualTo(1);
        }
    }

    @Test
    void servesNodeJsClient() throws Exception {
        List<String> command = ExternalProgram.nodeCommand(temporary);
        command.add(resource("program.mjs").toString());
        command.add(pages.origin());
        pages.configure(config(), forwarder::dropConnections);
        try (ExternalProgram program = ExternalProgram.start(temporary, command)) {
            verifyReport(await(program, pages.result()));
        }
    }

    @Test
    void runsJavaScriptClientInNodeJs() throws Exception {
        List<String> command = ExternalProgram.nodeCommand(temporary);
        command.addAll(
                List.of(resource("roundtrip.mjs").toString(), server.http().toString(), scope));
        try (ExternalProgram program = ExternalProgram.start(temporary, command)) {
            assertThat(program.awaitOutput().lines()).contains("passed");
        }
    }

    @Test
    void repeatsOnlyNumberedWritesOfJavaScriptClientAfterLostResponse() throws Exception {
        KeyValueTable<String, String> table = table();
        client.administration()
                .createStream(stream("entity"), StreamConfiguration.fixed(1))
                .ignoreElement()
                .blockingAwait();

        assertThat(loseResponseInNode("published", "client.producer(scope + '/plain').publish('a')"))
                .isEqualTo("resolved");
        assertThat(stored("plain")).containsExactly("a");
        assertThat(loseResponseInNode("published", "client.append(scope + '/entity', ['a'], { expected: 'new' })"))
                .isEqualTo("status 0");
        assertThat(stored("entity")).containsExactly("a");

        assertThat(loseResponseInNode("HTTP/1.1 2", "table.put('k', 'a', { ifAbsent: true })"))
                .isEqualTo("status 0");
        assertThat(table.get("k").blockingGet().value()).isEqualTo("a");
        assertThat(loseResponseInNode("HTTP/1.1 2", "table.put('k', 'b')")).isEqualTo("status 0");
        assertThat(table.get("k").blockingGet().value()).isEqualTo("b");
        assertThat(loseResponseInNode("HTTP/1.1 2", "table.remove('k')")).isEqualTo("status 0");
        assertThat(table.exists("k").blockingGet()).isFalse();
    }

    /** Returns the outcome of a call whose first response with the given text is lost. */
    private String loseResponseInNode(String response, String call) throws Exception {
        forwarder.loseResponse(bytes -> text(bytes).contains(response));
        List<String> command = ExternalProgram.nodeCommand(temporary);
        command.addAll(List.of(
                "--no-warnings",
                "--input-type=module",
                "--eval",
                "console.log(await " + script(call) + "); process.exit()"));
        try (ExternalProgram program = ExternalProgram.start(temporary, command)) {
            String outcome = program.awaitOutput().strip();
            assertThat(forwarder.hasLostResponses()).as(outcome).isTrue();
            return outcome;
        }
    }

    /** Returns an expression for the outcome of a call of the JavaScript client through the proxy. */
    private String script(String call) {
        return """
                (async (gateway, proxy, scope) => {
                  const source = await (await fetch(gateway + '/v1/client.js')).text()
                  const { HeadraceClient } = await import('data:text/javascript,' + encodeURIComponent(source))
                  const client = new HeadraceClient(proxy)
                  const table = client.table(scope + '/t')
                  return %s.then(() => 'resolved', error => 'status ' + error.status)
                })('%s', 'http://%s', '%s')""".formatted(
                        call, server.http().resolve("/").toString().replaceAll("/$", ""), forwarder.address(), scope);
    }

    /** Chromium repeats any request if a connection that it has used before closes without a response. */
    @Test
    void receivesRequestTwiceFromBrowserAfterLostResponse() throws Exception {
        Optional<Path> browser = ExternalProgram.findBrowser();
        requireProgram(browser.isPresent(), "neither Chromium nor Chrome is on the PATH");
        KeyValueTable<String, String> table = table();
        try (BrowserPage page =
                BrowserPage.open(browser.get(), temporary, URI.create(pages.origin() + "/checks.mjs"))) {
            page.await("location.pathname === '/checks.mjs'");
            page.evaluate(script("table.get('k')"));

            forwarder.loseResponse(ExternalClientsIT::isSuccessExceptPreflight);
            assertThat(page.evaluate(script("table.put('k', 'a', { ifAbsent: true })")))
                    .isEqualTo("resolved");
            assertThat(forwarder.hasLostResponses()).isTrue();
            assertThat(table.get("k").blockingGet().value()).isEqualTo("a");

            forwarder.loseResponse(ExternalClientsIT::isSuccessExceptPreflight);
            String version = table.get("k").blockingGet().version().toString();
            assertThat(page.evaluate(script("table.remove('k', { ifVersion: '" + version + "' })")))
                    .isEqualTo("resolved");
            assertThat(forwarder.hasLostResponses()).isTrue();

            forwarder.loseResponse(ExternalClientsIT::isSuccessExceptPreflight);
            assertThat(
                            page.evaluate(
                                    script(
                                            "fetch(`${proxy}/v1/scopes/${scope}/streams/plain/events`, { method: 'POST', body: 'a' })")))
                    .isEqualTo("resolved");
            assertThat(stored("plain")).containsExactly("a", "a");
        }
    }

    @Test
    void storesRepeatedHttpRequestAgainUnlessNumberedOrConditional() throws Exception {
        KeyValueTable<String, String> table = table();
        client.administration()
                .createStream(stream("entity"), StreamConfiguration.fixed(1))
                .ignoreElement()
                .blockingAwait();

        assertThat(repeatAfterLostResponse(request("POST", "streams/plain/events")))
                .isBetween(200, 204);
        assertThat(stored("plain")).containsExactly("a", "a");
        assertThat(repeatAfterLostResponse(request("POST", "streams/numbered/events?producer=p&sequence=1")))
                .isBetween(200, 204);
        assertThat(stored("numbered")).containsExactly("a");
        assertThat(repeatAfterLostResponse(request("POST", "streams/entity/events?expected=new")))
                .isEqualTo(409);
        assertThat(stored("entity")).containsExactly("a");

        assertThat(repeatAfterLostResponse(
                        request("PUT", "kvtables/t/entries/k").header("If-None-Match", "*")))
                .isEqualTo(412);
        assertThat(table.get("k").blockingGet().value()).isEqualTo("a");
        assertThat(repeatAfterLostResponse(request("PUT", "kvtables/t/entries/n?writer=w&sequence=1")
                        .header("If-None-Match", "*")))
                .isEqualTo(204);
    }

    private HttpRequest.Builder request(String method, String path) {
        return HttpRequest.newBuilder(URI.create("http://" + forwarder.address() + "/v1/scopes/" + scope + "/" + path))
                .version(HttpClient.Version.HTTP_1_1)
                .method(method, HttpRequest.BodyPublishers.ofString("a"));
    }

    /** Sends a request twice, and returns the status of the second response. */
    private int repeatAfterLostResponse(HttpRequest.Builder request) throws Exception {
        HttpClient http = HttpClient.newHttpClient();
        forwarder.loseResponse(ExternalClientsIT::isSuccessExceptPreflight);
        assertThatThrownBy(() -> http.send(request.build(), HttpResponse.BodyHandlers.discarding()))
                .isInstanceOf(IOException.class);
        return http.send(request.build(), HttpResponse.BodyHandlers.discarding())
                .statusCode();
    }

    private static boolean isSuccessExceptPreflight(byte[] response) {
        String text = text(response).toLowerCase(Locale.ROOT);
        return text.startsWith("http/1.1 2") && !text.contains("access-control-allow-methods");
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    private KeyValueTable<String, String> table() {
        TableName name = new TableName(scope, "t");
        client.administration()
                .createTable(name, TableConfiguration.of(1, 1))
                .ignoreElement()
                .blockingAwait();
        return client.table(name, TableKeySerializer.text(), Serializers.utf8());
    }

    @Test
    void runsPythonExampleAcrossConnectionLoss() throws Exception {
        List<String> command = List.of(
                findPython(),
                "../../client-reactive/examples/python/follow.py",
                "ws://127.0.0.1:" + forwarder.port(),
                stream("plain").toString());
        EventWriter<String> writer = client.writer(stream("plain"), Serializers.utf8());
        // More events than the example's initial permits.
        List<String> events =
                IntStream.range(0, 500).mapToObj(i -> "event " + i).toList();
        try (ExternalProgram program = ExternalProgram.start(temporary, command)) {
            writer.writeAll(Flowable.fromIterable(events).take(250), event -> "k")
                    .blockingAwait();
            eventually(program, () -> program.toString().contains("event 249"));
            forwarder.dropConnections();
            writer.writeAll(Flowable.fromIterable(events).skip(250), event -> "k")
                    .blockingAwait();
            client.administration().sealStream(stream("plain")).blockingAwait();
            assertThat(program.awaitOutput().lines().filter(line -> !line.startsWith("reconnecting")))
                    .containsExactlyElementsOf(events);
        }
    }

    /** Also tries the system's interpreter, because a version manager on the PATH hides the system's packages. */
    private String findPython() throws Exception {
        for (String python : List.of("python3", "/usr/bin/python3")) {
            try (ExternalProgram probe =
                    ExternalProgram.start(temporary, List.of("env", python, "-c", "import websockets"))) {
                if (probe.onExit().get().exitValue() == 0) {
                    return python;
                }
            }
        }
        return missingProgram("Python with the websockets package is not installed");
    }

    private static Path resource(String name) throws Exception {
        return Path.of(Objects.requireNonNull(ExternalClientsIT.class.getResource(name))
                .toURI());
    }

    /** Waits for the program's result. Fails if the program exits without reporting one. */
    private static JsonObject await(ExternalProgram program, CompletableFuture<JsonObject> result) {
        try {
            CompletableFuture.anyOf(result, program.onExit()).get(HANG_SECONDS, TimeUnit.SECONDS);
            JsonObject report = result.getNow(new JsonObject());
            assertThat(report.getString("error")).isNull();
            assertThat(report).isNotEmpty();
            return report;
        } catch (Exception | AssertionError e) {
            throw new AssertionError("program did not report success; output:\n" + program, e);
        }
    }

    private void verifyReport(JsonObject report) {
        JsonObject plain = report.getJsonObject("plain");
        assertThat(plain.getJsonArray("published")).hasSize(COUNT).contains("p0", "p" + (COUNT - 1));
        List<Integer> read = numbers(plain.getJsonArray("read"));
        assertExactlyOnceInKeyOrder(COUNT, read);
        // Resuming from a position yields exactly the events not yet delivered.
        assertThat(numbers(plain.getJsonArray("resumed"))).containsExactlyInAnyOrderElementsOf(read.subList(10, COUNT));
        JsonObject numbered = report.getJsonObject("numbered");
        int last = numbered.getInteger("last");
        assertThat(last).isBetween(7, COUNT);
        assertThat(numbered.getJsonArray("sequences"))
                .isEqualTo(new JsonArray(
                        IntStream.rangeClosed(1, 2 * COUNT).boxed().toList()));
        assertThat(numbered.getJsonArray("duplicates"))
                .isEqualTo(new JsonArray(IntStream.rangeClosed(1, last).boxed().toList()));
        assertExactlyOnceInKeyOrder(
                2 * COUNT, stored("numbered").stream().map(Integer::valueOf).toList());
        JsonObject binary = report.getJsonObject("binary");
        assertThat(binary.getJsonArray("published")).isEqualTo(JsonArray.of(1, 2, 3));
        assertThat(binary.getBoolean("isSame")).isTrue();
        assertThat(binary.getBoolean("isSameResumed")).isTrue();
        JsonObject tail = report.getJsonObject("tail");
        assertThat(numbers(tail.getJsonArray("texts")))
                .isEqualTo(IntStream.range(0, 10).boxed().toList());
        assertThat(tail.getInteger("connections")).isGreaterThanOrEqualTo(2);
    }

    private static List<Integer> numbers(JsonArray texts) {
        return texts.stream().map(text -> Integer.valueOf((String) text)).toList();
    }

    /** Asserts that each number appears exactly once, in order per key. */
    private static void assertExactlyOnceInKeyOrder(int count, List<Integer> numbers) {
        assertThat(numbers)
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.range(0, count).boxed().toList());
        for (int key = 0; key < KEYS; key++) {
            int residue = key;
            assertThat(numbers.stream().filter(number -> number % KEYS == residue))
                    .isSorted();
        }
    }

    /** Reads all events in a stream. */
    private List<String> stored(String name) {
        return client.administration()
                .tail(stream(name))
                .flatMap(tail -> client.reader(stream(name), Serializers.utf8())
                        .until(tail)
                        .events()
                        .map(event -> event.value())
                        .toList())
                .blockingGet();
    }
}
