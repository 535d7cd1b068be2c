/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ClientOptions;
import io.headrace.client.Event;
import io.headrace.client.EventStore;
import io.headrace.client.HeadraceClient;
import io.headrace.client.RetentionPolicy;
import io.headrace.client.ScopeConfiguration;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.WriterOptions;
import io.headrace.codecs.name.Slots;
import io.headrace.server.DirectoryTrees;
import io.headrace.server.partition.NodePartitions;
import io.headrace.server.partition.PartitionCounts;
import io.headrace.testkit.process.ClusterSpec;
import io.headrace.testkit.process.ProcessCluster;
import io.headrace.testkit.process.ServerProcess;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Writes one event to each of very many streams with a retention policy, kills a server, and reads their combined stream and a random sample. */
@Tag("soak")
final class ManyStreamsIT {

    private static final int STREAMS = Integer.getInteger("headrace.streams", 1_000_000);
    private static final int SAMPLE = 1_000;
    private static final int CONCURRENCY = 256;
    private static final int PROGRESS_INTERVAL = 50_000;
    private static final Duration DEADLINE = Duration.ofMinutes(5);
    private static final String SCOPE = "devices";
    private static final StreamName COMBINED = new StreamName(SCOPE, "all");
    private static final String JAVA_OPTIONS = "-Xmx1g";
    private static final StreamConfiguration CONFIGURATION = StreamConfiguration.fixed(1)
            .withFormat(StreamFormat.RECORDS)
            .withRetention(new RetentionPolicy.ByTime(Duration.ofDays(30)));

    /** Keeps the process logs if the test fails. */
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    @Test
    @Timeout(value = 2, unit = TimeUnit.HOURS)
    void keepsAllStreamsOfKilledServer() throws Exception {
        Path data = directory.resolve("data");
        try (ServerProcess server = ServerProcess.standalone(JAVA_OPTIONS, directory, data);
                HeadraceClient client = connect(List.of(server))) {
            createScope(client);
            write(client, 0, STREAMS).blockingAwait();
            server.kill();
            assertThat(server.errorLines()).noneMatch(line -> line.contains("ERROR"));
        }
        int files = DirectoryTrees.files(data).size();
        System.out.println(STREAMS + " streams take " + files + " files");
        assertThat(files).isLessThan(500 + STREAMS / 100);
        try (ServerProcess server = ServerProcess.standalone(JAVA_OPTIONS, directory, data);
                HeadraceClient client = connect(List.of(server))) {
            verify(client, STREAMS);
        }
    }

    @Test
    @Timeout(value = 2, unit = TimeUnit.HOURS)
    void keepsAllStreamsThroughFailoverOnHdfs() throws Exception {
        int streams = STREAMS / 10;
        try (SharedStorage hdfs = SharedStorage.start(SharedStorage.Type.HDFS, directory)) {
            // On a busy machine, the default session would expire repeatedly.
            ClusterSpec spec = ClusterSpec.defaults()
                    .with("tier2", hdfs.address().toString())
                    .with("session-timeout", "20s");
            try (ProcessCluster cluster = ProcessCluster.start(spec, directory, directory);
                    HeadraceClient client = connect(cluster.nodes())) {
                createScope(client);
                int before = streams / 10 * 9;
                write(client, 0, before).blockingAwait();
                var rest =
                        write(client, before, streams).toCompletionStage(true).toCompletableFuture();
                eventually("the owner of the scope is killed", () -> killOwnerOfScope(cluster));
                rest.join();

                verify(client, streams);
                assertThat(hdfs.list("segments-*/*").size()).as("chunks").isLessThan(streams / 100);
            }
        }
    }

    private static boolean killOwnerOfScope(ProcessCluster cluster) throws Exception {
        int partitions = PartitionCounts.CLUSTER.streamsPartitions();
        String partition = NodePartitions.streamsName(Slots.ofScope(SCOPE) * partitions / Slots.COUNT);
        for (ServerProcess node : cluster.nodes()) {
            URI address = URI.create("http://" + node.awaitReady().http());
            if ("serving"
                    .equals(new HealthProbe(List.of(address))
                            .get(address)
                            .getJsonObject("partitions")
                            .getString(partition))) {
                node.kill();
                return true;
            }
        }
        return false;
    }

    private static HeadraceClient connect(List<ServerProcess> servers) {
        URI[] controllers = servers.stream()
                .map(server -> URI.create("tcp://" + server.awaitReady().controller()))
                .toArray(URI[]::new);
        return HeadraceClient.connect(ClientOptions.of(controllers).withDeadline(DEADLINE));
    }

    private static void createScope(HeadraceClient client) {
        ScopeConfiguration settings =
                ScopeConfiguration.defaults().withCreateOnAppend(CONFIGURATION).withCombinedStream(COMBINED.name(), 16);
        client.administration().createScope(SCOPE).blockingGet();
        client.administration().configureScope(SCOPE, settings).blockingAwait();
    }

    private static Completable write(HeadraceClient client, int from, int to) {
        EventStore<String> store =
                client.eventStore(Serializers.utf8(), WriterOptions.defaults().withDeadline(DEADLINE), 0);
        return Flowable.range(from, to - from)
                .doOnNext(number -> {
                    if (number % PROGRESS_INTERVAL == 0) {
                        System.out.println(Instant.now() + " writing stream " + number);
                    }
                })
                .flatMapSingle(
                        number -> store.appendFirst(name(number), List.of(StreamRecord.of(event(number)))),
                        false,
                        CONCURRENCY)
                .ignoreElements();
    }

    private static void verify(HeadraceClient client, int streams) {
        assertThat(client.administration()
                        .streamsWithPrefix(SCOPE, "device-")
                        .count()
                        .blockingGet())
                .isEqualTo(streams);
        BitSet copied = new BitSet(streams);
        client.reader(COMBINED, Serializers.utf8())
                .until(client.administration().tail(COMBINED).blockingGet())
                .events()
                .blockingForEach(copy -> {
                    int number = Integer.parseInt(
                            copy.value().substring(0, copy.value().indexOf(' ')));
                    assertThat(copy.key()).contains(name(number).name());
                    assertThat(copy.value()).isEqualTo(event(number));
                    assertThat(copied.get(number))
                            .as("event %d is repeated", number)
                            .isFalse();
                    copied.set(number);
                });
        assertThat(copied.cardinality()).isEqualTo(streams);

        EventStore<String> store = client.eventStore(Serializers.utf8());
        // The last streams were still in the log at the time of the kill.
        IntStream sample = IntStream.concat(
                new Random().ints(SAMPLE, 0, streams), IntStream.range(streams - CONCURRENCY, streams));
        Flowable.fromStream(sample.boxed())
                .flatMapSingle(
                        number -> store.read(name(number))
                                .doOnSuccess(read -> assertThat(read.events())
                                        .map(Event::value)
                                        .containsExactly(event(number))),
                        false,
                        CONCURRENCY / 8)
                .ignoreElements()
                .blockingAwait();
    }

    /** Like real entity IDs, the names are not created in order. */
    private static StreamName name(int number) {
        return new StreamName(SCOPE, "device-" + Integer.toHexString(number * 0x9E3779B9));
    }

    /** Returns the number and 100 bytes. */
    private static String event(int number) {
        byte[] bytes = new byte[75];
        new Random(number).nextBytes(bytes);
        return number + " " + Base64.getEncoder().encodeToString(bytes);
    }
}
