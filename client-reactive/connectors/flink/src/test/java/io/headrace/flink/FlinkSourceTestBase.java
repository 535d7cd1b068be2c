/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.Administration;
import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyRange;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.connector.HeadraceServer;
import io.reactivex.rxjava3.core.Flowable;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.CheckpointingOptions;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.RestartStrategyOptions;
import org.apache.flink.configuration.StateRecoveryOptions;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.runtime.testutils.MiniClusterResourceConfiguration;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.v2.DiscardingSink;
import org.apache.flink.test.junit5.MiniClusterExtension;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Base class for source tests. Provides a server, an in-process Flink cluster and a scope per test, and cancels jobs
 * after each test.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class FlinkSourceTestBase {

    static final int KEYS = 20;
    /** Cannot be shared between clusters. */
    final JobMetrics metrics = new JobMetrics();

    private static final AtomicInteger SCOPES = new AtomicInteger();

    @RegisterExtension
    final MiniClusterExtension flink = new MiniClusterExtension(new MiniClusterResourceConfiguration.Builder()
            .setConfiguration(metrics.settings())
            .setNumberTaskManagers(1)
            .setNumberSlotsPerTaskManager(8)
            .build());

    @TempDir
    static Path directory;

    static HeadraceServer server;
    static HeadraceClient client;
    static Administration admin;

    String scope = "";

    /** The number of events written per key. */
    int written;

    private final List<JobClient> jobs = new ArrayList<>();

    @BeforeAll
    static void start() {
        server = HeadraceServer.start(directory, "--watermark-period", "1s");
        client = HeadraceClient.connect(URI.create(server.controller()));
        admin = client.administration();
    }

    @AfterAll
    static void tearDown() {
        client.close();
        server.close();
    }

    @BeforeEach
    void createScope(TestInfo test) {
        written = 0;
        scope = test.getTestMethod().orElseThrow().getName() + SCOPES.incrementAndGet();
        admin.createScope(scope).ignoreElement().blockingAwait();
    }

    @AfterEach
    void cancelJobs() {
        jobs.forEach(FlinkJobUtils::cancel);
        jobs.clear();
    }

    JobClient start(StreamExecutionEnvironment env) throws Exception {
        JobClient job = env.executeAsync();
        jobs.add(job);
        return job;
    }

    HeadraceSourceBuilder<String> source(StreamName stream) {
        return HeadraceSource.<String>builder()
                .controller(server.controller())
                .streams(stream.toString())
                .deserializer(new SimpleStringSchema());
    }

    static Configuration settings(String savepoint) {
        Configuration settings = new Configuration();
        settings.set(CheckpointingOptions.CHECKPOINTING_INTERVAL, Duration.ofMillis(200));
        settings.set(RestartStrategyOptions.RESTART_STRATEGY, "fixed-delay");
        settings.set(RestartStrategyOptions.RESTART_STRATEGY_FIXED_DELAY_ATTEMPTS, 1);
        settings.set(RestartStrategyOptions.RESTART_STRATEGY_FIXED_DELAY_DELAY, Duration.ofMillis(10));
        if (!savepoint.isEmpty()) {
            settings.set(StateRecoveryOptions.SAVEPOINT_PATH, savepoint);
        }
        return settings;
    }

    static StreamExecutionEnvironment environment(String savepoint) {
        return StreamExecutionEnvironment.getExecutionEnvironment(settings(savepoint));
    }

    /** Starts a job that partitions events by key and collects them under the test's scope name. */
    JobClient start(HeadraceSourceBuilder<String> source, int parallelism, String savepoint) throws Exception {
        StreamExecutionEnvironment env = environment(savepoint);
        env.fromSource(source.build(), WatermarkStrategy.noWatermarks(), "source")
                .uid("source")
                .setParallelism(parallelism)
                .keyBy(event -> event.substring(0, event.indexOf('/')))
                .map(new JobOutputCollector(scope))
                .uid("kept")
                .setParallelism(2)
                .sinkTo(new DiscardingSink<>())
                .setParallelism(2);
        return start(env);
    }

    static String stop(JobClient job) throws Exception {
        return FlinkJobUtils.stop(job, directory.resolve("savepoints"));
    }

    /** Stops a job once all subtasks are running; those without events may not have started yet. */
    static String stopWhenRunning(JobClient job) throws Exception {
        FlinkJobUtils.savepoint(job, directory.resolve("savepoints"));
        return stop(job);
    }

    void awaitAll() {
        eventually(() -> JobOutputCollector.records(scope).size() >= written * KEYS);
        assertThat(JobOutputCollector.findOrderViolation(JobOutputCollector.records(scope)))
                .isEmpty();
        assertThat(JobOutputCollector.records(scope)).hasSize(written * KEYS);
    }

    StreamName createStream(String name, int segments) {
        StreamName stream = new StreamName(scope, name);
        admin.createStream(stream, StreamConfiguration.fixed(1).withFormat(StreamFormat.VALUES))
                .ignoreElement()
                .blockingAwait();
        if (segments > 1) {
            scale(stream, segments);
        }
        return stream;
    }

    /** Creates a stream whose segments have no common predecessor, so that they can go to different subtasks. */
    StreamName createWithoutHistory(String name, int segments) {
        StreamName stream = createStream(name, segments);
        admin.tail(stream).flatMapCompletable(admin::truncate).blockingAwait();
        return stream;
    }

    /** Returns the total length of the current segments in bytes. */
    static long length(StreamName stream) {
        return admin.tail(stream).blockingGet().offsets().values().stream()
                .mapToLong(offset -> offset)
                .sum();
    }

    /** Writes the given number of additional events per key. */
    void write(StreamName stream, int events) {
        client.writer(stream, Serializers.utf8())
                .writeAll(
                        Flowable.range(written * KEYS, events * KEYS).map(i -> i % KEYS + "/" + i / KEYS),
                        event -> event.substring(0, event.indexOf('/')))
                .blockingAwait();
        written += events;
    }

    static void write(StreamName stream, String event) {
        client.writer(stream, Serializers.utf8())
                .write("k", event)
                .ignoreElement()
                .blockingAwait();
    }

    static void write(StreamName stream, String event, int times) {
        client.writer(stream, Serializers.utf8())
                .writeAll(Flowable.just(event).repeat(times), ignored -> "k")
                .blockingAwait();
    }

    /** Scales the stream to the given number of segments. */
    static void scale(StreamName stream, int segments) {
        Set<Long> current = admin.currentSegments(stream).blockingGet().stream()
                .map(StreamSegment::id)
                .collect(Collectors.toSet());
        List<KeyRange> ranges = IntStream.range(0, segments)
                .mapToObj(i -> new KeyRange((double) i / segments, (i + 1.0) / segments))
                .toList();
        admin.scale(stream, current, ranges).blockingAwait();
    }
}
