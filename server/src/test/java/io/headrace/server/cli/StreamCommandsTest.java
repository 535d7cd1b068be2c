/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.Transaction;
import io.headrace.server.launch.Main;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class StreamCommandsTest extends CommandTest {

    @Test
    void rejectsNameOfInternalStream() {
        ok("scope create " + scope);

        assertThat(failsWithUsageError("stream create " + scope + "/_a")).contains("\"_a\"", "leading underscore");
    }

    @Test
    void createsListsAndDeletesScopes() {
        assertThat(ok("scope create " + scope).out()).isEqualTo("created scope " + scope + "\n");
        assertThat(fails("scope create " + scope)).contains("already exists", "--if-absent");
        assertThat(ok("scope list").out())
                .startsWith("SCOPE\n")
                .contains(scope + "\n")
                .doesNotContain("_system");
        assertThat(ok("scope list --all -o json").jsonLines())
                .contains(new JsonObject().put("scope", scope), new JsonObject().put("scope", "_system"));
        ok("stream create " + scope + "/a");
        assertThat(fails("scope delete " + scope))
                .contains("not empty", "headrace stream list " + scope, "--recursive");
        ok("scope delete --recursive " + scope);
        assertThat(fails("scope delete " + scope))
                .contains("scope " + scope + " does not exist", "headrace scope list");
    }

    @Test
    void describesStreamWithSegments() {
        String stream = createStream("a", 2, "one", "two", "three");
        assertThat(ok("stream list " + scope).out()).isEqualTo("STREAM\n" + stream + "\n");
        JsonObject described =
                ok("stream describe --measure 10ms -o json " + stream).json();
        assertThat(UUID.fromString(described.getString("id")).version()).isEqualTo(3);
        assertThat(described.getInteger("firstSegmentNumber")).isZero();
        assertThat(described.getString("state")).isEqualTo("open");
        assertThat(described.getInteger("bytes")).isEqualTo(11 + 3 * 8);
        assertThat(described.getInteger("bytesPerSecond")).isZero();
        assertThat(described.getJsonArray("segments"))
                .extracting(segment -> ((JsonObject) segment).getString("keys"))
                .containsExactly("0.0000-0.5000", "0.5000-1.0000");
        assertThat(ok("stream describe --measure 0s " + stream).out())
                .contains("current segments  2\n", "35 B", "SEGMENT", "0.#epoch.0");
    }

    @Test
    void updatesSettingsIndependently() {
        String stream = scope + "/a";
        ok("scope create " + scope);
        ok("stream create " + stream + " --rate-events 1000 --scale-factor 2 --min-segments 2 --retention 7d --tag x");
        ok("stream update " + stream + " --min-segments 3 --retention 10GB --retention-max 20GB");
        ok("stream update " + stream + " --timestamp-aggregation-timeout 5min");
        JsonObject described =
                ok("stream describe --measure 0s -o json " + stream).json();
        assertThat(described.getString("format")).isEqualTo("records");
        assertThat(described.getString("scaling"))
                .isEqualTo("1000 events/s per segment, scale factor 2, at least 3 segments");
        assertThat(described.getString("retention")).isEqualTo("10.0 GB, at most 20.0 GB");
        assertThat(described.getInteger("timestampAggregationTimeout")).isEqualTo(300_000);
        assertThat(described.getJsonArray("tags")).containsExactly("headrace.whole-events", "x");
        assertThat(ok("stream list --tag x " + scope).out()).contains(stream);
        assertThat(ok("stream list --tag y " + scope).err()).contains("headrace stream create");
        JsonObject scaling = ok("stream scaling -o json " + stream).json();
        assertThat(scaling.getInteger("targetRate")).isEqualTo(1000);
        assertThat(scaling.getJsonArray("segments")).hasSize(3);
        assertThat(fails("stream scaling " + stream + "x")).contains("stream " + stream + "x does not exist");
        assertThat(failsWithUsageError("stream update " + stream)).contains("--retention 7d");
        assertThat(failsWithUsageError("stream create " + scope + "/b --segments 1 --rate-events 3"))
                .contains("mutually exclusive");
        assertThat(failsWithUsageError("stream create " + scope + "/b --retention 7x"))
                .contains("invalid duration", "7d");
    }

    @Test
    void keepsRetentionMaximumUnlessSpecified() {
        String stream = createStream("a", 1);
        ok("stream update " + stream + " --retention 7d --retention-max 30d");
        assertThat(retentionAfter(stream, "--retention 14d")).isEqualTo("14 d, at most 30 d");
        for (String beyond : List.of("31d", "1GB")) {
            assertThat(failsWithUsageError("stream update " + stream + " --retention " + beyond))
                    .contains("at most 30 d", "--retention-max");
        }
        assertThat(retentionAfter(stream, "--retention 1GB --retention-max 3GB"))
                .isEqualTo("1.0 GB, at most 3.0 GB");
        assertThat(retentionAfter(stream, "--retention 2GB")).isEqualTo("2.0 GB, at most 3.0 GB");
        assertThat(retentionAfter(stream, "--retention 5min --retention-max none"))
                .isEqualTo("5 min");
        assertThat(failsWithUsageError("stream update " + stream + " --retention 500M"))
                .contains("min for minutes", "MB");
        assertThat(failsWithUsageError("stream update " + stream + " --retention 1min --retention-max 6m"))
                .contains("min for minutes");
    }

    private String retentionAfter(String stream, String options) {
        ok("stream update " + stream + " " + options);
        return ok("stream describe --measure 0s -o json " + stream).json().getString("retention");
    }

    @Test
    void scalesTruncatesSealsAndDeletesStream() {
        String stream = createStream("a", 1, "one", "two");
        ok("stream scale " + stream + " --segments 4");
        assertThat(ok("stream describe --measure 0s -o json " + stream).json().getInteger("currentSegments"))
                .isEqualTo(4);
        String cut = ok("stream cut " + stream).out().strip();
        ok("three\n", "write", stream);
        assertThat(ok("read " + stream + " --to " + cut).out()).isEqualTo("one\ntwo\n");
        assertThat(ok("read " + stream + " --from " + cut).out()).isEqualTo("three\n");
        String early = ok("stream cut " + stream + " --at earliest").out().strip();
        ok("stream truncate " + stream + " --before " + cut);
        assertThat(ok("read " + stream).out()).isEqualTo("three\n");
        assertThat(fails("stream truncate " + stream + " --before " + early))
                .contains("segment " + stream + "/0.#epoch.0 no longer exists", "already deleted", "use a later cut");
        assertThat(fails("stream delete " + stream)).contains("not sealed", "headrace stream seal " + stream);
        ok("stream seal " + stream);
        assertThat(errorMessage(run("four\n", "write", stream), 1)).contains("sealed", "is read-only");
        assertThat(ok("read " + stream).out()).isEqualTo("three\n");
        assertThat(ok("tail --from earliest " + stream).out()).isEqualTo("three\n");
        assertThat(ok("tail " + stream).out()).isEmpty();
        String end = ok("stream cut " + stream).out().strip();
        assertThat(ok("read " + stream + " --from " + cut + " --to " + end).out())
                .isEqualTo("three\n");
        ok("stream delete " + stream);
        assertThat(fails("stream delete " + stream)).contains("stream " + stream + " does not exist");
    }

    /** CLI writers do not report timestamps, so positions are based on the server's receive time. */
    @Test
    void readsAndTruncatesByTime() {
        String stream = createStream("a", 2, "one", "two");
        String past = "time:2000-01-01T00:00:00Z";
        String future = "time:2100-01-01T00:00:00Z";
        assertThat(ok("read " + stream + " --to " + past).out()).isEmpty();
        assertThat(ok("read " + stream + " --to " + future).out().lines()).containsExactlyInAnyOrder("one", "two");
        assertThat(ok("read " + stream + " --from " + future).out()).isEmpty();
        Instant before = Instant.now().truncatedTo(ChronoUnit.SECONDS).minusSeconds(600);
        String kept = ok("stream truncate " + stream + " --before " + past).out();
        assertThat(kept).contains("the oldest remaining event was received at ");
        assertThat(Instant.parse(kept.strip().replaceFirst(".* received at ", "")))
                .isAfter(before);
        assertThat(ok("read " + stream).out().lines()).hasSize(2);
        assertThat(ok("stream truncate " + stream + " --before " + future).out())
                .contains("the stream is now empty");
        assertThat(ok("read " + stream).out()).isEmpty();
    }

    /** The cuts would otherwise be accepted because both streams have the same segment IDs. */
    @Test
    void rejectsCutsOfOtherStreams() {
        String stream = createStream("a", 1, "one", "two");
        String other = createStream("b", 1, "one");
        ok("reader-group create " + scope + "/g " + stream);
        String cut = ok("stream cut " + other).out().strip();
        String position = ok("read -o json " + other).jsonLines().get(0).getString("position");
        for (String argument : List.of(cut, position)) {
            for (String command : List.of(
                    "stream truncate " + stream + " --before ",
                    "stream cut " + stream + " --at ",
                    "read " + stream + " --from ",
                    "read " + stream + " --to ",
                    "tail " + stream + " --from ",
                    "reader-group reset " + scope + "/g --to ")) {
                assertThat(failsWithUsageError(command + argument)).contains(stream);
            }
        }
        assertThat(ok("read " + stream).out()).isEqualTo("one\ntwo\n");
    }

    @Test
    void writesLinesFromFileInOrderPerKey() throws IOException {
        String stream = createStream("a", 4);
        Path file = Files.createTempFile(data, "lines", ".json");
        List<String> lines = IntStream.range(0, 3_000)
                .mapToObj(i -> "{\"user\":{\"id\":" + i % 7 + "},\"n\":" + i + "}")
                .toList();
        Files.write(file, lines);
        assertThat(ok("write " + stream + " " + file + " --key-field user.id").out())
                .isEqualTo("3,000 events written to " + stream + "\n");
        List<JsonObject> read = ok("read " + stream).jsonLines();
        assertThat(read).hasSize(3_000);
        for (int key = 0; key < 7; key++) {
            int id = key;
            assertThat(read.stream()
                            .filter(event -> event.getJsonObject("user").getInteger("id") == id)
                            .map(event -> event.getInteger("n")))
                    .isSorted()
                    .isNotEmpty();
        }
        String input = lines.get(0) + "\n\n" + lines.get(1) + "\n{\"n\":1}\n" + lines.get(2) + "\n";
        assertThat(errorMessage(run(input, "write", stream, "--key-field", "user.id"), 1))
                .contains("line 4 of standard input has no field user.id: {\"n\":1}; 2 events already written to");
        assertThat(ok("read " + stream).jsonLines()).hasSize(3_002);
        assertThat(run("one\n", "write", stream).out()).isEqualTo("1 event written to " + stream + "\n");
        assertThat(errorMessage(run("", "write", stream, data + "/none"), 1)).contains("no such file or directory");
        ok("", "write", stream);
        assertThat(errorMessage(run("", "write", stream + "x"), 1)).contains("stream " + stream + "x does not exist");
    }

    @Test
    void printsEventsInEachFormat() {
        String stream = createStream("a", 1, "one", "two", "três");
        assertThat(ok("read --limit 1 --format hex " + stream).out()).isEqualTo("6f6e65\n");
        assertThat(ok("read --limit 1 --format base64 " + stream).out()).isEqualTo("b25l\n");
        List<JsonObject> events = ok("read -o json " + stream).jsonLines();
        assertThat(events).extracting(event -> event.getString("text")).containsExactly("one", "two", "três");
        assertThat(ok("read " + stream + " --from " + events.get(0).getString("position"))
                        .out())
                .isEqualTo("two\ntrês\n");
        assertThat(ok("read --from latest " + stream).out()).isEmpty();
        assertThat(ok("read --from time:2020-01-01T00:00:00Z --limit 1 " + stream)
                        .out())
                .isEqualTo("one\n");
        assertThat(ok("tail --from earliest --limit 2 " + stream).out()).isEqualTo("one\ntwo\n");
        assertThat(failsWithUsageError("read --from yesterday " + stream)).contains("earliest, latest, time:INSTANT");
    }

    @Test
    void writesTransactionsAtomically() {
        String stream = createStream("a", 2);
        assertThat(errorMessage(run("a=1\nb=2\nc\n", "write", stream, "--transaction", "--key-separator", "="), 1))
                .contains("no \"=\"", "nothing was written");
        assertThat(ok("read " + stream).out()).isEmpty();
        ok("a=1\na=2\na=3\n", "write", stream, "--transaction", "--key-separator", "=");
        assertThat(ok("tail --from earliest --limit 3 " + stream).out()).isEqualTo("1\n2\n3\n");

        String committed = ok("transaction begin " + stream).out().strip();
        ok("4\n", "transaction", "write", stream, committed);
        ok("5\n", "transaction", "write", stream, committed);
        assertThat(ok("transaction status " + stream + " " + committed).out()).isEqualTo("open\n");
        ok("transaction commit " + stream + " " + committed);
        assertThat(ok("tail --from earliest --limit 5 " + stream).out().lines()).contains("4", "5");

        String aborted = ok("transaction begin -o json " + stream).json().getString("transaction");
        ok("6\n", "transaction", "write", stream, aborted);
        ok("transaction abort " + stream + " " + aborted);
        assertThat(fails("transaction commit " + stream + " " + aborted)).contains("is no longer open");
        awaitTransactionsCompleted(stream);
        assertThat(ok("transaction list -o json " + stream).jsonLines())
                .extracting(ended -> ended.getString("transaction") + " " + ended.getString("status"))
                .contains(committed + " committed", aborted + " aborted");
        assertThat(failsWithUsageError("transaction begin " + stream + " --lease 1s"))
                .contains("lease must be between");
    }

    /** Waits until no transaction is open. Commits and aborts complete asynchronously. */
    private static void awaitTransactionsCompleted(String stream) {
        try (HeadraceClient client = HeadraceClient.connect(server.controller())) {
            client.transactions(StreamName.of(stream))
                    .open()
                    .count()
                    .repeat()
                    .takeUntil(open -> open == 0)
                    .timeout(HANG_SECONDS, TimeUnit.SECONDS)
                    .ignoreElements()
                    .blockingAwait();
        }
    }

    @Test
    void keepsPreparedTransactionsUntilAborted() {
        String stream = createStream("a", 1);
        String open = ok("transaction begin " + stream).out().strip();
        List<UUID> prepared = new ArrayList<>();
        try (HeadraceClient client = HeadraceClient.connect(server.controller())) {
            for (String owner : List.of("job", "job", "other")) {
                Transaction<String> transaction = client.writer(StreamName.of(stream), Serializers.utf8())
                        .begin()
                        .blockingGet();
                transaction.write("k", "lost").ignoreElement().blockingAwait();
                transaction.prepare(owner, 7).blockingAwait();
                prepared.add(transaction.id());
            }
        }
        assertThat(ok("transaction list --open -o json " + stream).jsonLines())
                .extracting(one -> one.getString("transaction") + " " + one.getString("status") + " "
                        + one.getString("owner") + " " + one.getInteger("number"))
                .containsExactly(
                        open + " open null null",
                        prepared.get(0) + " prepared job 7",
                        prepared.get(1) + " prepared job 7",
                        prepared.get(2) + " prepared other 7");
        assertThat(failsWithUsageError("transaction abort " + stream)).contains("--open");
        assertThat(fails("stream delete --force " + stream)).contains("prepared", prepared.get(0) + " (owner job)");
        assertThat(fails("transaction abort --owner jo " + stream))
                .contains("jo has no prepared transactions", "--open");
        ok("transaction abort --owner job " + stream);
        assertThat(fails("stream seal " + stream)).contains("(owner other)").doesNotContain("(owner job)");
        ok("stream seal --force " + stream);
        assertThat(ok("read " + stream).out()).isEmpty();
    }

    @Test
    void explainsInvalidArguments() throws IOException {
        String stream = createStream("words", 1);
        assertThat(fails("read " + scope + "/wrods"))
                .contains(
                        "stream " + scope + "/wrods does not exist",
                        "did you mean " + stream + "?",
                        "headrace stream list " + scope);
        for (String command : List.of("list", "list --open", "abort --owner job")) {
            assertThat(fails("transaction " + command + " " + scope + "/wrods"))
                    .contains("did you mean " + stream + "?");
        }
        assertThat(fails("read " + scope + "x/words"))
                .contains("scope " + scope + "x does not exist", "did you mean " + scope + "?");
        assertThat(failsWithUsageError("read words")).contains("must have the form scope/stream");
        assertThat(failsWithUsageError("stream descibe " + stream)).contains("did you mean", "describe");
        assertThat(failsWithUsageError("scope list --controller here")).contains("HOST:PORT");
        for (String command : List.of("demo", "doctor", "debug bundle")) {
            assertThat(failsWithUsageError(command + " --controller here"))
                    .contains("expected host:port", "got \"here\"");
            assertThat(failsWithUsageError(command + " --controller tcp://here:1"))
                    .contains("invalid host");
        }
        assertThat(failsWithUsageError("stream")).contains("--help");
        String other = scope + "/other";
        assertThat(failsWithUsageError("stream create " + scope + "/a_kvtable"))
                .contains("letters, digits, dots, hyphens and underscores");
        assertThat(failsWithUsageError("stream create --rate-bytes 10000TB " + other))
                .contains("--rate-bytes must be");
        assertThat(failsWithUsageError("stream create --rate-events 9 --scale-factor 1 " + other))
                .contains("must be at least 2");
        assertThat(failsWithUsageError("stream create --retention 9GB --retention-max 1GB " + other))
                .contains("must not be less");
        assertThat(failsWithUsageError("read --from cut:x " + stream)).contains("pass the complete, unmodified value");
        assertThat(failsWithUsageError("write --key ( " + stream))
                .contains("not a valid regular expression: Unclosed group");
        assertThat(failsWithUsageError("transaction status " + stream + " x")).contains("headrace transaction begin");
        environment.put("HEADRACE_CONTEX", "there");
        assertThat(ok("scope list").err()).containsOnlyOnce("did you mean HEADRACE_CONTEXT?");
        environment.put("HEADRACE_CONTROLLER", "127.0.0.1:" + freePort());
        assertThat(fails("scope list")).contains("cannot connect to", "headrace standalone", "--controller");
    }

    @Test
    void exitsSilentlyOnBrokenPipe() {
        String stream = createStream("a", 1, "one");
        PrintStream closed = new PrintStream(
                new OutputStream() {
                    @Override
                    public void write(int b) throws IOException {
                        throw new IOException("Broken pipe");
                    }
                },
                true,
                StandardCharsets.UTF_8);
        var err = new ByteArrayOutputStream();
        int exitCode = new Main(
                        InputStream.nullInputStream(),
                        closed,
                        new PrintStream(err, true, StandardCharsets.UTF_8),
                        environment)
                .run("tail", "--from", "earliest", stream);
        assertThat(err.toString(StandardCharsets.UTF_8)).isEmpty();
        assertThat(exitCode).isZero();
    }

    private static int freePort() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        }
    }

    @Test
    void updatesScopeSettingsAndListsByPrefix() {
        String stream = createStream("a-1", 1);
        ok("stream create " + scope + "/b");
        ok("scope update " + scope + " --create-on-append --retention 7d --delete-empty-after 1h");
        ok("scope update " + scope + " --max-streams 2");

        assertThat(ok("scope describe " + scope + " -o json").jsonLines().get(0).getMap())
                .containsEntry("streams", 2)
                .containsEntry("createOnAppend", true)
                .containsEntry("retention", "7 d");
        assertThat(fails("stream create " + scope + "/c")).contains("limit of 2 streams");
        assertThat(ok("stream list " + scope + " --prefix a").out()).isEqualTo("STREAM\n" + stream + "\n");
        assertThat(ok("scope update " + scope + " --no-create-on-append -o json")
                        .jsonLines()
                        .get(0)
                        .getMap())
                .containsEntry("createOnAppend", false)
                .containsEntry("maxStreams", 2);
    }
}
