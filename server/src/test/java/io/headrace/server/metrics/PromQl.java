/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.metrics;

/** Builds PromQL queries from {@link Metric} constants so that metric names stay consistent. */
final class PromQl {
    /** Range for rate queries, long enough to span several scrapes. */
    private static final String WINDOW = "[5m]";

    private PromQl() {}

    static String value(Metric metric) {
        return metric.queryName();
    }

    /** Returns a query for the per-second rate of each node, summed over all labels. */
    static String rate(Metric metric) {
        return "sum by (instance) (rate(" + metric.queryName() + WINDOW + "))";
    }

    /** Returns a query for the per-second rate, grouped by one label. */
    static String rateBy(Metric metric, String label) {
        return "sum by (" + label + ") (rate(" + metric.queryName() + WINDOW + "))";
    }

    /** Returns a query for the sum over all labels on each node. */
    static String sum(Metric metric) {
        return "sum by (instance) (" + metric.queryName() + ")";
    }

    static String max(Metric metric) {
        return "max by (instance) (" + metric.queryName() + ")";
    }

    /** Returns a query for a histogram quantile on each node. {@code fraction} ranges from 0 to 1. */
    static String quantile(double fraction, Metric metric) {
        return "histogram_quantile(" + fraction + ", sum by (le, instance) (rate(" + metric.queryName() + "_bucket"
                + WINDOW + ")))";
    }
}
