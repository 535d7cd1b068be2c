/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import io.headrace.codecs.control.MirrorLag;
import io.headrace.codecs.control.MirrorLags;
import io.headrace.codecs.control.MirrorLagsNoted;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** Tracks the stream lag recently reported by mirrors, for metrics. Not durable. Thread-safe. */
public final class MirrorLagTracker {
    private static final int MAX_STREAMS = 1_000;

    /**
     * Longer than the reporting interval. An expired report is from a mirror that has stopped or now reports to another
     * node.
     */
    private static final long REPORT_TTL_NANOS = TimeUnit.SECONDS.toNanos(20);

    /**
     * The replication lag of a stream.
     *
     * @param stream the stream name, as {@code scope/stream}
     * @param missingBytes the number of source bytes not yet copied to this server
     * @param lagSeconds the time since the stream was last caught up
     */
    public record Lag(String stream, long missingBytes, double lagSeconds) {}

    private record Report(Lag lag, long nanos) {}

    private final Map<String, Report> streams = new ConcurrentHashMap<>();

    MirrorLagsNoted update(MirrorLags lags) {
        long now = System.nanoTime();
        streams.values().removeIf(report -> isExpired(report, now));
        for (MirrorLag lag : lags.getLagList()) {
            String name =
                    lag.getStreamInfo().getScope() + "/" + lag.getStreamInfo().getStream();
            streams.put(name, new Report(new Lag(name, lag.getMissingBytes(), lag.getBehindMillis() / 1e3), now));
        }
        // Alerts depend on the streams that are furthest behind.
        streams.values().stream()
                .map(Report::lag)
                .sorted(Comparator.comparingDouble(Lag::lagSeconds)
                        .thenComparingLong(Lag::missingBytes)
                        .reversed())
                .skip(MAX_STREAMS)
                .toList()
                .forEach(lag -> streams.remove(lag.stream()));
        return MirrorLagsNoted.getDefaultInstance();
    }

    private static boolean isExpired(Report report, long now) {
        return now - report.nanos > REPORT_TTL_NANOS;
    }

    /** Returns the lag of the 1,000 mirrored streams that are furthest behind. */
    public List<Lag> lags() {
        long now = System.nanoTime();
        return streams.values().stream()
                .filter(report -> !isExpired(report, now))
                .map(Report::lag)
                .toList();
    }
}
