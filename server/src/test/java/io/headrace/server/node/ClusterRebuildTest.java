/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import static io.headrace.server.node.InProcessCluster.events;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.Delivery;
import io.headrace.client.HeadraceClient;
import io.headrace.client.NumberedWriter;
import io.headrace.client.Serializers;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.Transaction;
import io.headrace.client.WriterOptions;
import io.headrace.persistence.ensemble.TestEnsemble;
import io.headrace.server.DirectoryTrees;
import io.headrace.server.rebuild.StorageInspector;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("long")
final class ClusterRebuildTest {
    private static final String SEGMENTS = "segments-0,segments-1";

    @TempDir
    Path directory;

    private InProcessCluster cluster;
    private String rebuild;

    @BeforeEach
    void writeHundredEvents() throws Exception {
        cluster = new InProcessCluster(directory, InProcessCluster.WITHOUT_INLINE_DATA);
        rebuild = "cluster rebuild --bookies 1/1/1 --tier2 " + cluster.tier2.toUri();
        cluster.startEnsemble();
        cluster.startNode();
        cluster.createStream("shop/orders");
        cluster.writeAndFlush("shop/orders", 0, 100);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private void loseZooKeeperAndBookies() throws Exception {
        cluster.stop();
        Files.move(cluster.ensembleDirectory, directory.resolve("lost"));
        cluster.startEnsemble();
    }

    private Path checkpoints() {
        return cluster.tier2.resolve("checkpoints/checkpoints");
    }

    /** Stops the node, destroys the logs of the given partitions, and rolls back their checkpoints. */
    private void loseLogs(String partitions, Path earlierCheckpoints) throws Exception {
        cluster.stopNodes();
        for (String partition : partitions.split(",", -1)) {
            DirectoryTrees.restore(
                    earlierCheckpoints.resolve(partition), checkpoints().resolve(partition));
            cluster.corruptLogDescriptor(partition);
        }
    }

    private Path restartAndCopyCheckpoints() throws Exception {
        cluster.checkpointAndStopNodes();
        Path copy = DirectoryTrees.copy(checkpoints(), directory.resolve("earlier"));
        cluster.startNode();
        return copy;
    }

    private List<Path> storedData() throws IOException {
        return DirectoryTrees.files(cluster.tier2).stream()
                .filter(file -> !file.startsWith(cluster.tier2.resolve("tokens")))
                .toList();
    }

    @Test
    void rebuildsWholeClusterAndRejectsItsPreviousMetadata() throws Exception {
        cluster.expect(0, "kvt create shop/prices");
        cluster.expect(0, "kvt put shop/prices tea 3");
        assertThat(cluster.expect(1, rebuild + " --apply")).contains("nodes are running (node-0)");
        assertThat(cluster.expect(2, rebuild + " --partition segments-9")).contains("unknown partition");
        assertThat(cluster.expect(1, rebuild + "/typo")).contains("contains no cluster data");
        try (TestEnsemble other = TestEnsemble.start(directory.resolve("other"))) {
            assertThat(cluster.expect(1, rebuild + " --apply --zookeeper " + other.connectString()))
                    .contains("running nodes use this storage");
        }
        cluster.checkpointAndStopNodes();
        assertThat(cluster.expect(1, rebuild + " --apply")).contains("still has a log");
        loseZooKeeperAndBookies();
        assertThatThrownBy(cluster::startNode).hasMessageContaining("cluster rebuild");
        // A new machine whose node starts too early must be able to join after the rebuild.
        String[] newMachine = {"data", directory.resolve("new").toString()};
        assertThatThrownBy(() -> cluster.startNode(newMachine)).hasMessageContaining("cluster rebuild");
        assertThat(StorageInspector.contents(cluster.tier2.toUri())).isEqualTo(StorageInspector.Contents.CLUSTER);
        assertThat(cluster.expect(1, rebuild + " --partition segments-0")).contains("rebuild the whole cluster");

        Path layout = Files.move(cluster.tier2.resolve("cluster-layout"), directory.resolve("layout"));
        assertThat(cluster.expect(1, rebuild + " --streams-partitions 1 --segments-partitions 1"))
                .contains("correct --segments-partitions");
        cluster.expect(0, rebuild + " --streams-partitions 1 --segments-partitions 2");
        Files.move(layout, cluster.tier2.resolve("cluster-layout"));

        List<Path> before = storedData();
        assertThat(cluster.expect(0, rebuild))
                .contains("shop/orders", "preview")
                .doesNotContainIgnoringCase("are lost");
        assertThat(storedData()).isEqualTo(before);
        cluster.expect(0, rebuild + " --apply");
        cluster.expect(0, rebuild + " --apply");

        cluster.startNode(newMachine);
        cluster.writeAndFlush("shop/orders", 100, 200);
        assertThat(cluster.expect(0, "read shop/orders")).isEqualTo(events(0, 200));
        assertThat(cluster.expect(0, "kvt get shop/prices tea")).startsWith("3");
        cluster.checkpointAndStopNodes();
        cluster.stop();
        assertThat(storedData()).containsAll(before);

        DirectoryTrees.restore(directory.resolve("lost"), cluster.ensembleDirectory);
        cluster.startEnsemble();
        assertThatThrownBy(cluster::startNode).hasMessageContaining("older than long-term storage");
    }

    @Test
    void losesNothingAfterNodesStopOneAfterAnother() throws Exception {
        cluster.stopNodes();
        cluster.removeFlushTimeout();
        cluster.startNode("tier2-delay", "1h", "tier2-inline-mib", "1");
        cluster.startNode("tier2-delay", "1h", "tier2-inline-mib", "1");
        cluster.expect(0, "cluster rebalance");
        cluster.createStream("shop/small");
        cluster.write("shop/small", 0, 1);
        cluster.write("shop/orders", 100, 2_000);
        cluster.stopNodes();

        assertThat(cluster.expect(0, rebuild))
                .containsPattern("shop/small +15 B")
                .containsPattern("shop/orders +3[45]")
                .doesNotContain("are lost");
    }

    /** Inline events have no other copy, and an idle partition does not rewrite its checkpoint. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void replacesStoredCheckpointsThatWereDeleted(boolean whileRunning) throws Exception {
        for (int restart = 0; restart < 3; restart++) {
            cluster.checkpointAndStopNodes();
            cluster.startNode();
        }
        if (!whileRunning) {
            cluster.stopNodes();
        }
        Files.move(checkpoints(), directory.resolve("deleted"));
        if (!whileRunning) {
            cluster.startNode();
            assertThat(cluster.expect(0, "read shop/orders")).isEqualTo(events(0, 100));
        }
        cluster.stopNodes();

        assertThat(cluster.expect(0, rebuild)).doesNotContain("no usable checkpoint", "unknown");
    }

    @Test
    void adjustsOlderSegmentsToCurrentStreams() throws Exception {
        Path earlier = restartAndCopyCheckpoints();
        cluster.writeAndFlush("shop/orders", 100, 200);
        cluster.expect(0, "stream scale shop/orders --segments 2");
        cluster.createStream("shop/later");
        cluster.expect(0, "kvt create shop/prices");
        StreamCut recovered = tail("shop/orders");
        StreamCut lost = new StreamCut(StreamName.of("shop/later"), Map.of(0L, 17L)).withHistory(recovered.history());
        loseLogs(SEGMENTS, earlier);

        assertThat(cluster.expect(1, rebuild + " --partition segments-0")).contains("add --partition segments-1");
        assertThat(cluster.expect(0, rebuild + " --apply --partition " + SEGMENTS))
                .contains("shop/later/0.#epoch.0: recreated empty")
                .doesNotContain("are lost");

        cluster.startNode();
        cluster.write("shop/orders", 200, 201);
        assertThat(cluster.expect(0, "read shop/orders")).isEqualTo(events(0, 201));
        cluster.expect(0, "kvt put shop/prices tea 3");
        cluster.writeAndFlush("shop/later", 300, 310);
        assertThat(cluster.expect(0, "read shop/later")).isEqualTo(events(300, 310));
        assertThat(cluster.expect(0, "read shop/orders --from cut:" + recovered.toText()))
                .isEqualTo(events(200, 201));
        assertThat(cluster.expect(1, "read shop/later --from cut:" + lost.toText()))
                .contains("was restored or rebuilt");
        cluster.expect(0, "verify");
    }

    @Test
    void adjustsCurrentSegmentsToOlderStreams() throws Exception {
        Path earlier = restartAndCopyCheckpoints();
        cluster.write("shop/orders", 100, 200);
        StreamCut recovered = tail("shop/orders");
        cluster.expect(0, "stream scale shop/orders --segments 2");
        cluster.write("shop/orders", 900, 910);
        StreamCut lost = tail("shop/orders");
        cluster.createStream("shop/later");
        cluster.writeAndFlush("shop/later", 910, 920);
        loseLogs("streams-0", earlier);

        assertThat(cluster.expect(0, rebuild + " --apply --partition streams-0"))
                .contains("shop/orders/0.#epoch.0: reopened", "shop/later/0.#epoch.0: 170 bytes are lost");
        cluster.startNode();
        cluster.write("shop/orders", 200, 300);
        assertThat(cluster.expect(0, "cluster prune")).containsPattern("deleted: [1-9]");
        cluster.stopNodes();
        cluster.startNode();
        cluster.expect(0, "stream scale shop/orders --segments 2");
        cluster.write("shop/orders", 300, 301);
        assertThat(cluster.expect(0, "read shop/orders")).isEqualTo(events(0, 301));
        assertThat(cluster.expect(0, "read shop/orders --from cut:" + recovered.toText()))
                .isEqualTo(events(200, 301));
        assertThat(cluster.expect(1, "read shop/orders --from cut:" + lost.toText()))
                .contains("was restored or rebuilt");
        cluster.createStream("shop/later");
        assertThat(cluster.expect(0, "read shop/later")).isEmpty();
        cluster.expect(0, "verify");
        assertThat(cluster.isInChunk("event-915")).isTrue();
    }

    private StreamCut tail(String stream) {
        try (HeadraceClient client = connect()) {
            return client.administration().tail(StreamName.of(stream)).blockingGet();
        }
    }

    private HeadraceClient connect() {
        return HeadraceClient.connect(URI.create("tcp://" + cluster.firstNode().controller()));
    }

    /** Processes events in the group until the given one, and returns them. */
    private String consumeThrough(int last) {
        try (HeadraceClient client = connect()) {
            return client.readerGroups("shop")
                    .group("billing")
                    .reader("r", Serializers.utf8())
                    .deliveries()
                    .doOnNext(Delivery::ack)
                    .map(delivery -> delivery.value() + "\n")
                    .takeUntil((String event) -> event.equals(events(last, last + 1)))
                    .collect(Collectors.joining())
                    .blockingGet();
        }
    }

    @Test
    void recoversFlushedEventsAndGroupPositionWithoutSegmentCheckpoints() throws Exception {
        cluster.expect(0, "reader-group create shop/billing shop/orders");
        assertThat(consumeThrough(99)).isEqualTo(events(0, 100));
        cluster.writeAndFlush("shop/orders", 100, 2_000);
        cluster.checkpointAndStopNodes();
        loseZooKeeperAndBookies();
        for (String partition : SEGMENTS.split(",", -1)) {
            Files.move(checkpoints().resolve(partition), directory.resolve(partition));
        }

        assertThat(cluster.expect(0, rebuild + " --apply"))
                .containsSubsequence("STREAM", "shop/orders", "shop/billing: continues", "no usable checkpoint")
                .containsPattern("shop/orders .* unknown ")
                .doesNotContain("are lost");

        cluster.startNode();
        cluster.write("shop/orders", 2_000, 2_010);
        assertThat(cluster.expect(0, "read shop/orders")).isEqualTo(events(0, 2_010));
        assertThat(consumeThrough(2_009)).isEqualTo(events(100, 2_010));
        cluster.expect(0, "verify");
    }

    @Test
    void recoversInlineEventsAndGroupPosition() throws Exception {
        cluster.stopNodes();
        cluster.startNode("tier2-inline-mib", "1");
        cluster.write("shop/orders", 100, 110);
        cluster.awaitOutput("tier --output json", "\"inlineBytes\":170,");
        cluster.expect(0, "reader-group create shop/billing shop/orders");
        assertThat(consumeThrough(109)).isEqualTo(events(0, 110));
        cluster.write("shop/orders", 110, 120);
        // A later chunk shows that the status is recent enough to include these events.
        cluster.createStream("shop/large");
        String large = "x".repeat(20_000);
        assertThat(cluster.run("write shop/large", large).exitCode()).isZero();
        eventually(() -> cluster.isInChunk(large));
        cluster.awaitOutput("tier --output json", "\"logBytes\":0,");
        cluster.checkpointAndStopNodes();
        loseZooKeeperAndBookies();

        assertThat(cluster.expect(0, rebuild + " --apply"))
                .contains("shop/billing: continues")
                .doesNotContain("are lost");

        cluster.startNode();
        assertThat(cluster.expect(0, "read shop/orders")).isEqualTo(events(0, 120));
        assertThat(consumeThrough(119)).isEqualTo(events(110, 120));
        cluster.expect(0, "verify");
    }

    @Test
    void abortsOpenTransactionThatLostEvents() throws Exception {
        StreamName orders = new StreamName("shop", "orders");
        UUID id;
        try (HeadraceClient client = connect()) {
            Transaction<String> open = client.writer(
                            orders, Serializers.utf8(), WriterOptions.defaults().withLease(Duration.ofMinutes(10)))
                    .begin()
                    .blockingGet();
            open.write("key", "lost").ignoreElement().andThen(open.release()).blockingAwait();
            id = open.id();
        }
        loseLogs(SEGMENTS, restartAndCopyCheckpoints());

        assertThat(cluster.expect(0, rebuild + " --apply --partition " + SEGMENTS))
                .contains(id + " is aborted");

        cluster.startNode();
        eventually(
                "the transaction is removed",
                () -> !cluster.expect(0, "transaction list shop/orders --open").contains(id.toString()));
        assertThat(cluster.expect(0, "read shop/orders")).isEqualTo(events(0, 100));
        cluster.expect(0, "verify");
    }

    /** Writes a batch as the producer, and returns the number of events that were not duplicates. */
    private long produce(String stream, long first, int count, String value) {
        try (HeadraceClient client = connect()) {
            NumberedWriter<String> writer = producer(client, stream);
            List<StreamRecord<String>> batch = LongStream.range(first, first + count)
                    .mapToObj(number -> StreamRecord.of(value).withKey("key-" + number))
                    .toList();
            long stored = writer.writeBatch(first, batch).blockingGet().stream()
                    .filter(result -> !result.isDuplicate())
                    .count();
            writer.close().blockingAwait();
            return stored;
        }
    }

    private static NumberedWriter<String> producer(HeadraceClient client, String stream) {
        return client.numberedWriter(
                new StreamName("shop", stream), "till", Serializers.utf8(), WriterOptions.defaults());
    }

    private long lastSequence(String stream) {
        try (HeadraceClient client = connect()) {
            return producer(client, stream).last().blockingGet();
        }
    }

    private long countEvents(String stream) {
        return cluster.expect(0, "read shop/" + stream).lines().count();
    }

    @Test
    void storesNewEventsOfProducersWhoseEntriesAreOutdatedOrLost() throws Exception {
        cluster.createStream("shop/outdated");
        cluster.createStream("shop/lost");
        cluster.expect(0, "stream create shop/wide --format values --segments 2");
        produce("outdated", 1, 2, "old");
        Path earlier = restartAndCopyCheckpoints();

        produce("outdated", 3, 2, "flushed");
        produce("lost", 1, 2, "flushed");
        produce("wide", 1, 4, "flushed");
        cluster.writeAndFlush("shop/orders", 100, 101);
        loseLogs(SEGMENTS + ",streams-0", earlier);

        cluster.expect(0, rebuild + " --apply --partition streams-0," + SEGMENTS);
        cluster.startNode();

        for (String stream : List.of("outdated", "lost")) {
            long recovered = countEvents(stream);
            produce(stream, lastSequence(stream) + 1, 2, "new");
            assertThat(countEvents(stream)).as(stream).isGreaterThan(2).isEqualTo(recovered + 2);
        }
        assertThatThrownBy(() -> lastSequence("wide")).hasMessageContaining("events 1 to 4 of producer till");
        assertThat(produce("wide", 1, 5, "flushed")).isOne();
        assertThat(lastSequence("wide")).isEqualTo(countEvents("wide")).isEqualTo(5);
    }

    @Test
    void rewindsProducersWhoseEventsAreLost() throws Exception {
        // Some of these have their entry and their events in different partitions.
        List<String> streams = List.of("a", "b", "c", "d", "e", "f");
        streams.forEach(stream -> cluster.createStream("shop/" + stream));
        cluster.checkpointAndStopNodes();
        Path earlier = DirectoryTrees.copy(checkpoints(), directory.resolve("earlier"));
        cluster.startNode("tier2-delay", "1h");
        streams.forEach(stream -> produce(stream, 1, 3, "event"));
        cluster.stopNodesWithoutFlush();
        loseLogs("segments-0", earlier);

        cluster.expect(0, rebuild + " --apply --partition segments-0");
        cluster.startNode();

        assertThat(streams).allSatisfy(stream -> {
            assertThat(lastSequence(stream)).isEqualTo(countEvents(stream));
            produce(stream, 1, 3, "event");
            assertThat(countEvents(stream)).isEqualTo(3);
        });
    }

    @Test
    void followsTheRunbook() throws Exception {
        cluster.expect(0, "reader-group create shop/billing shop/orders");
        cluster.writeAndFlush("shop/orders", 100, 101);
        cluster.stopNodes();
        cluster.startNode("tier2-delay", "1h");
        cluster.write("shop/orders", 101, 110);
        cluster.checkpoint();
        cluster.stopNodesWithoutFlush();
        loseZooKeeperAndBookies();

        String page = Files.readString(Path.of("../docs/operations/disaster-recovery.md"));
        List<MatchResult> commands = Pattern.compile("(?m)^\\$ headrace (.*)\n((?:(?![$`]).*\n)*)")
                .matcher(page.substring(page.indexOf("## Rebuild a cluster")))
                .results()
                .toList();
        assertThat(commands).hasSize(4);
        for (MatchResult command : commands) {
            String output = cluster.run(
                            command.group(1)
                                    .replace(
                                            "file:///srv/shared/tier2",
                                            cluster.tier2.toUri().toString())
                                    .replace("m1:2181", cluster.zooKeeper()),
                            "")
                    .output();
            assertThat(output)
                    .as(command.group(1))
                    .containsSubsequence(command.group(2).split("…", -1));
            if (command.group(1).contains("--apply")) {
                cluster.startNode();
            }
        }
        cluster.write("shop/orders", 110, 120);
        assertThat(cluster.expect(0, "read shop/orders"))
                .contains(events(0, 101), events(110, 120))
                .doesNotContain("event-105");
        assertThat(consumeThrough(119)).isEqualTo(events(0, 101) + events(110, 120));
        cluster.expect(0, "verify");
    }
}
