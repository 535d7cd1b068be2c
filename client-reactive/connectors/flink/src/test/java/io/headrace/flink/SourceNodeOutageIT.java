/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.Administration;
import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.codecs.name.SegmentName;
import io.headrace.connector.ConnectionOptions;
import io.headrace.connector.SharedClient;
import io.headrace.testkit.process.ClusterLayout;
import io.headrace.testkit.process.ClusterSpec;
import io.headrace.testkit.process.ProcessCluster;
import io.reactivex.rxjava3.core.Flowable;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.runtime.testutils.MiniClusterResourceConfiguration;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.v2.DiscardingSink;
import org.apache.flink.test.junit5.MiniClusterExtension;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Starts a job while one of two nodes is down, before its segments have failed over. */
@Tag("soak")
final class SourceNodeOutageIT {
    private static final String OUTPUT_NAME = "node-away";
    private static final int SEGMENTS = 12;
    private static final int EVENTS = 600;

    @RegisterExtension
    static final MiniClusterExtension FLINK = new MiniClusterExtension(new MiniClusterResourceConfiguration.Builder()
            .setNumberTaskManagers(1)
            .setNumberSlotsPerTaskManager(2)
            .build());

    @Test
    void readsAvailableSegmentsWhileNodeIsDown(@TempDir Path directory) throws Exception {
        StreamName stream = StreamName.of("shop/orders");
        // Failover starts only after the session expires, and this is the longest that ZooKeeper allows.
        ClusterSpec spec = ClusterSpec.defaults()
                .withPartitions(4, 1)
                .withQuorums("1/1/1")
                .withoutHazelcast()
                .with("session-timeout", "20s");
        try (ProcessCluster cluster = ProcessCluster.start(spec, ClusterLayout.sharedStorage(2), directory, directory);
                SharedClient shared = SharedClient.of(
                        ConnectionOptions.of(cluster.controller().toString()))) {
            cluster.command("rebalance");
            HeadraceClient client = shared.client();
            Map<Long, List<String>> written = write(client, stream);
            int segmentsNode = cluster.command("status")
                            .lines()
                            .anyMatch(line -> line.startsWith("node-0 ") && line.contains("streams-"))
                    ? 1
                    : 0;
            cluster.nodes().get(segmentsNode).kill();
            Set<Long> reachable = reachable(client.administration(), stream);
            assertThat(reachable).hasSizeBetween(1, SEGMENTS - 1);
            JobClient job = run(cluster.controller().toString(), stream);
            await(reachable.stream()
                    .flatMap(segment -> written.getOrDefault(segment, List.of()).stream())
                    .toList());
            System.out.println(
                    "Received " + JobOutputCollector.records(OUTPUT_NAME).size() + " of " + EVENTS
                            + " events while a node was down");
            cluster.restart(segmentsNode);
            await(written.values().stream().flatMap(List::stream).toList());
            assertThat(JobOutputCollector.records(OUTPUT_NAME)).hasSize(EVENTS);
            job.cancel().get(HANG_SECONDS, TimeUnit.SECONDS);
        }
    }

    /** Creates and populates the stream, and returns its events by segment ID. */
    private static Map<Long, List<String>> write(HeadraceClient client, StreamName stream) {
        Administration admin = client.administration();
        admin.createScope("shop").ignoreElement().blockingAwait();
        admin.createStream(stream, StreamConfiguration.fixed(SEGMENTS).withFormat(StreamFormat.VALUES))
                .ignoreElement()
                .blockingAwait();
        client.writer(stream, Serializers.utf8())
                .writeAll(Flowable.range(0, EVENTS).map(String::valueOf), event -> event)
                .blockingAwait();
        return client
                .reader(stream, Serializers.utf8())
                .until(admin.tail(stream).blockingGet())
                .events()
                .toList()
                .blockingGet()
                .stream()
                .collect(Collectors.groupingBy(
                        event -> SegmentName.parse(event.pointer().segment())
                                .orElseThrow()
                                .id(),
                        Collectors.mapping(event -> event.value(), Collectors.toList())));
    }

    private static Set<Long> reachable(Administration admin, StreamName stream) {
        return Flowable.fromIterable(admin.currentSegments(stream).blockingGet())
                .map(StreamSegment::id)
                .flatMapMaybe(segment -> admin.segmentLength(stream, segment)
                        .map(length -> segment)
                        .toMaybe()
                        .timeout(2, TimeUnit.SECONDS)
                        .onErrorComplete())
                .collect(Collectors.toSet())
                .blockingGet();
    }

    private static JobClient run(String controller, StreamName stream) throws Exception {
        StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment();
        env.setParallelism(2);
        HeadraceSource<String> source = HeadraceSource.<String>builder()
                .controller(controller)
                .streams(stream.toString())
                .deserializer(new SimpleStringSchema())
                .build();
        env.fromSource(source, WatermarkStrategy.noWatermarks(), "source")
                .map(new JobOutputCollector(OUTPUT_NAME))
                .sinkTo(new DiscardingSink<>());
        return env.executeAsync();
    }

    private static void await(Collection<String> events) {
        var unused = Flowable.interval(50, TimeUnit.MILLISECONDS)
                .filter(tick -> JobOutputCollector.records(OUTPUT_NAME).containsAll(events))
                .timeout(HANG_SECONDS, TimeUnit.SECONDS)
                .blockingFirst();
    }
}
