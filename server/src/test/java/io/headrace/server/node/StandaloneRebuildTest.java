/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import static io.headrace.server.node.InProcessCluster.events;
import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.Delivery;
import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.Transaction;
import io.headrace.server.DirectoryTrees;
import io.headrace.server.StoredText;
import io.headrace.server.TestServer;
import io.headrace.server.cluster.HdfsProcess;
import io.headrace.server.partition.PartitionCounts;
import io.headrace.server.rebuild.StorageInspector;
import io.headrace.server.settings.ServerTiming;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
final class StandaloneRebuildTest {
    @TempDir
    Path directory;

    private String tier2;
    private Map<String, String> environment = Map.of();

    @BeforeEach
    void useFiles() {
        tier2 = directory.resolve("storage").toUri().toString();
    }

    private TestServer start(String data) {
        return start(data, Map.of("tier2", tier2));
    }

    private TestServer start(String data, Map<String, String> settings) {
        TestServer server = TestServer.with(
                directory.resolve(data),
                settings,
                ServerTiming.DEFAULT.withFlushTimeout(Duration.ofSeconds(HANG_SECONDS)));
        environment = Map.of(
                "HEADRACE_CONTROLLER",
                server.controller().getAuthority(),
                "HEADRACE_HTTP",
                server.http().getAuthority());
        return server;
    }

    private void withServer(String data, Runnable action) {
        TestServer server = start(data);
        try (server) {
            action.run();
        }
    }

    private String run(int exitCode, String command, String input) {
        InProcessCluster.Result result = InProcessCluster.run(environment, command, input);
        assertThat(result.exitCode()).as("%s: %s", command, result.output()).isEqualTo(exitCode);
        return result.output();
    }

    private String run(String command) {
        return run(0, command, "");
    }

    private String apply(int exitCode, String data) {
        return run(exitCode, "rebuild --apply --tier2 " + tier2 + " --data " + directory.resolve(data), "");
    }

    private HeadraceClient connect() {
        return HeadraceClient.connect(URI.create("tcp://" + environment.get("HEADRACE_CONTROLLER")));
    }

    private String consumeOne() {
        try (HeadraceClient client = connect()) {
            return client.readerGroups("shop")
                    .group("billing")
                    .reader("r", Serializers.utf8())
                    .deliveries()
                    .doOnNext(Delivery::ack)
                    .map(Delivery::value)
                    .take(1)
                    .toList()
                    .blockingGet()
                    .get(0);
        }
    }

    private void populate() {
        run("scope create shop");
        run("stream create shop/orders --format values");
        run("stream create shop/small --format values");
        run("kvt create shop/prices");
        run("kvt put shop/prices tea 3");
        run("reader-group create shop/billing shop/small");
        run(0, "write shop/small", "first");
        assertThat(consumeOne()).isEqualTo("first");
        try (HeadraceClient client = connect()) {
            Transaction<String> transaction = client.writer(new StreamName("shop", "small"), Serializers.utf8())
                    .begin()
                    .blockingGet();
            transaction
                    .write("key", "committed")
                    .ignoreElement()
                    .andThen(transaction.commit())
                    .blockingAwait();
        }
        eventually(() -> run("read shop/small").contains("committed"));
        run(0, "write shop/orders", events(0, 2_000));
    }

    private void assertPopulated() {
        assertThat(run("read shop/orders")).isEqualTo(events(0, 2_000));
        assertThat(run("read shop/small")).isEqualTo("first\ncommitted\n");
        assertThat(run("kvt get shop/prices tea")).startsWith("3");
        assertThat(consumeOne()).isEqualTo("committed");
        run("verify");
    }

    @Test
    void losesNothingAfterCleanStopOnS3() throws Exception {
        try (CountingS3Server s3 = new CountingS3Server()) {
            tier2 = s3.address();
            assertThat(StorageInspector.contents(URI.create(tier2))).isEqualTo(StorageInspector.Contents.EMPTY);
            assertThat(s3.objects()).isEmpty();
            withServer("lost", this::populate);

            int before = s3.requests().size();
            assertThatThrownBy(() -> start("new")).hasMessageContaining("headrace rebuild");
            assertThat(StorageInspector.contents(URI.create(tier2))).isEqualTo(StorageInspector.Contents.STANDALONE);
            assertThat(run("rebuild --tier2 " + tier2))
                    .contains("shop/orders", "preview")
                    .doesNotContainIgnoringCase("are lost");
            assertThat(s3.requests().stream().skip(before)).allMatch(request -> request.matches("(GET|HEAD|LIST) .*"));

            assertThat(apply(1, "lost")).contains("holds a server's data");
            apply(0, "new");
            assertThatThrownBy(() -> start("lost")).hasMessageContaining("was rebuilt");
            withServer("new", this::assertPopulated);
            assertThat(s3.objects().keySet()).allMatch(key -> key.startsWith("data/"));
        }
    }

    @Test
    void losesNothingAfterCleanStopOnHdfs() throws Exception {
        try (HdfsProcess hdfs = new HdfsProcess(directory.resolve("hdfs"))) {
            hdfs.run(HdfsProcess.Command.AWAIT_READY);
            tier2 = hdfs.address().resolve("headrace").toString();
            assertThat(StorageInspector.contents(URI.create(tier2))).isEqualTo(StorageInspector.Contents.EMPTY);
            withServer("lost", this::populate);
            apply(0, "new");
            withServer("new", this::assertPopulated);
        }
    }

    @Test
    void rejectsRunningServerAndRecoversTieredEventsAfterCrash() throws Exception {
        try (CountingS3Server s3 = new CountingS3Server()) {
            tier2 = s3.address();
            Map<String, byte[]> atCrash;
            TestServer server = start("lost", Map.of("tier2", tier2, "tier2-delay", "100ms"));
            try (server) {
                run("scope create shop");
                run("stream create shop/small --format values");
                run("stream create shop/orders --format values");
                run(0, "write shop/small", events(0, 1));
                run(0, "write shop/orders", events(0, 2_000));

                eventually(() -> InProcessCluster.run(environment, "rebuild --tier2 " + tier2, "")
                        .output()
                        .matches("(?s).*shop/orders +34.9 kB.*shop/small +15 B.*"));
                eventually(() -> run("tier --output json").contains("\"logBytes\":0,"));
                assertThat(apply(1, "new")).contains("a running server uses this storage");
                atCrash = new HashMap<>(s3.objects());
            }
            s3.objects().clear();
            s3.objects().putAll(atCrash);

            apply(0, "new");
            withServer("new", () -> {
                assertThat(run("read shop/small")).isEqualTo(events(0, 1));
                assertThat(run("read shop/orders")).isEqualTo(events(0, 2_000));
            });
        }
    }

    @Test
    void repeatsInterruptedRebuildAndRebuildsAgain() throws Exception {
        assertThat(apply(1, "second")).contains("contains no server data");
        assertThat(directory).isEmptyDirectory();
        withServer("first", this::populate);
        assertThat(apply(1, "storage")).contains("is not empty");
        apply(0, "second");
        Path second = directory.resolve("second");
        Files.move(second.resolve(PartitionCounts.NAME), second.resolve("rebuild-incomplete"));
        Files.delete(second.resolve("journal/streams-0.log"));
        assertThat(StorageInspector.holdsServerData(second)).isFalse();
        assertThatThrownBy(() -> start("second")).hasMessageContaining("is incomplete");

        apply(0, "second");
        withServer("second", () -> {
            assertPopulated();
            run(0, "write shop/orders", events(2_000, 4_000));
            run("compact");
        });
        assertThat(DirectoryTrees.files(directory.resolve("storage/servers")))
                .as("checkpoints from before the compaction are erased")
                .allMatch(file -> file.endsWith("layout") || file.toString().contains("2000000001-"));

        apply(0, "third");
        withServer("third", () -> assertThat(run("read shop/orders")).isEqualTo(events(0, 4_000)));
    }

    private String putPrice(String price) {
        run("kvt put shop/prices tea " + price);
        return new JsonObject(run("kvt get -o json shop/prices tea")).getString("version");
    }

    @Test
    void keepsRecoveredTableVersionsAndDoesNotReuseLostOnes() throws Exception {
        List<String> versions = new ArrayList<>();
        withServer("lost", () -> {
            run("scope create shop");
            run("kvt create shop/prices");
            versions.add(putPrice("1"));
        });
        Path earlier = DirectoryTrees.copy(directory.resolve("storage"), directory.resolve("earlier"));
        withServer("lost", () -> versions.add(putPrice("2")));
        DirectoryTrees.restore(earlier, directory.resolve("storage"));

        String report = apply(0, "new");
        withServer("new", () -> {
            run("kvt put shop/prices tea 3 --if-version " + versions.get(0));
            run(1, "kvt put shop/prices tea 4 --if-version " + versions.get(1), "");
        });
        assertThat(report).containsPattern("total +0 B").contains("shop/prices_kvtable: entries: 1, last update: 2");
    }

    @Test
    void reportsWhereCombinedStreamDiffersFromSourcesAfterLosingTails() throws Exception {
        for (List<String> sources : List.of(List.of("a", "b", "c"), List.of("a"), List.of("b", "c"))) {
            boolean isFirst = sources.size() == 3;
            TestServer server = start("lost", Map.of("tier2", tier2, "tier2-inline-mib", "0"));
            try (server) {
                if (isFirst) {
                    run("scope create shop");
                    run("scope update shop --combined-stream all");
                }
                sources.forEach(name -> run(0, "write shop/" + name, (isFirst ? "head-" : "tail-") + name));
            }
        }
        deleteChunk("tail-a", false);
        deleteChunk("tail-c", false);
        deleteChunk("tail-b", true);

        String report = apply(0, "new");
        withServer("new", () -> {
            assertDifferences();
            run(0, "write shop/a", "next");
            run(0, "write shop/b", "next");
            run(0, "write shop/c", "next");
            assertDifferences();
            run("damage skip --all");
            assertDifferences();
        });
        assertThat(report).containsSubsequence("Combined streams:", "shop/all", "headrace scope verify shop");
    }

    /** The last event of {@code c} is lost on both sides, which is no difference. */
    private void assertDifferences() {
        assertThat(run(1, "scope verify shop", "").lines().filter(line -> line.contains("#epoch")))
                .satisfiesExactly(
                        line -> assertThat(line).matches("shop/a/\\S+ +35 +70 +damaged in the source"),
                        line -> assertThat(line).matches("shop/b/\\S+ +35 +70 +missing in the combined stream"));
    }

    private void deleteChunk(String text, boolean isCopy) throws IOException {
        List<Path> chunks = new ArrayList<>();
        for (Path file : DirectoryTrees.files(directory.resolve("storage"))) {
            if (StoredText.isIn(file, text) && StoredText.isIn(file, "headrace.origin") == isCopy) {
                chunks.add(file);
            }
        }
        assertThat(chunks).hasSize(1);
        Files.delete(chunks.get(0));
    }

    @Test
    void rejectsUsedDirectoryOnStorageOfAnotherServer() {
        start("first").close();
        start("second", Map.of()).close();

        assertThatThrownBy(() -> start("second")).hasMessageContaining("holds the data of another server");
    }
}
