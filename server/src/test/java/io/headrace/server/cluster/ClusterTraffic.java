/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static io.headrace.testkit.runner.HangLimit.HANG_NANOS;
import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.HeadraceClient;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableName;
import io.headrace.client.WriterOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** Runs all client workloads continuously against a cluster, and verifies their results at the end. */
final class ClusterTraffic implements AutoCloseable {
    private static final StreamName EVENTS = new StreamName("cluster", "events");
    private static final StreamName COMMITS = new StreamName("cluster", "commits");
    private static final TableName TABLE = new TableName("cluster", "table");

    /** Long enough for several flushes and disk checks to hit the outage. */
    private static final long OUTAGE_SECONDS = 4;

    /** The deadline outlasts any fault, so every operation must eventually succeed. */
    static final WriterOptions WRITER_OPTIONS = WriterOptions.defaults().withDeadline(Duration.ofMinutes(5));

    private final HeadraceClient client;
    private final List<Workload> workloads = new ArrayList<>();
    private final List<Workload> reactive;
    private final EventWorkload events;
    private final Workload transactions;

    /**
     * Creates the workloads without starting them.
     *
     * @param writeClient the client for the event and transaction workloads
     * @param readClient the client for the reader group and table workloads
     * @param others additional clients, each with a separate stream
     * @param slowdown divides all rates; 1 gives about 2,000 events per second
     */
    ClusterTraffic(HeadraceClient writeClient, HeadraceClient readClient, List<EventClient> others, int slowdown) {
        client = writeClient;
        events = new EventWorkload(writeClient, EVENTS, WRITER_OPTIONS);
        transactions = new TransactionWorkload(writeClient, COMMITS, WRITER_OPTIONS);
        reactive = List.of(
                events,
                new ReaderGroupWorkload(readClient, EVENTS, events),
                transactions,
                new TableWorkload(readClient, TABLE));
        workloads.addAll(reactive);
        others.forEach(other -> workloads.add(new EventClientWorkload(other, writeClient, EVENTS.scope())));
        workloads.forEach(load -> load.slowDown(slowdown));
    }

    /** Adds a workload that runs at its own rate. Call before {@link #start}. */
    void add(Workload workload) {
        workloads.add(workload);
    }

    EventWorkload events() {
        return events;
    }

    void start() {
        var administration = client.administration();
        administration
                .createScope(EVENTS.scope())
                .ignoreElement()
                .andThen(administration.createStream(
                        EVENTS, StreamConfiguration.fixed(6).withFormat(StreamFormat.VALUES)))
                .ignoreElement()
                .andThen(administration.createStream(
                        COMMITS, StreamConfiguration.fixed(3).withFormat(StreamFormat.VALUES)))
                .ignoreElement()
                .andThen(administration.createTable(TABLE, TableConfiguration.of(2, TableWorkload.KEY_BYTES)))
                .ignoreElement()
                .blockingAwait();
        workloads.forEach(Workload::start);
    }

    /**
     * Waits for the reactive client to make progress. The other clients may block on a suspended node until it resumes.
     */
    void awaitProgress() throws InterruptedException {
        awaitProgress(reactive);
    }

    void awaitProgressOfAllClients() throws InterruptedException {
        awaitProgress(workloads);
    }

    /** Keeps the workloads running for a fixed time without requiring progress. */
    void runDuringOutage() throws InterruptedException {
        TimeUnit.SECONDS.sleep(OUTAGE_SECONDS);
        workloads.forEach(Workload::assertNoFatalError);
    }

    /** Waits for progress in the workloads that do not require inter-node communication. */
    void awaitProgressWithoutBus() throws InterruptedException {
        awaitProgress(reactive.stream().filter(load -> load != transactions).toList());
    }

    private static void awaitProgress(List<Workload> loads) throws InterruptedException {
        Map<Workload, Long> goals = new HashMap<>();
        loads.forEach(load -> goals.put(load, load.progressTarget()));
        long deadline = System.nanoTime() + HANG_NANOS;
        while (!goals.isEmpty()) {
            loads.forEach(Workload::assertNoFatalError);
            goals.entrySet().removeIf(goal -> goal.getKey().successes() >= goal.getValue());
            if (System.nanoTime() > deadline) {
                throw new AssertionError("no progress for " + HANG_SECONDS + " s in "
                        + goals.keySet().stream().map(Workload::name).toList());
            }
            TimeUnit.MILLISECONDS.sleep(20);
        }
    }

    /** Resets the failure and pause statistics. */
    void resetStats() {
        workloads.forEach(Workload::resetStats);
    }

    /** Asserts that every operation that failed since {@link #resetStats()} succeeded on its first retry. */
    void assertNothingFailedTwice() {
        workloads.forEach(load -> assertThat(load.hasFailedTwice())
                .as("%s failed twice", load.name())
                .isFalse());
    }

    /** Asserts that the reactive client has not paused for longer than the limit since {@link #resetStats()}. */
    void assertPausesWithin(Duration limit, String fault) {
        reactive.forEach(load -> assertThat(Duration.ofMillis(load.longestPauseMillis()))
                .as("longest pause of %s during %s", load.name(), fault)
                .isLessThanOrEqualTo(limit));
    }

    /** Returns each workload's longest pause since {@link #resetStats()}. */
    String pauses() {
        return workloads.stream()
                .map(load -> load.name() + " " + load.longestPauseMillis())
                .collect(Collectors.joining(", "));
    }

    /** Returns the number of successful operations per workload. */
    String totals() {
        return workloads.stream()
                .map(load -> load.name() + " " + load.successes())
                .collect(Collectors.joining(", "));
    }

    /** Stops the workloads and waits for in-flight operations. */
    void finish() throws InterruptedException {
        close();
        for (Workload load : workloads) {
            load.awaitTermination();
        }
    }

    /** Stops the workloads and verifies that all acknowledged data is stored intact, exactly once and in order. */
    void check() throws Exception {
        finish();
        for (Workload load : workloads) {
            load.check();
        }
    }

    @Override
    public void close() {
        workloads.forEach(Workload::stop);
    }
}
