/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.headrace.client.Event;
import io.headrace.client.HeadraceClient;
import io.headrace.client.OpenTransaction;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.connector.HeadraceServer;
import io.headrace.connector.Logged;
import io.headrace.flink.HeadraceSink;
import io.headrace.flink.HeadraceSinkBuilder;
import io.headrace.flink.HeadraceSource;
import io.headrace.flink.JobMetrics;
import io.headrace.flink.Jobs;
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
    static Path folder;

    private static HeadraceServer server;
    private static HeadraceClient client;

    private final List<JobClient> jobs = new ArrayList<>();

    @BeforeAll
    static void start() {
        server = HeadraceServer.start(folder);
        client = HeadraceClient.connect(URI.create(server.controller()));
        client.administration().createScope("shop").ignoreElement().blockingAwait();
    }

    @AfterAll
    static void end() {
        client.close();
        server.close();
    }

    @AfterEach
    void cancelJobs() {
        jobs.forEach(Jobs::cancel);
    }

    @Test
    void aSecondJobFromTheSameSavepointCommitsNothingAndSaysSo() throws Exception {
        StreamName from = stream("twice-from");
        StreamName to = stream("twice-to");
        String message = " in stream " + to + " was already committed; skipping it";
        try (Logged logged = new Logged()) {
            JobClient job = copy(from, sink(to), 1, "");
            send(job, from, "order");
            String savepoint = Jobs.savepoint(job, folder);
            Jobs.cancel(job);
            assertThat(open(to)).hasSize(1).allMatch(OpenTransaction::isPrepared);

            // A successful savepoint implies that the restored transactions have been committed.
            Jobs.savepoint(copy(from, sink(to), 1, savepoint), folder);
            assertThat(read(to)).containsExactly("order");
            assertThat(logged.text()).doesNotContain(message);

            Jobs.savepoint(copy(from, sink(to), 1, savepoint), folder);
            assertThat(read(to)).containsExactly("order");
            assertThat(logged.text())
                    .containsPattern(
                            "WARN Transaction .*" + message + ".*another job was restored from the same state");
        }
    }

    @Test
    void aLostTransactionKeepsAJobFromStartingUnlessThatIsIgnored() throws Exception {
        StreamName from = stream("lost-from");
        StreamName to = stream("lost-to");
        JobClient job = copy(from, sink(to), 1, "");
        send(job, from, "lost");
        String savepoint = Jobs.savepoint(job, folder);
        Jobs.cancel(job);
        OpenTransaction lost = open(to).get(0);
        client.transactions(to).abortAll(lost.owner().orElseThrow()).blockingAwait();

        JobClient failing = copy(from, sink(to), 1, savepoint);
        assertThatThrownBy(() -> failing.getJobExecutionResult().get(Jobs.PATIENCE_SECONDS, TimeUnit.SECONDS))
                .hasStackTraceContaining(lost.id().toString())
                .hasStackTraceContaining("failOnLostTransaction");

        JobClient ignoring = copy(from, sink(to).failOnLostTransaction(false), 1, savepoint);
        send(ignoring, from, "kept");
        Jobs.stop(ignoring, folder);
        assertThat(read(to)).containsExactly("kept");
        assertThat(METRICS.sum(ignoring, "numBytesSend")).isGreaterThanOrEqualTo("kept".length());
    }

    @Test
    void anEventThatIsRefusedFailsTheJobAndIsCounted() throws Exception {
        StreamName sealed = stream("sealed");
        client.administration().sealStream(sealed).blockingAwait();
        StreamExecutionEnvironment env = environment("");
        env.fromData("order")
                .sinkTo(sink(sealed)
                        .deliveryGuarantee(DeliveryGuarantee.AT_LEAST_ONCE)
                        .build());
        JobClient job = start(env);
        assertThatThrownBy(() -> job.getJobExecutionResult().get(Jobs.PATIENCE_SECONDS, TimeUnit.SECONDS))
                .hasStackTraceContaining("failed to write an event to stream " + sealed);
        assertThat(METRICS.sum(job, "numRecordsSendErrors")).isEqualTo(1);
    }

    /** With three subtasks, the second subtask's state is not restored to the subtask that replaces it. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void whatIsLeftInAStreamThatIsNotWrittenAgainIsAborted(int subtasks) throws Exception {
        StreamName from = stream("left-from-" + subtasks);
        StreamName usual = stream("left-usual-" + subtasks);
        StreamName other = stream("left-other-" + subtasks);
        String otherName = other.toString();
        JobClient job = copy(from, sink(usual).name("left").streamOf(event -> otherName), 2, "");
        send(job, from, "kept");
        String savepoint = Jobs.savepoint(job, folder);
        send(job, from, "left");
        // Simulates a checkpoint that never completes.
        Jobs.savepoint(job, folder);
        Jobs.cancel(job);
        assertThat(open(other)).hasSize(2).allMatch(OpenTransaction::isPrepared);

        JobClient restored = copy(from, sink(usual).name("left"), subtasks, savepoint);
        eventually(() -> METRICS.sum(restored, "numRecordsSend") == 1);
        eventually(() -> {
            Jobs.savepoint(restored, folder);
            return open(other).isEmpty();
        });
        Jobs.stop(restored, folder);
        assertThat(read(other)).containsExactly("kept");
        assertThat(read(usual)).containsExactly("left");
        client.administration().sealStream(other).blockingAwait();
    }

    /** For example, a new version of a job may be tested alongside the current one. */
    @Test
    void aJobFromTheSavepointOfOneThatGoesOnLeavesItsTransactionsAlone() throws Exception {
        StreamName from = stream("beside-from");
        StreamName usual = stream("beside-usual");
        StreamName other = stream("beside-other");
        String otherName = other.toString();
        JobClient job = copy(from, sink(usual).streamOf(event -> otherName), 1, "");
        send(job, from, "first");
        String savepoint = Jobs.savepoint(job, folder);
        send(job, from, "second");
        Jobs.savepoint(job, folder);

        JobClient beside = copy(from, sink(stream("beside-tried")), 1, savepoint);
        Jobs.savepoint(beside, folder);
        Jobs.stop(beside, folder);
        Jobs.stop(job, folder);
        assertThat(read(other)).containsExactly("first", "second");
    }

    /** The savepoint was taken with two subtasks, before any events were copied. */
    @Test
    void aSavepointOfTheFirstReleaseIsRestored() throws Exception {
        StreamName from = stream("released-from");
        StreamName to = stream("released-to");
        Path savepoint = Path.of("src/test/resources/0.1.0/savepoint").toAbsolutePath();
        JobClient job = copy(from, sink(to), 2, savepoint.toUri().toString());
        send(job, from, "order");
        Jobs.savepoint(job, folder);
        Jobs.stop(job, folder);
        assertThat(read(to)).containsExactly("order");
    }

    @Test
    void withoutAGuaranteeCheckpointsDoNotWaitForEvents() throws Exception {
        StreamName stream = stream("none");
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
            Jobs.savepoint(job, folder);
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
    void aSinkTellsWhatItWrites() {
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
    private JobClient copy(StreamName from, HeadraceSinkBuilder<String> sink, int subtasks, String savepoint)
            throws Exception {
        StreamExecutionEnvironment env = environment(savepoint);
        HeadraceSource<String> source = HeadraceSource.<String>builder()
                .controller(server.controller())
                .streams(from.toString())
                .deserializer(new SimpleStringSchema())
                .build();
        env.fromSource(source, WatermarkStrategy.noWatermarks(), "source")
                .uid("source")
                .partitionCustom((String key, int all) -> all - 1, event -> event)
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

    private static StreamName stream(String name) {
        StreamName stream = new StreamName("shop", name);
        client.administration()
                .createStream(stream, StreamConfiguration.fixed(1))
                .ignoreElement()
                .blockingAwait();
        return stream;
    }

    private static List<OpenTransaction> open(StreamName stream) {
        return client.transactions(stream).open().toList().blockingGet();
    }

    /** Waits for all transactions to complete and returns the stream's events. */
    private static List<String> read(StreamName stream) {
        eventually(() -> open(stream).isEmpty());
        return client.reader(stream, Serializers.utf8())
                .until(client.administration().tail(stream).blockingGet())
                .events()
                .map(Event::value)
                .toList()
                .blockingGet();
    }
}
