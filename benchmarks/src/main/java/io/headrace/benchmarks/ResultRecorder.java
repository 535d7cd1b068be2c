/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.benchmarks;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Locale;
import org.HdrHistogram.Histogram;

/** Records the results of one run, one line per value, in a file shared by all runs and on standard output. */
final class ResultRecorder {
    /** Written instead of the metric name for a failed measurement. */
    static final String FAILURE = "FAILURE";

    private final String server;
    private final Path file;

    ResultRecorder(String server, Path file) {
        this.server = server;
        this.file = file;
    }

    void add(Metric metric, double value) throws IOException {
        write(metric.name(), String.format(Locale.ROOT, "%f", value));
        System.out.printf("  %-66s %12s %s%n", metric.title, metric.format(value), metric.unit);
    }

    /** Records a failed measurement. */
    void addFailure(String measurement, Exception cause) throws IOException {
        write(FAILURE, measurement + ": " + cause.toString().replaceAll("\\s+", " "));
        System.out.printf("  %s failed: %s%n", measurement, cause);
    }

    private void write(String name, String value) throws IOException {
        Files.writeString(
                file,
                String.format("%s\t%s\t%s%n", server, name, value),
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
    }

    /** Records a percentile (0 to 100) of a nanosecond histogram, converted to milliseconds. */
    void addMillis(Metric metric, Histogram nanos, double percentile) throws IOException {
        add(metric, nanos.getValueAtPercentile(percentile) / 1e6);
    }

    /** Records the sustained throughput and the CPU time of each round, and the growth of the backlog. */
    void addThroughput(Metric metric, SustainedLoad.Result result) throws IOException {
        for (SustainedLoad.Round round : result.rounds()) {
            add(metric, result.sustained(round));
            add(Metric.valueOf(metric + "_ROUND_CPU"), round.cpuPerGigabyte());
        }
        add(Metric.valueOf(metric + "_BACKLOG"), result.backlogGrowth());
    }
}
