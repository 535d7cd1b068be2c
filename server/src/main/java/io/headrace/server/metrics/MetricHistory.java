/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.metrics;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Retains the last hour of selected metrics so that the console can show history as soon as it opens. Values are summed
 * across partitions, except for ages, which use the maximum. May be read from any thread.
 */
public final class MetricHistory {
    /** Sampling interval. */
    public static final int STEP_SECONDS = 10;

    /** Number of points in one hour. */
    static final int MAX_POINTS = 360;

    /** Maximum number of reader groups whose lag history is reported, highest lag first. */
    static final int MAX_GROUPS = 10;

    private static final double MEDIAN = 0.5;
    private static final double P99 = 0.99;

    /** Counters that are reported as per-second rates. */
    private static final List<Metric> RATES = List.of(
            Metric.STORE_APPENDED_BYTES,
            Metric.STORE_EVENTS,
            Metric.STORE_READ_BYTES,
            Metric.STORE_REJECTIONS,
            Metric.CONTROLLER_FAILURES);

    private static final List<Metric> GAUGES =
            List.of(Metric.STORE_CONNECTIONS, Metric.STORAGE_BACKLOG_BYTES, Metric.LOG_DISK_FREE_BYTES);

    /** The raw totals and reported values at one point in time. */
    private record Point(
            long millis,
            Map<Metric, Double> totals,
            List<Long> appends,
            Map<String, Double> reported,
            Map<String, Lag> groups,
            Map<String, Lag> mirrored) {}

    private record Lag(double bytes, double seconds, double stalledSeconds) {}

    private final Metrics metrics;
    private volatile List<Point> points = List.of();
    private volatile Map<String, Double> deadLetters = Map.of();

    public MetricHistory(Metrics metrics) {
        this.metrics = metrics;
    }

    /**
     * Records a point. Call every {@link #STEP_SECONDS} seconds and never concurrently. May block for a few
     * milliseconds.
     */
    public void sample(long nowMillis) {
        List<Point> previous = points;
        Point last = previous.isEmpty() ? null : previous.get(previous.size() - 1);
        List<Point> next = new ArrayList<>(previous.size() == MAX_POINTS ? previous.subList(1, MAX_POINTS) : previous);
        MetricSamples samples = metrics.samples();
        next.add(point(nowMillis, samples, last));
        deadLetters = samples.byLabel(Metric.DEAD_LETTERS_PENDING);
        points = next;
    }

    private static Point point(long millis, MetricSamples samples, @Nullable Point previous) {
        Map<Metric, Double> totals = new EnumMap<>(Metric.class);
        Map<String, Double> reported = new TreeMap<>();
        for (Metric metric : RATES) {
            double total = samples.total(metric);
            totals.put(metric, total);
            if (previous != null) {
                double seconds = Math.max(1, millis - previous.millis) / 1e3;
                reported.put(name(metric), Math.max(0, total - previous.totals.getOrDefault(metric, total)) / seconds);
            }
        }
        for (Metric metric : GAUGES) {
            reported.put(name(metric), samples.total(metric));
        }
        reported.put(name(Metric.STORAGE_BACKLOG_AGE_SECONDS), samples.max(Metric.STORAGE_BACKLOG_AGE_SECONDS));
        List<Long> appends = samples.counts(Metric.LOG_APPEND_SECONDS);
        if (previous != null && previous.appends.size() == appends.size()) {
            long[] deltas = new long[appends.size()];
            Arrays.setAll(deltas, i -> Math.max(0, appends.get(i) - previous.appends.get(i)));
            double[] bounds = samples.bounds(Metric.LOG_APPEND_SECONDS);
            reported.put("append_seconds_median", quantile(MEDIAN, deltas, bounds));
            reported.put("append_seconds_p99", quantile(P99, deltas, bounds));
        }
        Map<String, Lag> groups = lags(
                samples,
                Metric.READER_GROUP_UNREAD_BYTES,
                Metric.READER_GROUP_LAG_SECONDS,
                samples.byLabel(Metric.READER_GROUP_STALLED_SECONDS));
        // Lag is measured less often than it is sampled, so reuse the previous map if unchanged.
        Map<String, Lag> shared = previous != null && previous.groups.equals(groups) ? previous.groups : groups;
        Map<String, Lag> mirrored = lags(samples, Metric.MIRROR_LAG_BYTES, Metric.MIRROR_LAG_SECONDS, Map.of());
        return new Point(millis, totals, appends, reported, shared, mirrored);
    }

    private static Map<String, Lag> lags(
            MetricSamples samples, Metric bytes, Metric seconds, Map<String, Double> stalled) {
        Map<String, Lag> lags = new TreeMap<>();
        Map<String, Double> behind = samples.byLabel(seconds);
        samples.byLabel(bytes)
                .forEach((name, missing) -> lags.put(
                        name, new Lag(missing, behind.getOrDefault(name, 0.0), stalled.getOrDefault(name, 0.0))));
        return lags;
    }

    private static String name(Metric metric) {
        return metric.name().toLowerCase(Locale.ROOT);
    }

    /**
     * Estimates a quantile from histogram buckets. Returns 0 for an empty histogram.
     *
     * @param bounds the upper bucket bounds, the last of which is infinite
     */
    static double quantile(double fraction, long[] counts, double[] bounds) {
        double remaining = fraction * Arrays.stream(counts).sum();
        for (int i = 0; i < counts.length; i++) {
            if (counts[i] > 0 && remaining <= counts[i]) {
                double low = i == 0 ? 0 : bounds[i - 1];
                return Double.isInfinite(bounds[i]) ? low : low + (bounds[i] - low) * remaining / counts[i];
            }
            remaining -= counts[i];
        }
        return 0;
    }

    /**
     * Returns the history as JSON.
     *
     * @param sinceMillis only points after this time are included
     * @param group the reader group to report, or empty for the groups with the highest lag
     */
    public JsonObject toJson(long sinceMillis, String group) {
        List<Point> all = points;
        List<Point> reported =
                all.stream().filter(point -> point.millis > sinceMillis).toList();
        JsonObject series = new JsonObject();
        reported.stream()
                .flatMap(point -> point.reported.keySet().stream())
                .distinct()
                .sorted()
                .forEach(name -> {
                    JsonArray values = new JsonArray();
                    reported.forEach(point -> values.add(rounded(point.reported.get(name))));
                    series.put(name, values);
                });
        JsonArray groups = new JsonArray();
        JsonArray lags = new JsonArray();
        JsonArray mirrored = new JsonArray();
        if (!all.isEmpty()) {
            all.get(all.size() - 1)
                    .mirrored
                    .forEach((name, lag) -> mirrored.add(new JsonObject()
                            .put("stream", name)
                            .put("missingBytes", rounded(lag.bytes))
                            .put("behindSeconds", rounded(lag.seconds))));
            Map<String, Lag> last = all.get(all.size() - 1).groups;
            last.forEach((name, lag) -> lags.add(new JsonObject()
                    .put("group", name)
                    .put("unreadBytes", rounded(lag.bytes))
                    .put("stalledSeconds", rounded(lag.stalledSeconds))
                    .put("behindSeconds", rounded(lag.seconds))));
            last.entrySet().stream()
                    .filter(entry -> group.isEmpty() || group.equals(entry.getKey()))
                    .sorted(Comparator.comparingDouble(
                            entry -> -entry.getValue().bytes()))
                    .limit(MAX_GROUPS)
                    .forEach(entry -> groups.add(group(entry.getKey(), reported)));
        }
        JsonArray times = new JsonArray();
        reported.forEach(point -> times.add(point.millis));
        return new JsonObject()
                .put("stepSeconds", STEP_SECONDS)
                .put("times", times)
                .put("series", series)
                .put("groups", groups)
                .put("lags", lags)
                .put("deadLetters", new JsonObject(new TreeMap<>(deadLetters)))
                .put("mirrored", mirrored);
    }

    private static JsonObject group(String name, List<Point> reported) {
        JsonArray bytes = new JsonArray();
        JsonArray seconds = new JsonArray();
        for (Point point : reported) {
            Lag lag = point.groups.get(name);
            bytes.add(lag == null ? null : rounded(lag.bytes));
            seconds.add(lag == null ? null : rounded(lag.seconds));
        }
        return new JsonObject().put("group", name).put("unreadBytes", bytes).put("behindSeconds", seconds);
    }

    /** Rounds a value to keep the response small. Three digits are enough for a chart. */
    private static @Nullable Number rounded(@Nullable Double value) {
        if (value == null) {
            return null;
        }
        return value >= 100 ? (Number) Math.round(value) : (Number) (Math.round(value * 1e5) / 1e5);
    }
}
