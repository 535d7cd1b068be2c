/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.testkit.runner.HangLimit.HANG_LIMIT;
import static io.headrace.testkit.runner.HangLimit.HANG_NANOS;
import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.pravega.client.segment.impl.Segment;
import io.pravega.client.stream.EventStreamReader;
import io.pravega.client.stream.EventStreamWriter;
import io.pravega.client.stream.ScalingPolicy;
import io.pravega.client.stream.StreamConfiguration;
import io.pravega.client.stream.Transaction;
import io.pravega.client.stream.TransactionalEventStreamWriter;
import io.pravega.client.stream.TxnFailedException;
import io.pravega.client.stream.impl.StreamSegments;
import io.pravega.common.hash.HashHelper;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Runs against a dedicated server whose auto-scaling clock is accelerated 60 times. The tests mostly wait, so they run
 * concurrently.
 */
@Order(1)
@DisplayName("Auto-scaling")
class AutoScaleTest {
    private static final String PACE = "60";
    private static final int KEYS = 16;

    /** Limits a writer to 50 steps per second. That is far above the target rates, and more would only cost CPU time. */
    private static final long WRITE_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private static @Nullable Server server;

    private Client client;

    @BeforeAll
    static void start() {
        assumeThat(Server.isHeadrace()).as("requires --scaling-speedup").isTrue();
        server = Server.isCluster()
                ? Server.startLocalCluster("auto-scale", "--scaling-speedup", PACE)
                : Server.startHeadrace("auto-scale", "--scaling-speedup", PACE);
    }

    @AfterAll
    static void stop() {
        if (server != null) {
            server.close();
        }
    }

    @BeforeEach
    void connect() {
        client = new Client(Objects.requireNonNull(server));
        client.createScope();
    }

    @AfterEach
    void disconnect() {
        client.close();
    }

    private static StreamConfiguration configuration(ScalingPolicy policy) {
        return StreamConfiguration.builder().scalingPolicy(policy).build();
    }

    private void create(String stream, ScalingPolicy policy) {
        assertThat(client.streams().createStream(client.scope(), stream, configuration(policy)))
                .isTrue();
    }

    private StreamSegments segments(String stream) {
        return client.controller().getCurrentSegments(client.scope(), stream).join();
    }

    private int segmentCount(String stream) {
        return segments(stream).getNumberOfSegments();
    }

    /** Returns the server's scaling status for the stream. */
    private String scalingStatus(String stream) {
        return server instanceof HeadraceProcess single
                ? single.scalingStatus(client.scope(), stream)
                : "scaling status is not queried on a cluster";
    }

    private void await(String stream, BooleanSupplier condition) throws InterruptedException {
        long deadline = System.nanoTime() + HANG_NANOS;
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() > deadline) {
                throw new AssertionError("condition not met within " + HANG_LIMIT + "; " + scalingStatus(stream));
            }
            TimeUnit.MILLISECONDS.sleep(50);
        }
    }

    /** One iteration of a workload. */
    private interface Step {
        void run(int number) throws Exception;
    }

    /** Runs a step repeatedly on a background thread. */
    private final class Load {
        private final AtomicBoolean stop = new AtomicBoolean();
        private final Future<?> running;

        Load(Step step) {
            running = client.runAsync(() -> {
                for (int i = 0; !stop.get(); i++) {
                    step.run(i);
                }
            });
        }

        /** Stops the workload and propagates any failure. */
        void stop() throws Exception {
            stop.set(true);
            running.get(HANG_SECONDS, TimeUnit.SECONDS);
        }
    }

    private Load startWriting(Step step) {
        return new Load(i -> {
            long end = System.nanoTime() + WRITE_INTERVAL_NANOS;
            step.run(i);
            TimeUnit.NANOSECONDS.sleep(end - System.nanoTime());
        });
    }

    private Load startWriting(String stream) {
        EventStreamWriter<String> writer = client.writer(stream);
        return startWriting(
                i -> writer.writeEvent("key-" + i % KEYS, "event-" + i).join());
    }

    @Case({"AUT-01", "AUT-02"})
    @Execution(ExecutionMode.CONCURRENT)
    void splitsUnderLoadAndMergesWhenIdle() throws Exception {
        create("a", ScalingPolicy.byEventRate(1, 2, 1));
        Load load = startWriting("a");
        await("a", () -> segmentCount("a") >= 2);
        load.stop();
        assertThat(scalingStatus("a")).contains("\"decision\":\"split\"");
        await("a", () -> segmentCount("a") == 1);
        assertThat(scalingStatus("a")).contains("\"decision\":\"merge\"");
        client.write("a", "still there");
    }

    @Case("AUT-02")
    @Execution(ExecutionMode.CONCURRENT)
    void keepsMinimumSegmentCount() throws Exception {
        create("a", ScalingPolicy.byDataRate(1_000, 2, 3));
        create("b", ScalingPolicy.byDataRate(1_000, 2, 3));
        assertThat(client.streams()
                        .updateStream(client.scope(), "b", configuration(ScalingPolicy.byDataRate(1_000, 2, 1))))
                .isTrue();
        await("b", () -> segmentCount("b") == 1);
        await("a", () -> scalingStatus("a").split("AT_MINIMUM", -1).length > 3);
        assertThat(segmentCount("a")).isEqualTo(3);
    }

    @Case("AUT-03")
    @Execution(ExecutionMode.CONCURRENT)
    void splitsUnderTransactionalLoad() throws Exception {
        create("a", ScalingPolicy.byEventRate(1, 2, 1));
        TransactionalEventStreamWriter<String> writer = client.transactions("a");
        Load load = startWriting(i -> commitTransaction(writer, i));
        await("a", () -> segmentCount("a") >= 2);
        load.stop();
        assertThat(scalingStatus("a")).contains("\"decision\":\"split\"");
    }

    private static void commitTransaction(TransactionalEventStreamWriter<String> writer, int number)
            throws TxnFailedException {
        Transaction<String> transaction = writer.beginTxn();
        for (int i = 0; i < 50; i++) {
            transaction.writeEvent("key-" + i % KEYS, "event-" + number + "-" + i);
        }
        transaction.commit();
    }

    @Tag(Server.CLUSTER)
    @Case("AUT-04")
    @Execution(ExecutionMode.CONCURRENT)
    void deliversEachEventOnceDuringAutoScaling() throws Exception {
        create("a", ScalingPolicy.byEventRate(1, 3, 1));
        client.createCheckpointedGroup("g", "a");
        KeyOrderVerifier order = new KeyOrderVerifier(KEYS);
        List<Load> reading = new ArrayList<>();
        for (String id : List.of("r1", "r2")) {
            EventStreamReader<String> reader = client.reader(id, "g");
            reading.add(new Load(i -> order.readOnce(reader)));
        }
        KeyWriter writer = new KeyWriter(client.writer("a"), KEYS);
        Load writing = startWriting(i -> {
            writer.writeRounds(1);
            writer.flush();
        });
        await("a", () -> segmentCount("a") >= 3);
        await("a", () -> segmentCount("a") >= 5);
        writing.stop();
        await("a", () -> order.count() >= writer.acknowledged());
        for (Load reader : reading) {
            reader.stop();
        }
        order.assertComplete(writer);
    }

    /** Two cold segments are separated by a hot segment that is too narrow to split. */
    @Case("AUT-07")
    @Execution(ExecutionMode.CONCURRENT)
    void doesNotMergeNonAdjacentColdSegments() throws Exception {
        create("a", ScalingPolicy.byEventRate(1, 2, 1));
        double hash = HashHelper.seededWith("EventRouter").hashToRange("hot");
        // The client treats a range's upper bound as inclusive.
        assertThat(SegmentIds.scale(client, "a", List.of(0L), 0.0, Math.nextDown(hash), hash, 1.0))
                .isTrue();
        StreamSegments before = segments("a");
        assertThat(before.getSegmentForKey("hot").getSegmentId()).isEqualTo(SegmentIds.id(2, 1));
        EventStreamWriter<String> writer = client.writer("a");
        Load load = startWriting(i -> writer.writeEvent("hot", "event-" + i).join());
        await("a", () -> scalingStatus("a").split("coldUntil", -1).length > 2);
        await("a", () -> scalingStatus("a").contains("TOO_NARROW"));
        assertThat(segments("a").getSegments()).isEqualTo(before.getSegments());
        load.stop();
        await("a", () -> segmentCount("a") == 1);
    }

    /** A second stream scales under the same load, which proves that the load and duration were sufficient. */
    @Case("AUT-05")
    @Execution(ExecutionMode.CONCURRENT)
    void doesNotScaleFixedStream() throws Exception {
        create("fixed", ScalingPolicy.fixed(2));
        create("a", ScalingPolicy.byEventRate(1, 2, 2));
        Collection<Segment> before = segments("fixed").getSegments();
        Load fixed = startWriting("fixed");
        Load scaling = startWriting("a");
        await("a", () -> segmentCount("a") >= 6);
        fixed.stop();
        scaling.stop();
        assertThat(segments("fixed").getSegments()).isEqualTo(before);
        assertThat(scalingStatus("fixed")).contains("FIXED").doesNotContain("NO_REPORT");
    }

    @Case("AUT-06")
    @Execution(ExecutionMode.CONCURRENT)
    void splitsOnlyHotSegment() throws Exception {
        create("a", ScalingPolicy.byEventRate(10, 2, 4));
        StreamSegments before = segments("a");
        assertThat(before.getNumberOfSegments()).isEqualTo(4);
        Segment hot = before.getSegmentForKey("hot");
        EventStreamWriter<String> writer = client.writer("a");
        Load load = startWriting(i -> {
            String key = i % 1_000 == 0 ? "key-" + i / 1_000 % KEYS : "hot";
            writer.writeEvent(key, "event-" + i).join();
        });
        await("a", () -> segmentCount("a") > 4);
        load.stop();
        List<Segment> left = new ArrayList<>(before.getSegments());
        assertThat(left.remove(hot)).isTrue();
        assertThat(segments("a").getSegments()).containsAll(left).doesNotContain(hot);
    }
}
