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
public final class Measurements {
    private static final Logger LOG = LoggerFactory.getLogger(Measurements.class);

    /** Always runs, before any measurement that involves the server. */
    private static final String WARM_UP = "warm-up";

    /** A single measurement. */
    @FunctionalInterface
    public interface Measurement {
        void run() throws Exception;
    }

    private final Results results;
    private final Set<String> wanted;

    /** These run last because they replace the server processes. */
    private final Map<String, Measurement> restarts;

    private final Map<String, Measurement> all = new LinkedHashMap<>();

    private Measurements(Results results, List<String> wanted, Map<String, Measurement> restarts) {
        this.results = results;
        this.restarts = restarts;
        this.wanted = new LinkedHashSet<>(wanted);
    }

    /** Creates the measurements common to all clients and servers from the command-line arguments. */
    public static Measurements of(Subject subject, String... arguments) {
        Results results = new Results(arguments[0], Path.of(arguments[3]));
        Path directory = Path.of(arguments[2]);
        Measurements measurements = new Measurements(
                results,
                Arrays.asList(arguments).subList(4, arguments.length),
                Map.of(
                        "restart", () -> Restart.measure(subject, directory, results, Metric.RESTART),
                        "late-restart", () -> Restart.measure(subject, directory, results, Metric.LATE_RESTART)));
        Writes writes = new Writes(subject, results);
        measurements.add("disk", () -> Disk.measure(directory, results));
        measurements.add(WARM_UP, writes::warmUp);
        measurements.add("lone", writes::lone);
        measurements.add("small", writes::small);
        measurements.add("medium", writes::medium);
        measurements.add("burst", writes::burst);
        measurements.add("lasting", writes::lasting);
        measurements.add("large", writes::large);
        measurements.addRested("spread", writes::spread);
        measurements.addRested("paced", () -> Paced.measure(subject, results));
        measurements.addRested("history", () -> CatchUp.measure(subject, directory, results));
        measurements.addRested("many", writes::many);
        return measurements;
    }

    void add(String name, Measurement measurement) {
        all.put(name, measurement);
    }

    /** Adds a measurement that starts once the servers have finished background work from earlier measurements. */
    void addRested(String name, Measurement measurement) {
        add(name, () -> {
            new Servers().awaitQuiet();
            measurement.run();
        });
    }

    Results results() {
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
        if (!all.keySet().containsAll(wanted)) {
            throw new IllegalArgumentException(
                    "unknown measurement in " + wanted + ", expected any of " + all.keySet());
        }
        boolean complete = true;
        for (Map.Entry<String, Measurement> each : all.entrySet()) {
            String name = each.getKey();
            if (!wanted.isEmpty() && !wanted.contains(name) && !name.equals(WARM_UP)) {
                continue;
            }
            long start = System.nanoTime();
            try {
                each.getValue().run();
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
