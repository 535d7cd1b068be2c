/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.benchmarks;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Reads how much data awaits long-term storage. The system property {@code metrics} lists the HTTP addresses of the
 * Headrace nodes, separated by commas. Without it, the backlog is always zero.
 */
final class BacklogMonitor {
    private static final String METRIC = "headrace_storage_backlog_bytes{";
    private static final int TIMEOUT_SECONDS = 180;
    private static final int POLL_MILLIS = 500;

    private final List<URI> nodes = Arrays.stream(
                    System.getProperty("metrics", "").split(",", -1))
            .filter(address -> !address.isEmpty())
            .map(address -> URI.create("http://" + address + "/metrics"))
            .toList();

    /** Returns the backlog of all nodes in uncompressed bytes. */
    double bytes() throws IOException {
        double total = 0;
        for (URI node : nodes) {
            try (InputStream metrics = node.toURL().openStream()) {
                total += new String(metrics.readAllBytes(), StandardCharsets.UTF_8)
                        .lines()
                        .filter(line -> line.startsWith(METRIC))
                        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
                        .reduce(Double::sum)
                        .orElseThrow(() -> new IOException(node + " reports no backlog"));
            }
        }
        return total;
    }

    void awaitAtMost(double bytes) throws IOException, InterruptedException {
        long start = System.nanoTime();
        while (bytes() > bytes) {
            if (WriteBenchmark.secondsSince(start) > TIMEOUT_SECONDS) {
                throw new IllegalStateException("tiering has not caught up after " + TIMEOUT_SECONDS + " seconds");
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
    }

    /**
     * Returns the least-squares slope of two or more evenly spaced samples. The difference between the first and the
     * last would mostly show how long ago each segment was flushed.
     */
    static double growthPerSample(List<Double> samples) {
        double covariance = 0;
        double variance = 0;
        for (int i = 0; i < samples.size(); i++) {
            double distance = i - (samples.size() - 1) / 2.0;
            covariance += distance * samples.get(i);
            variance += distance * distance;
        }
        return covariance / variance;
    }
}
