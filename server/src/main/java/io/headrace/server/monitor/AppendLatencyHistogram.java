/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.monitor;

import io.headrace.engine.log.LogAppendStats;
import io.headrace.server.metrics.Metric;
import io.headrace.server.metrics.MetricSamples;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Combines the append latencies of a server's logs, since one histogram per partition would add thousands of time
 * series. Closed logs remain included, so that the counts never decrease. Thread-safe.
 */
final class AppendLatencyHistogram {
    private final Supplier<List<LogAppendStats>> logs;
    private final double[] bounds = LogAppendStats.boundsInSeconds();
    private final long[] closedBuckets = new long[bounds.length];
    private long closedNanos;
    private Set<LogAppendStats> open = Set.of();

    /** @param logs supplies the statistics of each open log */
    AppendLatencyHistogram(Supplier<List<LogAppendStats>> logs) {
        this.logs = logs;
    }

    synchronized void addTo(MetricSamples samples) {
        Set<LogAppendStats> previous = open;
        open = new HashSet<>(logs.get());
        for (LogAppendStats log : previous) {
            if (!open.contains(log)) {
                add(log.buckets(), closedBuckets);
                closedNanos += log.nanos();
            }
        }
        long[] buckets = closedBuckets.clone();
        long nanos = closedNanos;
        for (LogAppendStats log : open) {
            add(log.buckets(), buckets);
            nanos += log.nanos();
        }
        samples.add(Metric.LOG_APPEND_SECONDS, bounds, buckets, nanos / 1e9);
    }

    private static void add(long[] counts, long[] totals) {
        for (int i = 0; i < totals.length; i++) {
            totals[i] += counts[i];
        }
    }
}
