/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.headrace.client.Event;
import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.admin.OpenTransaction;
import io.headrace.connector.ConnectorLogCapture;
import io.headrace.connector.HeadraceServer;
import io.headrace.flink.FlinkJobUtils;
import io.headrace.flink.HeadraceSink;
import io.headrace.flink.HeadraceSinkBuilder;
import io.headrace.flink.HeadraceSource;
import io.headrace.flink.JobMetrics;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.connector.source.util.ratelimit.RateLimiterStrategy;
import org.apache.flink.configuration.CheckpointingOptions;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.RestartStrategyOptions;
import org.apache.flink.configuration.StateRecoveryOptions;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.datagen.source.DataGeneratorSource;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.runtime.testutils.MiniClusterResourceConfiguration;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.lineage.LineageDataset;
import org.apache.flink.test.junit5.MiniClusterExtension;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests writing and restoring from savepoints. Periodic checkpoints are suppressed so that savepoint contents are
 * deterministic.
 */
final class SinkIT {
    private static final JobMetrics METRICS = new JobMetrics();

    @RegisterExtension
    static final MiniClusterExtension FLINK = new MiniClusterExtension(new MiniClusterResourceConfiguration.Builder()
            .setConfiguration(METRICS.settings())
            .setNumberTaskManagers(1)
            .setNumberSlotsPerTaskManager(4)
            .build());

    @TempDir
    static Path directory;

    private static HeadraceServer server;
    private static HeadraceClient client;

    private final List<JobClient> jobs = new ArrayList<>();

    @BeforeAll
    static void start() {
        server = HeadraceServer.start(directory);
        client = HeadraceClient.connect(URI.create(server.controller()));
        client.administration().createScope("shop").ignoreElement().blockingAwait();
    }

    @AfterAll
    static void tearDown() {
        client.close();
        server.close();
    }

    @AfterEach
    void cancelJobs() {
        jobs.forEach(FlinkJobUtils::cancel);
    }

    @Test
    void warnsAndSkipsCommitWhenSavepointIsRestoredTwice() throws Exception {
        StreamName from = createStream("twice-from");
        StreamName to = createStream("twice-to");
        String message = " in stream " + to + " was already committed; skipping it";
        try (ConnectorLogCapture logged = new ConnectorLogCapture()) {
            JobClient job = startCopyJob(from, sink(to), 1, "");
            send(job, from, "order");
            String savepoint = FlinkJobUtils.savepoint(job, directory);
            FlinkJobUtils.cancel(job);
            assertThat(openTransactions(to)).hasSize(1).allMatch(OpenTransaction::isPrepared);

            // A successful savepoint implies that the restored transactions have been committed.
            FlinkJobUtils.savepoint(startCopyJob(from, sink(to), 1, savepoint), directory);
            assertThat(read(to)).containsExactly("order");
            assertThat(logged.text()).doesNotContain(message);

            FlinkJobUtils.savepoint(startCopyJob(from, sink(to), 1, savepoint), directory);
            assertThat(read(to)).containsExactly("order");
            assertThat(logged.text())
                    .containsPattern(
                            "WARN Transaction .*" + message + ".*another job was restored from the same state");
        }
    }

    @Test
    void failsRestoreOnLostTransactionUnlessIgnored() throws Exception {
        StreamName from = createStream("lost-from");
        StreamName to = createStream("lost-to");
        JobClient job = startCopyJob(from, sink(to), 1, "");
        send(job, from, "lost");
        String savepoint = FlinkJobUtils.savepoint(job, directory);
        FlinkJobUtils.cancel(job);
        OpenTransaction lost = openTransactions(to).get(0);
        client.transactions(to).abortAll(lost.owner().orElseThrow()).blockingAwait();

        JobClient failing = startCopyJob(from, sink(to), 1, savepoint);
        assertThatThrownBy(() -> failing.getJobExecutionResult().get(HANG_SECONDS, TimeUnit.SECONDS))
                .hasStackTraceContaining(lost.id().toString())
                .hasStackTraceContaining("failOnLostTransaction");

        JobClient ignoring = startCopyJob(from, sink(to).failOnLostTransaction(false), 1, savepoint);
        send(ignoring, from, "kept");
        FlinkJobUtils.stop(ignoring, directory);
        assertThat(read(to)).containsExactly("kept");
        assertThat(METRICS.sum(ignoring, "numBytesSend")).isGreaterThanOrEqualTo("kept".length());
    }

    @Test
    void failsJobAndCountsErrorOnRejectedEvent() throws Exception {
        StreamName sealed = createStream("sealed");
        client.administration().sealStream(sealed).blockingAwait();
        StreamExecutionEnvironment env = environment("");
        env.fromData("order")
                .sinkTo(sink(sealed)
                        .deliveryGuarantee(DeliveryGuarantee.AT_LEAST_ONCE)
                        .build());
        JobClient job = start(env);
        assertThatThrownBy(() -> job.getJobExecutionResult().get(HANG_SECONDS, TimeUnit.SECONDS))
                .hasStackTraceContaining("failed to write an event to stream " + sealed);
        assertThat(METRICS.sum(job, "numRecordsSendErrors")).isEqualTo(1);
    }

    /** With three subtasks, the second subtask's state is not restored to the subtask that replaces it. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void abortsOrphansInStreamNoLongerWritten(int subtasks) throws Exception {
        StreamName from = createStream("left-from-" + subtasks);
        StreamName defaultStream = createStream("left-usual-" + subtasks);
        StreamName other = createStream("left-other-" + subtasks);
        String otherName = other.toString();
        JobClient job = startCopyJob(from, sink(defaultStream).name("left").streamOf(event -> otherName), 2, "");
        send(job, from, "kept");
        String savepoint = FlinkJobUtils.savepoint(job, directory);
        send(job, from, "left");
        // Simulates a checkpoint that never completes.
        FlinkJobUtils.savepoint(job, directory);
        FlinkJobUtils.cancel(job);
        assertThat(openTransactions(other)).hasSize(2).allMatch(OpenTransaction::isPrepared);

        JobClient restored = startCopyJob(from, sink(defaultStream).name("left"), subtasks, savepoint);
        eventually(() -> METRICS.sum(restored, "numRecordsSend") == 1);
        eventually(() -> {
            FlinkJobUtils.savepoint(restored, directory);
            return openTransactions(other).isEmpty();
        });
        FlinkJobUtils.stop(restored, directory);
        assertThat(read(other)).containsExactly("kept");
        assertThat(read(defaultStream)).containsExactly("left");
        client.administration().sealStream(other).blockingAwait();
    }

    /** For example, a new version of a job may be tested alongside the current one. */
    @Test
    void preservesRunningJobTransactionsWhenRestoringItsSavepoint() throws Exception {
        StreamName from = createStream("beside-from");
        StreamName defaultStream = createStream("beside-usual");
        StreamName other = createStream("beside-other");
        String otherName = other.toString();
        JobClient job = startCopyJob(from, sink(defaultStream).streamOf(event -> otherName), 1, "");
        send(job, from, "first");
        String savepoint = FlinkJobUtils.savepoint(job, directory);
        send(job, from, "second");
        FlinkJobUtils.savepoint(job, directory);

        JobClient secondJob = startCopyJob(from, sink(createStream("beside-tried")), 1, savepoint);
        FlinkJobUtils.savepoint(secondJob, directory);
        FlinkJobUtils.stop(secondJob, directory);
        FlinkJobUtils.stop(job, directory);
        assertThat(read(other)).containsExactly("first", "second");
    }

    /** The savepoint was taken with two subtasks, before any events were copied. */
    @Test
    void restoresSavepointFromFirstRelease() throws Exception {
        StreamName from = createStream("released-from");
        StreamName to = createStream("released-to");
        Path savepoint = Path.of("src/test/resources/0.1.0/savepoint").toAbsolutePath();
        JobClient job = startCopyJob(from, sink(to), 2, savepoint.toUri().toString());
        send(job, from, "order");
        FlinkJobUtils.savepoint(job, directory);
        FlinkJobUtils.stop(job, directory);
        assertThat(read(to)).containsExactly("order");
    }

    @Test
    void checkpointsWithoutFlushingWhenGuaranteeIsNone() throws Exception {
        StreamName stream = createStream("none");
        StreamExecutionEnvironment env = environment("");
        env.fromSource(
                        new DataGeneratorSource<>(
                                number -> number, Long.MAX_VALUE, RateLimiterStrategy.perSecond(20), Types.LONG),
                        WatermarkStrategy.noWatermarks(),
                        "numbers")
                .filter(number -> number < 3)
                .map(String::valueOf)
                .sinkTo(sink(stream)
                        .deliveryGuarantee(DeliveryGuarantee.NONE)
                        .routingKey(event -> "k")
                        .build());
        JobClient job;
        server.kill();
        try {
            job = start(env);
            eventually(() -> METRICS.sum(job, "numRecordsSend") == 3);
            FlinkJobUtils.savepoint(job, directory);
            assertThat(METRICS.sum(job, "currentSendTime")).isZero();
        } finally {
            server.restart();
        }
        // The events were buffered during the outage.
        eventually(() -> METRICS.sum(job, "currentSendTime") > 0);
        eventually(() -> read(stream).size() == 3);
        assertThat(read(stream)).containsExactly("0", "1", "2");
    }

    @Test
    void reportsLineage() {
        assertThat(sink(StreamName.of("shop/orders"))
                        .controller("tls://127.0.0.1:9090")
                        .build()
                        .getLineageVertex()
                        .datasets())
                .extracting(LineageDataset::namespace, LineageDataset::name)
                .containsExactly(tuple("headrace://127.0.0.1:9090", "shop/orders"));
    }

    private static HeadraceSinkBuilder<String> sink(StreamName stream) {
        return HeadraceSink.<String>builder().controller(server.controller()).stream(stream.toString())
                .serializer(new SimpleStringSchema())
                .deliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE);
    }

    private static StreamExecutionEnvironment environment(String savepoint) {
        Configuration settings = new Configuration();
        settings.set(CheckpointingOptions.CHECKPOINTING_INTERVAL, Duration.ofDays(1));
        // Otherwise the first checkpoint is scheduled at a random time.
        settings.set(CheckpointingOptions.MIN_PAUSE_BETWEEN_CHECKPOINTS, Duration.ofDays(1));
        settings.set(RestartStrategyOptions.RESTART_STRATEGY, "none");
        if (!savepoint.isEmpty()) {
            settings.set(StateRecoveryOptions.SAVEPOINT_PATH, savepoint);
        }
        return StreamExecutionEnvironment.getExecutionEnvironment(settings).setParallelism(1);
    }

    /** Starts a job that routes all of a stream's events to the last sink subtask. */
    private JobClient startCopyJob(StreamName from, HeadraceSinkBuilder<String> sink, int subtasks, String savepoint)
            throws Exception {
        StreamExecutionEnvironment env = environment(savepoint);
        HeadraceSource<String> source = HeadraceSource.<String>builder()
                .controller(server.controller())
                .streams(from.toString())
                .deserializer(new SimpleStringSchema())
                .build();
        env.fromSource(source, WatermarkStrategy.noWatermarks(), "source")
                .uid("source")
                .partitionCustom((String key, int partitions) -> partitions - 1, event -> event)
                .sinkTo(sink.build())
                .setParallelism(subtasks)
                .uid("sink");
        return start(env);
    }

    private JobClient start(StreamExecutionEnvironment env) throws Exception {
        JobClient job = env.executeAsync();
        jobs.add(job);
        return job;
    }

    /** Writes an event and waits until the otherwise idle job has forwarded it. */
    private static void send(JobClient job, StreamName from, String event) {
        long before = METRICS.sum(job, "numRecordsSend");
        client.writer(from, Serializers.utf8()).write(event).ignoreElement().blockingAwait();
        eventually(() -> METRICS.sum(job, "numRecordsSend") > before);
    }

    private static StreamName createStream(String name) {
        StreamName stream = new StreamName("shop", name);
        client.administration()
                .createStream(stream, StreamConfiguration.fixed(1).withFormat(StreamFormat.VALUES))
                .ignoreElement()
                .blockingAwait();
        return stream;
    }

    private static List<OpenTransaction> openTransactions(StreamName stream) {
        return client.transactions(stream).open().toList().blockingGet();
    }

    /** Waits for all transactions to complete and returns the stream's events. */
    private static List<String> read(StreamName stream) {
        eventually(() -> openTransactions(stream).isEmpty());
        return client.reader(stream, Serializers.utf8())
                .until(client.administration().tail(stream).blockingGet())
                .events()
                .map(Event::value)
                .toList()
                .blockingGet();
    }
}
