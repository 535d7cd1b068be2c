/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.testkit.runner.Prerequisites.requireProgram;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.HeadraceClient;
import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.admin.ReplayOptions;
import io.reactivex.rxjava3.core.Flowable;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.Socket;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests workers that fetch the events of a reader group over plain HTTP. */
@Tag("long")
final class HttpWorkerTest extends GatewayTest {
    private static final Path ROOT = Path.of("../..");

    private final StreamName jobs = new StreamName(scope, "jobs");
    private final StreamName failed = new StreamName(scope, "failed");
    private final String path = "/v1/scopes/" + scope + "/readergroups/g/";
    private HeadraceClient client;
    private ReaderGroup group;

    @BeforeEach
    void createGroup() {
        client = HeadraceClient.connect(server.controller());
        for (StreamName stream : List.of(jobs, failed)) {
            client.administration()
                    .createStream(stream, StreamConfiguration.fixed(1))
                    .blockingGet();
        }
        client.readerGroups(scope)
                .create("g", ReaderGroupConfiguration.of(jobs))
                .blockingGet();
        group = client.readerGroups(scope).group("g");
    }

    @AfterEach
    void disconnect() {
        client.close();
    }

    @Test
    void givesEachWorkerAnotherKeyOfOneSegment() throws Exception {
        write("a1", "a2", "b1", "b2", "c1");

        List<JsonObject> first = List.of(next("{}"), next("{}"), next("{}"));
        assertThat(first).extracting(event -> event.getString("text")).containsExactlyInAnyOrder("a1", "b1", "c1");
        assertThat(fetch("{'wait':1}")).isEmpty();
        assertThat(group.readers().blockingGet()).hasSize(1);

        List<String> deliveries =
                first.stream().map(event -> event.getString("delivery")).toList();
        assertStatus(
                200, post(path + "ack", JsonObject.of("deliveries", deliveries).encode()));
        List<JsonObject> second = List.of(next("{}"), next("{}"));
        assertThat(second).extracting(event -> event.getString("text")).containsExactlyInAnyOrder("a2", "b2");
        for (JsonObject event : second) {
            assertStatus(200, answer("ack", event, "{}"));
        }
        eventually("the idle member leaves", () -> group.readers().blockingGet().isEmpty());
        assertThat(lag()).isZero();
    }

    @Test
    void redeliversEventOfVanishedWorkerAndRejectsItsLateAnswer() throws Exception {
        write("a1", "a2", "b1");
        JsonObject lost = next("{'ackTimeout':1}");
        JsonObject slow = next("{}");

        JsonObject again = next("{}");

        assertThat(again.getString("text")).isEqualTo("a1");
        assertThat(again.getInteger("attempt")).isEqualTo(2);
        HttpResponse<String> late = answer("ack", lost, "{}");
        assertStatus(409, late);
        assertThat(new JsonObject(late.body()).getJsonArray("stale")).containsExactly(lost.getString("delivery"));
        assertStatus(200, answer("extend", slow, "{}"));
        assertStatus(200, answer("ack", slow, "{}"));
        assertStatus(409, answer("ack", slow, "{}"));
    }

    @Test
    void countsRejectionsButNotReleases() throws Exception {
        write("a1");
        assertStatus(200, answer("release", next("{}"), "{}"));
        JsonObject released = next("{}");
        assertThat(released.getInteger("attempt")).isEqualTo(1);

        assertStatus(200, answer("nack", released, "{'delayMillis':0}"));

        assertThat(next("{}").getInteger("attempt")).isEqualTo(2);
    }

    @Test
    void reportsFailedEventUntilOtherDeliveriesHaveEnded() throws Exception {
        write("a1", "b1");
        JsonObject bad = next("{}");
        JsonObject inProgress = next("{}");
        assertStatus(200, answer("nack", bad, "{'permanent':true,'error':'unknown product'}"));

        HttpResponse<String> response = post(path + "fetch", "{}");

        assertStatus(422, response);
        assertThat(response.body()).contains("unknown product", "fetch again");
        assertStatus(422, post(path + "fetch", "{}"));
        assertStatus(409, answer("ack", inProgress, "{}"));
        assertThat(next("{}").getString("text")).isEqualTo("a1");
    }

    @Test
    void writesAndReplaysDeadLetter() throws Exception {
        String options = "{'onFailure':'deadLetter','deadLetterStream':'" + failed + "'}";
        write("a1", "a2");
        assertStatus(200, answer("nack", next(options), "{'permanent':true}"));
        assertStatus(200, answer("ack", next(options), "{}"));

        client.deadLetters(failed).replay(ReplayOptions.defaults()).blockingGet();

        JsonObject replayed = next(options);
        assertThat(replayed.getString("text")).isEqualTo("a1");
        assertThat(replayed.getString("stream")).isEqualTo(jobs.toString());
    }

    @Test
    void reportsTruncationOnce() throws Exception {
        write("a1");
        client.administration()
                .truncate(client.administration().tail(jobs).blockingGet())
                .blockingAwait();
        write("a2");

        assertStatus(410, post(path + "fetch", "{}"));

        assertThat(next("{}").getString("text")).isEqualTo("a2");
    }

    @Test
    void deliversLargeEvent() throws Exception {
        String large = "a" + "x".repeat(3 << 20);
        write(large, "a2");

        JsonObject event = next("{'max':10}");

        assertThat(event.getString("text").equals(large)).isTrue();
        assertStatus(200, answer("ack", event, "{}"));
        assertThat(next("{}").getString("text")).isEqualTo("a2");
    }

    @Test
    void givesEightWorkersLargeJobsAtOnce() {
        write("abcdefgh"
                .chars()
                .mapToObj(key -> Character.toString(key).repeat(300_000))
                .toArray(String[]::new));

        assertThat(IntStream.range(0, 8).mapToObj(worker -> next("{}").getString("key")))
                .doesNotHaveDuplicates();
    }

    @Test
    void returnsEventOfDisconnectedFetchWithoutCountingAttempt() throws Exception {
        try (Socket socket = new Socket(server.http().getHost(), server.http().getPort())) {
            String request = "POST " + path + "fetch HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n";
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            eventually(() -> !group.readers().blockingGet().isEmpty());
            socket.shutdownOutput();
            assertThat(socket.getInputStream().read()).isEqualTo(-1);
        }
        write("a1");

        assertThat(next("{}").getInteger("attempt")).isEqualTo(1);
    }

    @Test
    void rejectsInvalidRequests() throws Exception {
        write("a1");
        JsonObject event = next("{}");
        client.readerGroups(scope)
                .create("other", ReaderGroupConfiguration.of(jobs))
                .blockingGet();
        String ack = JsonObject.of("delivery", event.getString("delivery")).encode();

        assertStatus(409, post(path.replace("/g/", "/other/") + "ack", ack));
        assertStatus(409, answer("ack", JsonObject.of("delivery", "forged"), "{}"));
        write("b1");
        String next = next("{}").getString("delivery");
        assertStatus(409, answer("ack", JsonObject.of("delivery", next.replaceFirst("-2\\b", "-1")), "{}"));
        assertStatus(404, post(path.replace("/g/", "/missing/") + "fetch", "{}"));
        assertStatus(400, post(path + "ack", "{}"));
        assertStatus(400, answer("nack", event, "{'permanent':1}"));
        for (String body : List.of("{'max':0}", "{'wait':51}", "{'ackTimeout':86400}", "{'reader':'r'}", "[")) {
            assertStatus(400, post(path + "fetch", json(body)));
        }
        assertStatus(200, post(path + "ack", ack));
    }

    @Test
    void runsPythonWorkerOfGuide(@TempDir Path logs) throws Exception {
        runExample(logs, "python3", "python/worker.py");
    }

    @Test
    void runsCurlWorkerOfGuide(@TempDir Path logs) throws Exception {
        requireProgram(
                ExternalProgram.find("jq").isPresent()
                        && ExternalProgram.find("curl").isPresent(),
                "curl or jq is not on the PATH");
        runExample(logs, "bash", "curl/worker.sh");
    }

    private void runExample(Path logs, String interpreter, String example) throws Exception {
        requireProgram(ExternalProgram.find(interpreter).isPresent(), interpreter + " is not on the PATH");
        Path script = ROOT.resolve("client-reactive/examples/" + example);
        String source = Files.readString(script);
        assertThat(Files.readString(ROOT.resolve("docs/guides/workers.md")))
                .contains(source.substring(source.indexOf("\n\n") + 2));
        write("a1", "a2", "a3");
        seal("jobs");
        try (ExternalProgram worker = ExternalProgram.start(
                logs, List.of(interpreter, script.toString(), server.http() + path.replaceAll("/$", "")))) {
            assertThat(worker.awaitOutput().lines()).containsExactly("done: a1", "done: a2", "done: a3");
            assertThat(worker.terminate()).isZero();
        }
    }

    /** Writes events whose key is their first letter. */
    private void write(String... values) {
        client.writer(jobs, Serializers.utf8())
                .writeAll(Flowable.fromArray(values), value -> value.substring(0, 1))
                .blockingAwait();
    }

    private long lag() {
        return group.lag().blockingGet().get(jobs.toString()).bytes();
    }

    private static String json(String singleQuoted) {
        return singleQuoted.replace('\'', '"');
    }

    private JsonArray fetch(String options) throws Exception {
        HttpResponse<String> response = post(path + "fetch", json(options));
        assertStatus(200, response);
        return new JsonObject(response.body()).getJsonArray("events");
    }

    private JsonObject next(String options) {
        JsonArray events = eventually("an event", () -> fetch(options), fetched -> !fetched.isEmpty());
        assertThat(events).hasSize(1);
        return events.getJsonObject(0);
    }

    private HttpResponse<String> answer(String kind, JsonObject event, String fields) throws Exception {
        return post(
                path + kind,
                new JsonObject(json(fields))
                        .put("delivery", event.getString("delivery"))
                        .encode());
    }
}
