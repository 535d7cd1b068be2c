/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import static io.headrace.flink.FlinkJobUtils.awaitLong;
import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.admin.OpenTransaction;
import io.headrace.connector.HeadraceServer;
import io.headrace.connector.LeaseExpiryWaiter;
import io.headrace.flink.FlinkProcessCluster;
import io.headrace.flink.sink.CrashInjectingSink.CrashPoint;
import io.reactivex.rxjava3.core.Flowable;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Kills processes while a job is writing and verifies that events are stored exactly once, in order per key. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class KilledProcessesIT {
    private static final String COUNT = "2000";
    /** Large enough that the job is still writing when the last fault is injected. */
    private static final String LARGE_COUNT = "8000";

    private static final String PER_SECOND = "200";
    /** The sink's lease for unprepared transactions. */
    private static final Duration LEASE = Duration.ofMinutes(1);

    /** Exceeds both the maximum lifetime of an unprepared transaction and the retention of transaction outcomes. */
    private static final Duration JOB_DOWNTIME = Duration.ofHours(25);

    private static final Duration OUTAGE = Duration.ofMinutes(5);

    private final HeadraceServer server;
    private final HeadraceClient client;
    private final FlinkProcessCluster flink;

    KilledProcessesIT(@TempDir Path directory) throws IOException {
        server = HeadraceServer.start(Files.createDirectory(directory.resolve("server")));
        client = HeadraceClient.connect(URI.create(server.controller()));
        flink = FlinkProcessCluster.start(Files.createDirectory(directory.resolve("flink")));
        var unused = client.administration().createScope("shop").blockingGet();
    }

    @AfterAll
    void stop() {
        flink.close();
        client.close();
        server.close();
    }

    @Test
    void recoversFromTaskManagerCrashBeforeCommit(@TempDir Path markerDir) throws Exception {
        StreamName stream = createStream("committing");
        enableOnly(CrashPoint.CHECKPOINT_COMPLETE, markerDir);
        submit(stream, "400", "2", markerDir.toString(), "-");
        assertExactlyOnce(stream, 400);
        assertThat(markerDir.resolve(CrashPoint.CHECKPOINT_COMPLETE.name())).exists();
    }

    /** After the restart, only the final checkpoint can trigger cleanup of the previous attempt's transactions. */
    @Test
    void recoversFromFailureAfterLastEvent(@TempDir Path markerDir) throws Exception {
        StreamName stream = createStream("ending");
        enableOnly(CrashPoint.PREPARED, markerDir);
        Files.createFile(markerDir.resolve(CrashInjectingSink.THROW_MARKER));
        submit(stream, "40", "2", markerDir.toString(), "-");
        assertExactlyOnce(stream, 40);
    }

    @Test
    @Tag("soak")
    void recoversFromTaskManagerCrashInEachCheckpointPhase(@TempDir Path markerDir) throws Exception {
        StreamName stream = createStream("steps");
        submit(stream, COUNT, "2", markerDir.toString(), "-");
        // No events are visible until four TaskManagers have started, which takes minutes on a busy machine.
        CrashPoint.awaitAll(markerDir);
        assertExactlyOnce(stream, Integer.parseInt(COUNT));
    }

    /** The previous JobManager's tasks keep writing for a while. */
    @Test
    @Tag("soak")
    void resumesWithDifferentParallelismAfterJobManagerCrash() throws Exception {
        StreamName stream = createStream("subtasks");
        String job = submit(stream, COUNT, "4", "-", "-");
        await(stream, 300);
        flink.replaceJobManager();
        job = submit(stream, COUNT, "2", "-", latestCheckpoint(job));
        await(stream, 900);
        awaitCheckpoint(job);
        flink.replaceJobManager();
        submit(stream, COUNT, "6", "-", latestCheckpoint(job));
        assertExactlyOnce(stream, Integer.parseInt(COUNT));
    }

    @Test
    @Tag("soak")
    void survivesServerCrashes() throws Exception {
        StreamName stream = createStream("server");
        submit(stream, COUNT, "2", "-", "-");
        for (int written = 300; written < 1500; written += 300) {
            await(stream, written);
            server.kill();
            server.restart();
        }
        assertExactlyOnce(stream, Integer.parseInt(COUNT));
    }

    /** The transactions of the last checkpoint must survive the downtime. */
    @Test
    @Tag("soak")
    void commitsAfterMoreThanOneDayOfDowntime(@TempDir Path markerDir) throws Exception {
        StreamName stream = createStream("away");
        enableOnly(CrashPoint.CHECKPOINT_COMPLETE, markerDir);
        flink.setRestartTaskManagers(false);
        String job = submit(stream, COUNT, "1", markerDir.toString(), "-");
        awaitLong(() -> Files.exists(markerDir.resolve(CrashPoint.CHECKPOINT_COMPLETE.name())));
        flink.replaceJobManager();
        try {
            server.restartWithClockOffset(JOB_DOWNTIME);
            LeaseExpiryWaiter.awaitExpiry(client, stream, LEASE);
            // The sink may have begun its next transaction, to which the restarted server grants the maximum lease.
            assertThat(openTransactions(stream))
                    .filteredOn(OpenTransaction::isPrepared)
                    .singleElement()
                    .matches(transaction -> transaction.age().compareTo(JOB_DOWNTIME) > 0);
            flink.setRestartTaskManagers(true);
            submit(stream, COUNT, "1", "-", latestCheckpoint(job));
            assertExactlyOnce(stream, Integer.parseInt(COUNT));
        } finally {
            flink.setRestartTaskManagers(true);
            server.restartWithClockOffset(Duration.ZERO);
        }
    }

    /**
     * The job's restarts fail during the outage. With transactions, it retries the checkpoint's commits until the
     * server is available.
     */
    @ParameterizedTest
    @EnumSource(names = {"AT_LEAST_ONCE", "EXACTLY_ONCE"})
    @Tag("soak")
    void survivesFiveMinuteServerOutage(DeliveryGuarantee guarantee) throws Exception {
        StreamName stream = createStream("away-" + guarantee);
        String job = submit(stream, LARGE_COUNT, "2", "-", "-", guarantee);
        await(stream, 300);
        server.kill();
        long outageEnd = System.nanoTime() + OUTAGE.toNanos();
        awaitLong(() -> System.nanoTime() > outageEnd);
        awaitLong(() -> guarantee == DeliveryGuarantee.EXACTLY_ONCE
                ? flink.readLogs().contains("in stream " + stream + " is not committed yet")
                : flink.restarts(job).orElse(0) >= 2);
        server.restart();
        if (guarantee == DeliveryGuarantee.EXACTLY_ONCE) {
            assertExactlyOnce(stream, Integer.parseInt(LARGE_COUNT));
        } else {
            int count = Integer.parseInt(LARGE_COUNT);
            assertThat(read(stream).distinct().take(count).count().blockingGet())
                    .isEqualTo(count);
        }
    }

    /** Crashes twice in each checkpoint phase. See {@link FailingJobIT} for failures that leave the process running. */
    @Test
    @Tag("soak")
    void leavesNoOpenTransactionsAfterRepeatedCrashes(@TempDir Path markerDir) throws Exception {
        StreamName stream = createStream("failing");
        submit(stream, LARGE_COUNT, "2", markerDir.toString(), "-");
        CrashPoint.awaitAll(markerDir);
        CrashPoint.resetAll(markerDir);
        CrashPoint.awaitAll(markerDir);
        assertExactlyOnce(stream, Integer.parseInt(LARGE_COUNT));
        LeaseExpiryWaiter.awaitExpiry(client, stream, LEASE);
        assertThat(openTransactions(stream)).isEmpty();
    }

    private static void enableOnly(CrashPoint enabled, Path markerDir) throws IOException {
        for (CrashPoint other : CrashPoint.values()) {
            if (other != enabled) {
                Files.createFile(markerDir.resolve(other.name()));
            }
        }
    }

    private List<OpenTransaction> openTransactions(StreamName stream) {
        return client.transactions(stream).open().toList().blockingGet();
    }

    private StreamName createStream(String name) {
        StreamName stream = new StreamName("shop", name);
        var unused = client.administration()
                .createStream(stream, StreamConfiguration.fixed(3).withFormat(StreamFormat.VALUES))
                .blockingGet();
        return stream;
    }

    private String submit(StreamName stream, String count, String subtasks, String markerDir, String checkpoint)
            throws IOException, InterruptedException {
        return submit(stream, count, subtasks, markerDir, checkpoint, DeliveryGuarantee.EXACTLY_ONCE);
    }

    private String submit(
            StreamName stream,
            String count,
            String subtasks,
            String markerDir,
            String checkpoint,
            DeliveryGuarantee guarantee)
            throws IOException, InterruptedException {
        return flink.submit(
                NumbersJob.class,
                server.controller(),
                stream.toString(),
                count,
                PER_SECOND,
                subtasks,
                markerDir,
                checkpoint,
                guarantee.name());
    }

    /**
     * Waits for a checkpoint. Visible events do not imply one, because a restored job commits before its first
     * checkpoint.
     */
    private void awaitCheckpoint(String job) {
        awaitLong(() -> flink.latestCheckpoint(job).isPresent());
    }

    private String latestCheckpoint(String job) {
        return flink.latestCheckpoint(job).orElseThrow().toUri().toString();
    }

    private Flowable<Integer> read(StreamName stream) {
        return client.reader(stream, Serializers.utf8())
                .events()
                .map(event -> Integer.parseInt(event.value()))
                .timeout(HANG_SECONDS, TimeUnit.SECONDS);
    }

    private void await(StreamName stream, int count) {
        assertThat(read(stream).take(count).count().blockingGet()).isEqualTo(count);
    }

    /**
     * Waits for all numbers and for all prepared transactions to complete, then verifies the stream. Unprepared
     * transactions are ignored because they expire; the server may have created one just before crashing.
     */
    private void assertExactlyOnce(StreamName stream, int count) {
        await(stream, count);
        assertThat(client.transactions(stream)
                        .open()
                        .filter(OpenTransaction::isPrepared)
                        .toList()
                        .repeatWhen(polls -> polls.delay(200, TimeUnit.MILLISECONDS))
                        .takeUntil((List<OpenTransaction> open) -> open.isEmpty())
                        .take(100, TimeUnit.SECONDS)
                        .blockingLast())
                .isEmpty();
        List<Integer> numbers = new ArrayList<>();
        Map<Integer, Integer> last = new HashMap<>();
        client.reader(stream, Serializers.utf8())
                .until(client.administration().tail(stream).blockingGet())
                .events()
                .map(event -> Integer.parseInt(event.value()))
                .blockingForEach(number -> {
                    Integer previous = last.put(number % 10, number);
                    assertThat(number).as("after %s", previous).isGreaterThan(previous == null ? -1 : previous);
                    numbers.add(number);
                });
        assertThat(numbers).doesNotHaveDuplicates().hasSize(count);
    }
}
