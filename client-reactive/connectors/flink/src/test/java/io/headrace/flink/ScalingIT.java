/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.Event;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.connector.ConnectorLogCapture;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.MapFunction;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.CheckpointingOptions;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.RestartStrategyOptions;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.runtime.minicluster.MiniCluster;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.v2.DiscardingSink;
import org.apache.flink.test.junit5.InjectMiniCluster;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the source during stream scaling. */
final class ScalingIT extends FlinkSourceTestBase {

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 8})
    void readsExactlyOnceInOrderAcrossScaling(int parallelism) throws Exception {
        StreamName stream = createStream("a", 2);
        start(source(stream), parallelism, "");
        for (int round = 0; round < 10; round++) {
            write(stream, 10);
            scale(stream, 1 + round * 3 % 5);
        }
        write(stream, 10);
        awaitAll();
    }

    /** Fails on selected records, but only once each, so the job makes progress even with infrequent checkpoints. */
    private static final class FlakyMapper implements MapFunction<String, String> {
        private static final long serialVersionUID = 1L;
        private static final Set<String> FAILED = ConcurrentHashMap.newKeySet();

        @Override
        public String map(String record) {
            if (record.hashCode() % 61 == 0 && FAILED.add(record)) {
                throw new IllegalStateException("injected failure");
            }
            return record;
        }
    }

    /** Without a shuffle, Flink restarts only the failed subtask from the last checkpoint. */
    @Test
    void preservesOrderWhenSingleSubtaskRestarts() throws Exception {
        StreamName stream = createStream("a", 3);
        Configuration settings = settings("");
        settings.set(RestartStrategyOptions.RESTART_STRATEGY_FIXED_DELAY_ATTEMPTS, Integer.MAX_VALUE);
        StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment(settings);
        env.setParallelism(3);
        env.fromSource(source(stream).build(), WatermarkStrategy.noWatermarks(), "source")
                .map(new FlakyMapper())
                .map(new JobOutputCollector(scope))
                .sinkTo(new DiscardingSink<>());
        start(env);
        for (int segments : List.of(2, 4, 1, 3, 2)) {
            write(stream, 10);
            scale(stream, segments);
        }
        write(stream, 10);
        eventually(() -> Set.copyOf(JobOutputCollector.records(scope)).size() == written * KEYS);
        // Keep only the last occurrence of each replayed event, since that one is never rolled back.
        List<String> reversed = new ArrayList<>(JobOutputCollector.records(scope));
        Collections.reverse(reversed);
        List<String> deduplicated = new ArrayList<>(new LinkedHashSet<>(reversed));
        Collections.reverse(deduplicated);
        assertThat(JobOutputCollector.findOrderViolation(deduplicated)).isEmpty();
    }

    @Test
    void restoresSavepointsTakenDuringScaling() throws Exception {
        StreamName stream = createStream("a", 1);
        String savepoint = "";
        for (int parallelism : List.of(1, 3, 2, 4)) {
            JobClient job = start(source(stream), parallelism, savepoint);
            write(stream, 5);
            scale(stream, 1 + parallelism);
            int before = JobOutputCollector.records(scope).size();
            write(stream, 5);
            eventually(() -> JobOutputCollector.records(scope).size() > before);
            savepoint = stop(job);
            write(stream, 5);
            scale(stream, parallelism);
            write(stream, 5);
        }
        start(source(stream), 2, savepoint);
        awaitAll();
    }

    /** Connector 0.4.0 took the savepoint with three subtasks, while the merged segment waited for a checkpoint. */
    @Test
    void restoresSavepointOfPreviousReleaseDuringMerge() throws Exception {
        scope = "released";
        admin.createScope(scope).ignoreElement().blockingAwait();
        StreamName merged = createWithoutHistory("merged", 2);
        StreamName open = createStream("open", 1);
        write(merged, 5);
        write(open, "open/0");
        List<String> alreadyRead = client.reader(merged, Serializers.utf8())
                .events()
                .take((long) written * KEYS)
                .map(Event::value)
                .startWithItem("open/0")
                .toList()
                .blockingGet();
        alreadyRead.forEach(new JobOutputCollector(scope)::map);
        scale(merged, 1);
        write(merged, 5);
        write(open, "open/1");

        start(
                source(merged).streams(merged.toString(), open.toString()),
                4,
                Path.of("src/test/resources/0.4.0/savepoint").toUri().toString());
        scale(merged, 4);
        write(merged, 5);

        eventually(() -> JobOutputCollector.records(scope).size() >= written * KEYS + 2);
        assertThat(JobOutputCollector.findOrderViolation(JobOutputCollector.records(scope)))
                .isEmpty();
    }

    @Test
    void triggersEarlyCheckpointForMergedSegment() throws Exception {
        StreamName stream = createTwoSegmentStream();
        start(rarelyCheckpointed(source(stream), Duration.ZERO));
        awaitAll();
        scale(stream, 1);
        write(stream, 5);
        awaitAll();
    }

    @Test
    void leavesMergedSegmentUnassignedUntilCheckpoint(@InjectMiniCluster MiniCluster cluster) throws Exception {
        StreamName stream = createTwoSegmentStream();
        JobClient job = start(rarelyCheckpointed(source(stream), Duration.ofDays(1)));
        awaitAll();
        // The minimum pause applies only after the first checkpoint.
        eventually(() -> cluster.triggerCheckpoint(job.getJobID())
                .handle((path, failure) -> failure == null)
                .join());
        eventually(() -> metrics.sum(job, "unassignedSplits") == 0);
        scale(stream, 1);
        write(stream, 5);
        eventually(() -> metrics.sum(job, "unassignedSplits") == 1);
        eventually(() -> {
            cluster.triggerCheckpoint(job.getJobID()).join();
            return metrics.sum(job, "unassignedSplits") == 0;
        });
        awaitAll();
    }

    /** Blocks until both subtasks have an event. Otherwise one could read all segments before the other starts. */
    private static final class RendezvousSchema extends SimpleStringSchema {
        private static final long serialVersionUID = 1L;
        private static final CountDownLatch BOTH = new CountDownLatch(2);

        @Override
        public String deserialize(byte[] event) {
            BOTH.countDown();
            eventually(() -> BOTH.getCount() == 0);
            return super.deserialize(event);
        }
    }

    @Test
    void waitsForCheckpointAfterMergeInBoundedJob() throws Exception {
        StreamName stream = createTwoSegmentStream();
        scale(stream, 1);
        write(stream, 5);
        try (ConnectorLogCapture logged = new ConnectorLogCapture()) {
            start(rarelyCheckpointed(
                            source(stream).deserializer(new RendezvousSchema()).boundedBy(StoppingPosition.latest()),
                            Duration.ZERO))
                    .getJobExecutionResult()
                    .get(HANG_SECONDS, TimeUnit.SECONDS);
            // A checkpoint that Flink takes at the start of the job may make the early checkpoint unnecessary.
            String finished = "Finished reading split(s)";
            assertThat(logged.text())
                    .containsSubsequence(finished, finished, "as completed for source", "Adding split(s) to reader");
        }
        awaitAll();
    }

    /** Creates a stream with events in two segments. */
    private StreamName createTwoSegmentStream() {
        StreamName stream = createWithoutHistory("a", 2);
        write(stream, 5);
        return stream;
    }

    private StreamExecutionEnvironment rarelyCheckpointed(HeadraceSourceBuilder<String> source, Duration minPause) {
        Configuration settings = settings("");
        // The first checkpoint is scheduled at a random point within the interval.
        settings.set(CheckpointingOptions.CHECKPOINTING_INTERVAL, Duration.ofDays(10_000));
        settings.set(CheckpointingOptions.MIN_PAUSE_BETWEEN_CHECKPOINTS, minPause);
        StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment(settings);
        env.setParallelism(2);
        env.fromSource(source.build(), WatermarkStrategy.noWatermarks(), "source")
                .map(new JobOutputCollector(scope))
                .sinkTo(new DiscardingSink<>());
        return env;
    }
}
