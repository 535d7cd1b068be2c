/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.monitor;

import io.headrace.client.StreamName;
import io.headrace.client.admin.StreamLag;
import io.headrace.server.metrics.Metric;
import io.headrace.server.metrics.MetricSamples;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;

/**
 * The results of one round of the {@link GroupSupervisor}. To bound the number of time series, only the worst groups are
 * kept, which are those that alerts need. Not thread-safe.
 */
final class GroupMeasurements {
    /** Counting reads the letters, so it stops here. */
    static final int MAX_DEAD_LETTERS = 100;

    private static final int MAX_SERIES = 100;

    private record Lag(String group, long bytes, double seconds, Duration stalled) {}

    private final Queue<Lag> worst = new PriorityQueue<>(
            Comparator.comparing(Lag::stalled).thenComparingDouble(Lag::seconds).thenComparing(Lag::group));
    private final Map<StreamName, Long> deadLetters = new HashMap<>();
    private int groups;

    void countGroup() {
        groups++;
    }

    /** @param stalled see {@link StallDetector} */
    void addLag(String group, Collection<StreamLag> streams, Duration stalled, Instant now) {
        long millis = streams.stream()
                .flatMap(lag -> lag.oldest().stream())
                .mapToLong(oldest -> Duration.between(oldest, now).toMillis())
                .reduce(0, Math::max);
        worst.add(new Lag(group, streams.stream().mapToLong(StreamLag::bytes).sum(), millis / 1e3, stalled));
        if (worst.size() > MAX_SERIES) {
            worst.remove();
        }
    }

    boolean lacksDeadLetters(StreamName stream) {
        return !deadLetters.containsKey(stream);
    }

    void addDeadLetters(StreamName stream, long count) {
        deadLetters.put(stream, count);
    }

    void addTo(MetricSamples samples) {
        samples.add(Metric.READER_GROUPS, groups);
        for (Lag lag : worst) {
            samples.add(Metric.READER_GROUP_UNREAD_BYTES, lag.bytes, lag.group);
            samples.add(Metric.READER_GROUP_LAG_SECONDS, lag.seconds, lag.group);
            samples.add(Metric.READER_GROUP_STALLED_SECONDS, (double) lag.stalled.toSeconds(), lag.group);
        }
        deadLetters.entrySet().stream()
                .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                .limit(MAX_SERIES)
                .forEach(stream -> samples.add(
                        Metric.DEAD_LETTERS_PENDING,
                        stream.getValue(),
                        stream.getKey().toString()));
    }
}
