/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.metrics;

import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A snapshot of metric values. */
public final class MetricSamples {
    /** Supplies metric values. Called on a worker thread. */
    @FunctionalInterface
    public interface Source {
        void addTo(MetricSamples samples);
    }

    private record Histogram(List<Double> bounds, List<Long> counts, double sum) {}

    private record Point(Labels labels, double value, Histogram histogram) {}

    private static final Histogram NO_HISTOGRAM = new Histogram(List.of(), List.of(), 0);

    private final Map<Metric, List<Point>> points = new EnumMap<>(Metric.class);

    /**
     * Adds a counter or gauge value.
     *
     * @param labels the label values, in the order declared by the metric
     */
    public void add(Metric metric, double value, String... labels) {
        if (metric.type() == Metric.Type.HISTOGRAM) {
            throw new IllegalArgumentException(metric + " is a histogram");
        }
        add(metric, new Point(labels(metric, labels), value, NO_HISTOGRAM));
    }

    /** Adds an integer value. See {@link #add(Metric, double, String...)}. */
    public void add(Metric metric, long value, String... labels) {
        add(metric, (double) value, labels);
    }

    /** Adds 1 for true or 0 for false. See {@link #add(Metric, double, String...)}. */
    public void add(Metric metric, boolean value, String... labels) {
        add(metric, value ? 1.0 : 0.0, labels);
    }

    /**
     * Adds a histogram.
     *
     * @param bounds the upper bucket bounds, the last of which is infinite
     * @param counts the non-cumulative count of each bucket
     */
    public void add(Metric metric, double[] bounds, long[] counts, double sum, String... labels) {
        if (metric.type() != Metric.Type.HISTOGRAM) {
            throw new IllegalArgumentException(metric + " is not a histogram");
        }
        Histogram histogram = new Histogram(
                Arrays.stream(bounds).boxed().toList(),
                Arrays.stream(counts).boxed().toList(),
                sum);
        add(metric, new Point(labels(metric, labels), 0, histogram));
    }

    private void add(Metric metric, Point point) {
        points.computeIfAbsent(metric, key -> new ArrayList<>()).add(point);
    }

    private static Labels labels(Metric metric, String... values) {
        return Labels.of(metric.labels().toArray(new String[0]), values);
    }

    /** Returns the sum over all labels, or 0 if there are no values. */
    double total(Metric metric) {
        return pointsOf(metric).stream().mapToDouble(Point::value).sum();
    }

    /** Returns the maximum over all labels, or 0 if there are no values. */
    double max(Metric metric) {
        return pointsOf(metric).stream().mapToDouble(Point::value).max().orElse(0);
    }

    /** Returns the values of a single-label metric, keyed by label value. */
    Map<String, Double> byLabel(Metric metric) {
        Map<String, Double> values = new TreeMap<>();
        pointsOf(metric).forEach(point -> values.put(point.labels().getValue(0), point.value()));
        return values;
    }

    /** Returns a histogram's bucket counts summed over all labels, or an empty list if there are no values. */
    List<Long> counts(Metric metric) {
        long[] sums = new long[bounds(metric).length];
        for (Point point : pointsOf(metric)) {
            for (int i = 0; i < sums.length; i++) {
                sums[i] += point.histogram().counts().get(i);
            }
        }
        return Arrays.stream(sums).boxed().toList();
    }

    /** Returns a histogram's upper bucket bounds. */
    double[] bounds(Metric metric) {
        return pointsOf(metric).stream()
                .findFirst()
                .map(point -> point.histogram().bounds().stream()
                        .mapToDouble(Double::doubleValue)
                        .toArray())
                .orElse(new double[0]);
    }

    private List<Point> pointsOf(Metric metric) {
        return points.getOrDefault(metric, List.of());
    }

    MetricSnapshots snapshots() {
        List<MetricSnapshot> snapshots = new ArrayList<>();
        points.forEach((metric, all) -> snapshots.add(
                switch (metric.type()) {
                    case COUNTER -> counter(metric, all);
                    case GAUGE -> gauge(metric, all);
                    case HISTOGRAM -> histogram(metric, all);
                }));
        return new MetricSnapshots(snapshots);
    }

    private static CounterSnapshot counter(Metric metric, List<Point> all) {
        CounterSnapshot.Builder builder =
                CounterSnapshot.builder().name(metric.baseName()).help(metric.help());
        all.forEach(point -> builder.dataPoint(CounterDataPointSnapshot.builder()
                .labels(point.labels())
                .value(point.value())
                .build()));
        return builder.build();
    }

    private static GaugeSnapshot gauge(Metric metric, List<Point> all) {
        GaugeSnapshot.Builder builder =
                GaugeSnapshot.builder().name(metric.baseName()).help(metric.help());
        all.forEach(point -> builder.dataPoint(GaugeDataPointSnapshot.builder()
                .labels(point.labels())
                .value(point.value())
                .build()));
        return builder.build();
    }

    private static HistogramSnapshot histogram(Metric metric, List<Point> all) {
        HistogramSnapshot.Builder builder =
                HistogramSnapshot.builder().name(metric.baseName()).help(metric.help());
        all.forEach(point -> builder.dataPoint(HistogramDataPointSnapshot.builder()
                .labels(point.labels())
                .classicHistogramBuckets(ClassicHistogramBuckets.of(
                        point.histogram().bounds(), point.histogram().counts()))
                .sum(point.histogram().sum())
                .build()));
        return builder.build();
    }
}
