/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.month;

import io.headrace.testkit.runner.Prerequisites;
import io.headrace.testkit.runner.TestTier;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the month test. The properties {@code headrace.seed} and {@code headrace.seeds} give the first seed and their number. */
final class MonthIT {
    private static final int MONTH_DAYS = 30;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    static LongStream seeds() {
        long first = Long.getLong(
                "headrace.seed", TestTier.current() == TestTier.SOAK ? new Random().nextLong(1L << 47) : 1);
        return LongStream.range(first, first + Integer.getInteger("headrace.seeds", 1));
    }

    @BeforeAll
    static void requireNode() throws InterruptedException {
        try {
            new ProcessBuilder("node", "--version").start().waitFor();
        } catch (IOException e) {
            Prerequisites.missingProgram("Node.js is not installed");
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @Tag("scaled")
    void standaloneServerMatchesModel(long seed) throws Exception {
        try (MonthClock clock = new MonthClock(directory);
                Deployment server = new StandaloneDeployment(directory, clock)) {
            play(server, clock, seed, Boolean.getBoolean("headrace.connectors"));
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @Tag("soak")
    void clusterWithFlinkAndSparkMatchesModel(long seed) throws Exception {
        try (MonthClock clock = new MonthClock(directory);
                Deployment cluster = new ClusterDeployment(directory, clock)) {
            play(cluster, clock, seed, true);
        }
    }

    private void play(Deployment deployment, MonthClock clock, long seed, boolean withConnectors) throws Exception {
        int days = Integer.getInteger("headrace.days", TestTier.size(7, MONTH_DAYS));
        boolean checksGrowth = days >= MONTH_DAYS;
        long start = System.nanoTime();
        System.out.printf("seed %d: %d days, files and client logs in %s%n", seed, days, directory);
        FootprintHistory footprint = new FootprintHistory(deployment);
        try (ClientFleet fleet = new ClientFleet(directory, deployment, clock);
                MonthDriver driver = new MonthDriver(directory, deployment, clock, fleet, seed)) {
            if (withConnectors) {
                driver.addConnectors();
            }
            for (int day = 1; day <= days; day++) {
                boolean isMeasured = checksGrowth && day > days - FootprintHistory.COMPARED_DAYS;
                driver.playDay(day, !isMeasured);
                System.out.println("seed %d, day %d, %d s %s"
                        .formatted(seed, day, secondsSince(start), isMeasured ? footprint.measure() : ""));
            }
            if (checksGrowth) {
                footprint.assertFlat();
            }
            driver.finish();
            System.out.println("seed " + seed + " passed in " + secondsSince(start) + " s: " + driver.summary());
        }
    }

    private static long secondsSince(long nanos) {
        return TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - nanos);
    }
}
