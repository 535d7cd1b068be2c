/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import static io.headrace.flink.Jobs.awaitLong;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.HeadraceClient;
import io.headrace.client.OpenTransaction;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.connector.HeadraceServer;
import io.headrace.connector.Leases;
import io.headrace.flink.FlinkProcesses;
import io.headrace.flink.sink.KillingSink.Moment;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Kills processes while a job is writing and verifies that events are stored exactly once, in order per key. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class KilledProcessesIT {
    private static final String ALL = "headrace.faults";
    private static final String COUNT = "2000";
    /** Large enough that the job is still writing when the last fault is injected. */
    private static final String MANY = "8000";

    private static final String PER_SECOND = "200";
    /** The sink's lease for unprepared transactions. */
    private static final Duration LEASE = Duration.ofMinutes(1);

    /** Exceeds both the maximum lifetime of an unprepared transaction and the retention of transaction outcomes. */
    private static final Duration AWAY = Duration.ofHours(25);

    private static final Duration OUTAGE = Duration.ofMinutes(5);

    private final HeadraceServer server;
    private final HeadraceClient client;
    private final FlinkProcesses flink;

    KilledProcessesIT(@TempDir Path folder) throws IOException {
        server = HeadraceServer.start(Files.createDirectory(folder.resolve("server")));
        client = HeadraceClient.connect(URI.create(server.controller()));
        flink = FlinkProcesses.start(Files.createDirectory(folder.resolve("flink")));
        var unused = client.administration().createScope("shop").blockingGet();
    }

    @AfterAll
    void stop() {
        flink.close();
        client.close();
        server.close();
    }

    @Test
    void aTaskManagerDiesBeforeItCommitsACheckpoint(@TempDir Path moments) throws Exception {
        StreamName stream = stream("committing");
        leaveOnly(Moment.CHECKPOINT_COMPLETE, moments);
        submit(stream, "400", "2", moments.toString(), "-");
        check(stream, 400);
        assertThat(moments.resolve(Moment.CHECKPOINT_COMPLETE.name())).exists();
    }

    /** After the restart, only the final checkpoint can trigger cleanup of the previous attempt's transactions. */
    @Test
    void aJobFailsWhenItHasWrittenEverything(@TempDir Path moments) throws Exception {
        StreamName stream = stream("ending");
        leaveOnly(Moment.PREPARED, moments);
        Files.createFile(moments.resolve(KillingSink.BY_EXCEPTION));
        submit(stream, "40", "2", moments.toString(), "-");
        check(stream, 40);
    }

    @Test
    @EnabledIfSystemProperty(named = ALL, matches = "on")
    void aTaskManagerDiesInEachStepOfACheckpoint(@TempDir Path moments) throws Exception {
        StreamName stream = stream("steps");
        submit(stream, COUNT, "2", moments.toString(), "-");
        // No events are visible until four TaskManagers have started, which takes minutes on a busy machine.
        Moment.awaitAll(moments);
        check(stream, Integer.parseInt(COUNT));
    }

    /** The previous JobManager's tasks keep writing for a while. */
    @Test
    @EnabledIfSystemProperty(named = ALL, matches = "on")
    void theJobManagerDiesAndTheJobGoesOnWithOtherSubtasks() throws Exception {
        StreamName stream = stream("subtasks");
        String job = submit(stream, COUNT, "4", "-", "-");
        await(stream, 300);
        flink.replaceJobManager();
        job = submit(stream, COUNT, "2", "-", latestCheckpoint(job));
        await(stream, 900);
        awaitCheckpoint(job);
        flink.replaceJobManager();
        submit(stream, COUNT, "6", "-", latestCheckpoint(job));
        check(stream, Integer.parseInt(COUNT));
    }

    @Test
    @EnabledIfSystemProperty(named = ALL, matches = "on")
    void theServerDies() throws Exception {
        StreamName stream = stream("server");
        submit(stream, COUNT, "2", "-", "-");
        for (int written = 300; written < 1500; written += 300) {
            await(stream, written);
            server.kill();
            server.restart();
        }
        check(stream, Integer.parseInt(COUNT));
    }

    /** The transactions of the last checkpoint must survive the downtime. */
    @Test
    @EnabledIfSystemProperty(named = ALL, matches = "on")
    void theJobIsAwayForMoreThanADay(@TempDir Path moments) throws Exception {
        StreamName stream = stream("away");
        leaveOnly(Moment.CHECKPOINT_COMPLETE, moments);
        flink.replaceTaskManagers(false);
        String job = submit(stream, COUNT, "1", moments.toString(), "-");
        awaitLong(() -> Files.exists(moments.resolve(Moment.CHECKPOINT_COMPLETE.name())));
        flink.replaceJobManager();
        try {
            server.setClock(AWAY);
            Leases.awaitEnd(client, stream, LEASE);
            assertThat(open(stream))
                    .singleElement()
                    .matches(left -> left.isPrepared() && left.age().compareTo(AWAY) > 0);
            flink.replaceTaskManagers(true);
            submit(stream, COUNT, "1", "-", latestCheckpoint(job));
            check(stream, Integer.parseInt(COUNT));
        } finally {
            flink.replaceTaskManagers(true);
            server.setClock(Duration.ZERO);
        }
    }

    /**
     * The job's restarts fail during the outage. With transactions, it retries the checkpoint's commits until the
     * server is available.
     */
    @ParameterizedTest
    @EnumSource(names = {"AT_LEAST_ONCE", "EXACTLY_ONCE"})
    @EnabledIfSystemProperty(named = ALL, matches = "on")
    void theServerIsAwayForFiveMinutes(DeliveryGuarantee guarantee) throws Exception {
        StreamName stream = stream("away-" + guarantee);
        String job = submit(stream, MANY, "2", "-", "-", guarantee);
        await(stream, 300);
        server.kill();
        long back = System.nanoTime() + OUTAGE.toNanos();
        awaitLong(() -> System.nanoTime() > back);
        awaitLong(() -> guarantee == DeliveryGuarantee.EXACTLY_ONCE
                ? flink.logged().contains("in stream " + stream + " is not committed yet")
                : flink.restarts(job).orElse(0) >= 2);
        server.restart();
        if (guarantee == DeliveryGuarantee.EXACTLY_ONCE) {
            check(stream, Integer.parseInt(MANY));
        } else {
            int count = Integer.parseInt(MANY);
            assertThat(read(stream).distinct().take(count).count().blockingGet())
                    .isEqualTo(count);
        }
    }

    /** Crashes twice in each checkpoint phase. See {@link FailingJobIT} for failures that leave the process running. */
    @Test
    @EnabledIfSystemProperty(named = ALL, matches = "on")
    void taskManagersThatDieOftenLeaveNoTransactionOpen(@TempDir Path moments) throws Exception {
        StreamName stream = stream("failing");
        submit(stream, MANY, "2", moments.toString(), "-");
        Moment.awaitAll(moments);
        Moment.repeat(moments);
        Moment.awaitAll(moments);
        check(stream, Integer.parseInt(MANY));
        Leases.awaitEnd(client, stream, LEASE);
        assertThat(open(stream)).isEmpty();
    }

    private static void leaveOnly(Moment wanted, Path moments) throws IOException {
        for (Moment other : Moment.values()) {
            if (other != wanted) {
                Files.createFile(moments.resolve(other.name()));
            }
        }
    }

    private List<OpenTransaction> open(StreamName stream) {
        return client.transactions(stream).open().toList().blockingGet();
    }

    private StreamName stream(String name) {
        StreamName stream = new StreamName("shop", name);
        var unused = client.administration()
                .createStream(stream, StreamConfiguration.fixed(3))
                .blockingGet();
        return stream;
    }

    private String submit(StreamName stream, String count, String subtasks, String moments, String checkpoint)
            throws IOException, InterruptedException {
        return submit(stream, count, subtasks, moments, checkpoint, DeliveryGuarantee.EXACTLY_ONCE);
    }

    private String submit(
            StreamName stream,
            String count,
            String subtasks,
            String moments,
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
                moments,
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
                .timeout(100, TimeUnit.SECONDS);
    }

    private void await(StreamName stream, int count) {
        assertThat(read(stream).take(count).count().blockingGet()).isEqualTo(count);
    }

    /**
     * Waits for all numbers and for all prepared transactions to complete, then verifies the stream. Unprepared
     * transactions are ignored because they expire; the server may have created one just before crashing.
     */
    private void check(StreamName stream, int count) {
        await(stream, count);
        assertThat(client.transactions(stream)
                        .open()
                        .filter(OpenTransaction::isPrepared)
                        .toList()
                        .repeatWhen(ends -> ends.delay(200, TimeUnit.MILLISECONDS))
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
                    Integer before = last.put(number % 10, number);
                    assertThat(number).as("after %s", before).isGreaterThan(before == null ? -1 : before);
                    numbers.add(number);
                });
        assertThat(numbers).doesNotHaveDuplicates().hasSize(count);
    }
}
