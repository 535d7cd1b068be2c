/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.month;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration.Retention;
import io.headrace.client.RetentionPolicy;
import io.headrace.client.ScalingPolicy;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.Transaction;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;

/** Plays one day after another: a morning rush, a declining load, and a night of maintenance. */
final class MonthDriver implements AutoCloseable {
    static final String SCOPE = "month";

    private static final String SUBSCRIBER = "subscriber";
    private static final int RESTORE_DAY = 15;
    private static final Duration STEP = Duration.ofHours(4);

    /** The mean size of a stream's batch in each step of the daytime. The two remaining steps are the night. */
    private static final List<Integer> LOAD_CURVE = List.of(20, 40, 20, 5);

    /** How many more retention checks the server gets for overdue work. One that coincides with scaling is skipped. */
    private static final int EXTRA_CHECKS = 8;

    private final Deployment deployment;
    private final MonthClock clock;
    private final ClientFleet fleet;
    private final Random random;
    private final List<StreamWorkload> workloads = new ArrayList<>();
    private final StreamWorkload rescaled;
    private final StreamWorkload consumed;
    private final StreamWorkload fixed;
    private final CheckedReader subscriber;
    private final CopyWorkload copies;
    private final RecreationWorkload recreations;
    private final Deque<String> dailyTokens = new ArrayDeque<>();
    private int splits;
    private int restarts;

    MonthDriver(Path directory, Deployment deployment, MonthClock clock, ClientFleet fleet, long seed)
            throws Exception {
        this.deployment = deployment;
        this.clock = clock;
        this.fleet = fleet;
        this.random = new Random(new SplittableRandom(seed).nextLong());
        fleet.client.administration().createScope(SCOPE).blockingGet();
        addScalingStream("by-time", new RetentionPolicy.ByTime(Duration.ofHours(random.nextInt(12, 48))));
        addScalingStream(
                "by-size", new RetentionPolicy.BySize((long) random.nextInt(500, 2_000) * StreamModel.EVENT_BYTES));
        consumed =
                addScalingStream("by-consumption", new RetentionPolicy.ByTime(Duration.ofHours(6), Duration.ofDays(3)));
        subscriber = fleet.groupReader(SUBSCRIBER, Retention.BY_CHECKPOINT, consumed.stream);
        consumed.stream.model.onSubscribed();
        Collections.shuffle(workloads, random);
        rescaled = workloads.get(0);
        fleet.addPravegaAndHttpClients(rescaled);
        fleet.addEventBusClients(workloads.get(1));
        fleet.addReactiveGroupAndProducer(workloads.get(2));
        fleet.addDormantClients(workloads.get(0));
        // Neither its segments nor its events are deleted during the test, so nothing else removes their bookkeeping.
        StreamWorkload longLived = addStream(
                "long-lived",
                StreamConfiguration.fixed(16).withRetention(new RetentionPolicy.ByTime(Duration.ofDays(999))));
        longLived.writers.add(fleet.lastingWriter(longLived.stream.name));
        // Its only segment outlives the writers.
        fixed = addStream(
                "fixed", StreamConfiguration.fixed(1).withRetention(new RetentionPolicy.ByTime(Duration.ofDays(1))));
        fixed.writers.add(fleet.shortLivedWriters(fixed.stream.name, 3));

        copies = new CopyWorkload(directory, fleet.options, workloads);
        recreations = new RecreationWorkload(fleet.client, new Random(seed));
    }

    private StreamWorkload addScalingStream(String name, RetentionPolicy retention) throws Exception {
        StreamWorkload workload = addStream(
                name,
                StreamConfiguration.of(new ScalingPolicy.ByEventRate(1, random.nextInt(2, 4), random.nextInt(1, 3)))
                        .withRetention(retention));
        fleet.addCommonClients(workload);
        return workload;
    }

    private StreamWorkload addStream(String name, StreamConfiguration configuration) {
        // The streams have plain Pravega readers.
        StreamWorkload workload = new StreamWorkload(
                new StreamName(SCOPE, name),
                configuration.withFormat(StreamFormat.VALUES),
                fleet.client,
                clock,
                new Random(random.nextLong()));

        workloads.add(workload);
        return workload;
    }

    void addConnectors() throws Exception {
        fleet.addConnectors(workloads.get(0));
    }

    /** @param day starts at 1 */
    void playDay(int day, boolean mayRestart) throws Exception {
        Instant end = clock.instant().plus(Duration.ofDays(1));
        workloads.forEach(workload -> workload.startDay(day));
        playRush(1);
        playRush(2);
        workloads.forEach(StreamWorkload::rollPreparedTransaction);
        rescaled.rescale();
        int restartStep = mayRestart && day % 4 == 2 ? random.nextInt(LOAD_CURVE.size()) : -1;
        for (int step = 0; step < LOAD_CURVE.size(); step++) {
            for (StreamWorkload workload : workloads) {
                workload.writeToAllKeys(LOAD_CURVE.get(step));
                workload.resumeSomeReaders();
            }
            if (step == restartStep) {
                deployment.restart(random);
                restarts++;
            }
            for (StreamWorkload workload : workloads) {
                workload.catchUpAndPauseSomeReaders();
            }
            advance(STEP);
        }
        playNight(day);
        advance(Duration.between(clock.instant(), end));
        checkStreams();
        renewToken();
    }

    /** A segment splits if its load is high after ten minutes. Only a write makes it report the load. */
    private void playRush(int number) throws Exception {
        Map<StreamWorkload, Integer> segmentsBefore = new LinkedHashMap<>();
        for (StreamWorkload workload : workloads) {
            if (workload.rushes() >= number) {
                segmentsBefore.put(workload, workload.segments());
                workload.writeToHotKey(1);
            }
        }
        if (segmentsBefore.isEmpty()) {
            return;
        }
        clock.advance(Duration.ofMinutes(9));
        for (StreamWorkload workload : segmentsBefore.keySet()) {
            workload.writeToHotKey(StreamWorkload.RUSH_EVENTS);
        }
        clock.advance(Duration.ofMinutes(2));
        for (StreamWorkload workload : segmentsBefore.keySet()) {
            workload.writeToHotKey(1);
            eventually(workload.stream.name + " splits", () -> workload.segments() > segmentsBefore.get(workload));
            splits++;
        }
    }

    private void playNight(int day) throws Exception {
        if (random.nextInt(5) < 2) {
            consume();
        }
        for (StreamWorkload workload : workloads) {
            workload.runSomeJobs();
            workload.truncate();
            workload.stream.observeHead();
        }
        recreations.playNight(day);
        copies.runNightly(random);
        if (day == RESTORE_DAY) {
            copies.restoreBackup();
        }
        advance(STEP);
    }

    private void consume() throws Exception {
        consumed.stream.observeHead();
        consumed.stream.model.onReleased();
        subscriber.resume();
        subscriber.catchUp();
        ReaderGroup group = fleet.client.readerGroups(SCOPE).group(SUBSCRIBER);
        eventually("the subscriber releases all events", () -> {
            subscriber.catchUp();
            group.checkpoint(UUID.randomUUID().toString()).blockingGet();
            return group.releasedCuts()
                    .blockingGet()
                    .containsValue(fleet.client
                            .administration()
                            .tail(consumed.stream.name)
                            .blockingGet());
        });
        subscriber.pause();
    }

    /** Advances the clock. The expiry of a transaction shows that the server has noticed. */
    private void advance(Duration duration) {
        Transaction<String> abandoned = fixed.transactions.abandon(List.of());
        clock.advance(duration);
        TransactionalWriter.awaitStatus(abandoned, Transaction.Status.ABORTED);
    }

    private void checkStreams() throws Exception {
        for (StreamWorkload workload : workloads) {
            StreamAuditor stream = workload.stream;
            int[] overdue = stream.model.overdue(clock.instant());
            awaitBackgroundWork(stream.name + " merges", workload::hasMerged);
            awaitBackgroundWork(stream.name + " is truncated at " + Arrays.toString(overdue), () -> {
                stream.observeHead();
                return StreamModel.isAtOrAfter(stream.model.head(), overdue);
            });
        }
    }

    private void awaitBackgroundWork(String description, Callable<Boolean> isDone) throws Exception {
        for (int i = 0; i < EXTRA_CHECKS && !isDone.call(); i++) {
            advance(Duration.ofMinutes(30));
        }
        eventually(description, isDone);
    }

    private void renewToken() throws Exception {
        clock.renewToken();
        assertThat(statusWith(clock.token())).as("status with a new token").isEqualTo(200);
        dailyTokens.add(clock.token());
        if (dailyTokens.size() > 2) {
            assertThat(statusWith(dailyTokens.remove()))
                    .as("status with a token that is two days old")
                    .isEqualTo(deployment.requiresTokens() ? 401 : 200);
        }
    }

    private int statusWith(String token) throws Exception {
        return fleet.gateway.send(fleet.gateway.request("/v1/scopes", token)).statusCode();
    }

    /** Resumes all idle clients, and moves to the copies. */
    void finish() throws Exception {
        copies.restoreBackup();
        copies.releaseStandby();
        recreations.finish();
        for (StreamWorkload workload : workloads) {
            workload.finish();
        }
        subscriber.runToTail();
    }

    String summary() {
        return "%d events, %d splits, %d restarts, %d confirmed reports of data loss"
                .formatted(
                        workloads.stream()
                                .flatMapToInt(workload -> IntStream.of(workload.stream.model.tail()))
                                .sum(),
                        splits,
                        restarts,
                        workloads.stream()
                                .flatMap(workload -> workload.allReaders().stream())
                                .mapToInt(CheckedReader::losses)
                                .sum());
    }

    @Override
    public void close() {
        copies.close();
    }
}
