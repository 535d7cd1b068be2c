/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.benchmarks;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Registers measurements by name and runs the selected ones against one server.
 *
 * <p>Every driver takes these arguments: the result column name, the server's {@code host:port}, a directory on the
 * server's disk, the results file, and optionally the names of the measurements to run (default: all).
 */
public final class BenchmarkRunner {
    private static final Logger LOG = LoggerFactory.getLogger(BenchmarkRunner.class);

    /** Always runs, before the measurements that have no warm-up of their own. */
    static final String WARM_UP = "warm-up";

    /** A single measurement. */
    @FunctionalInterface
    public interface Measurement {
        void run() throws Exception;
    }

    private final ResultRecorder results;
    private final Set<String> selected;

    /** These run last because they replace the server processes. */
    private final Map<String, Measurement> restarts;

    private final Map<String, Measurement> all = new LinkedHashMap<>();

    private BenchmarkRunner(ResultRecorder results, List<String> selected, Map<String, Measurement> restarts) {
        this.results = results;
        this.restarts = restarts;
        this.selected = new LinkedHashSet<>(selected);
    }

    /** Creates the measurements common to all clients and servers from the command-line arguments. */
    public static BenchmarkRunner of(BenchmarkDriver driver, String... arguments) {
        ResultRecorder results = new ResultRecorder(arguments[0], Path.of(arguments[3]));
        Path directory = Path.of(arguments[2]);
        BenchmarkRunner measurements = new BenchmarkRunner(
                results,
                Arrays.asList(arguments).subList(4, arguments.length),
                Map.of(
                        "restart", () -> RestartBenchmark.measure(driver, directory, results, Metric.RESTART),
                        "late-restart",
                                () -> RestartBenchmark.measure(driver, directory, results, Metric.LATE_RESTART)));
        if (SteadyStateBenchmark.isEnabled()) {
            new SteadyStateBenchmark(driver, directory, results).register(measurements);
            return measurements;
        }
        if (ReplicationBenchmark.isEnabled()) {
            new ReplicationBenchmark(driver, results).register(measurements);
            return measurements;
        }
        if (MachineFaultBenchmark.isEnabled()) {
            new MachineFaultBenchmark(directory, results).register(measurements, driver);
            return measurements;
        }
        WriteBenchmark writes = new WriteBenchmark(driver, results);
        measurements.add("disk", () -> DiskBenchmark.measure(directory, results));
        measurements.add(WARM_UP, writes::warmUp);
        measurements.add("single-append", writes::measureSingleAppends);
        measurements.add("small", writes::measureSmallEvents);
        measurements.add("medium", writes::measureMediumEvents);
        measurements.add("burst", writes::measureBurst);
        measurements.add("sustained", writes::measureSustained);
        measurements.add("large", writes::measureLargeEvents);
        measurements.addAfterIdle("parallel-writers", writes::measureParallelWriters);
        measurements.addAfterIdle("fixed-rate", () -> FixedRateBenchmark.measure(driver, results));
        measurements.addAfterIdle("catch-up", () -> CatchUpBenchmark.measure(driver, directory, results));
        measurements.addAfterIdle("many-segments", writes::measureManySegments);

        return measurements;
    }

    void add(String name, Measurement measurement) {
        all.put(name, measurement);
    }

    /** Adds a measurement that starts once the servers have finished background work from earlier measurements. */
    void addAfterIdle(String name, Measurement measurement) {
        add(name, () -> {
            new ServerResourceMonitor().awaitIdle();
            measurement.run();
        });
    }

    ResultRecorder results() {
        return results;
    }

    /** Runs the selected measurements, continuing after failures, then exits. The exit status is 0 if all succeeded. */
    public void runAndExit() {
        boolean complete = false;
        restarts.forEach(this::add);
        try {
            complete = run();
        } catch (Exception e) {
            LOG.error("Benchmark run failed", e);
        }
        // Client libraries leave non-daemon threads running.
        System.exit(complete ? 0 : 1);
    }

    private boolean run() throws Exception {
        if (!all.keySet().containsAll(selected)) {
            throw new IllegalArgumentException(
                    "unknown measurement in " + selected + ", expected any of " + all.keySet());
        }
        boolean complete = true;
        for (Map.Entry<String, Measurement> entry : all.entrySet()) {
            String name = entry.getKey();
            if (!selected.isEmpty() && !selected.contains(name) && !name.equals(WARM_UP)) {
                continue;
            }
            long start = System.nanoTime();
            try {
                entry.getValue().run();
            } catch (Exception e) {
                LOG.error("Measurement {} failed", name, e);
                results.addFailure(name, e);
                complete = false;
            }
            System.out.printf("  (%s took %.0f s)%n", name, (System.nanoTime() - start) / 1e9);
        }
        return complete;
    }
}
