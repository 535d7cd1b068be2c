/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.benchmarks;

import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * A bar chart with one group per metric and one bar per result column. Each group is scaled to the full width, so
 * metrics with different units can share a chart.
 *
 * @param file the file name in the chart directory
 * @param title the chart title
 * @param metrics the metrics, from top to bottom
 */
record Chart(String file, String title, List<Metric> metrics) {
    static final List<Chart> ALL = List.of(
            new Chart(
                    "writes.svg",
                    "Write throughput, one writer (higher is better)",
                    List.of(
                            Metric.WRITE_100_B,
                            Metric.WRITE_1_KB,
                            Metric.WRITE_10_KB,
                            Metric.WRITE_100_KB,
                            Metric.WRITE_1_MB)),
            new Chart(
                    "latency.svg",
                    "Write and end-to-end latency at a fixed rate (lower is better)",
                    List.of(
                            Metric.SINGLE_APPEND_P50,
                            Metric.FIXED_RATE_1000_ACKNOWLEDGED_P50,
                            Metric.FIXED_RATE_1000_ACKNOWLEDGED_P99,
                            Metric.FIXED_RATE_10000_ACKNOWLEDGED_P50,
                            Metric.FIXED_RATE_10000_ACKNOWLEDGED_P99,
                            Metric.FIXED_RATE_10000_READ_P50,
                            Metric.FIXED_RATE_10000_READ_P99)),
            new Chart(
                    "reads.svg",
                    "Catch-up read throughput, 4 GiB (higher is better)",
                    List.of(Metric.CATCH_UP_1_KB, Metric.CATCH_UP_100_KB)));

    private static final List<String> COLOURS =
            List.of("#0b6e99", "#4aa8c7", "#a5cfdd", "#c2571a", "#e0a37e", "#7a7a7a", "#b5b5b5");
    private static final int WIDTH = 760;
    private static final int LABEL_WIDTH = 210;
    private static final int VALUE_WIDTH = 130;
    private static final int BAR_HEIGHT = 16;
    private static final int GROUP_GAP = 34;
    private static final int TOP_MARGIN = 44;

    /** Renders the values of each column as SVG. */
    String toSvg(Map<String, Map<Metric, Double>> columns) {
        StringBuilder bars = new StringBuilder();
        int y = TOP_MARGIN;
        for (Metric metric : metrics) {
            double max = columns.values().stream()
                    .mapToDouble(values -> values.getOrDefault(metric, 0.0))
                    .max()
                    .orElse(0);
            if (max == 0) {
                continue;
            }
            y += GROUP_GAP;
            appendText(bars, 12, y - 8, "start", "font-weight='bold'", metric.title + unit(metric));
            int column = 0;
            for (Map.Entry<String, Map<Metric, Double>> entry : columns.entrySet()) {
                Double value = entry.getValue().get(metric);
                String colour = COLOURS.get(column++ % COLOURS.size());
                if (value != null) {
                    double length = Math.max(1, value / max * (WIDTH - LABEL_WIDTH - VALUE_WIDTH));
                    bars.append(String.format(
                            Locale.ROOT,
                            "<rect x='%d' y='%d' width='%.1f' height='%d' fill='%s'/>%n",
                            LABEL_WIDTH,
                            y,
                            length,
                            BAR_HEIGHT - 3,
                            colour));
                    appendText(bars, LABEL_WIDTH - 8, y + BAR_HEIGHT - 5, "end", "", entry.getKey());
                    appendText(
                            bars,
                            LABEL_WIDTH + (int) length + 8,
                            y + BAR_HEIGHT - 5,
                            "start",
                            "",
                            metric.format(value));
                    y += BAR_HEIGHT;
                }
            }
        }
        StringBuilder svg = new StringBuilder(String.format(
                Locale.ROOT,
                "<svg xmlns='http://www.w3.org/2000/svg' width='%d' height='%d' font-family='sans-serif' font-size='12'>%n"
                        + "<rect width='100%%' height='100%%' fill='white'/>%n",
                WIDTH,
                y + 16));
        appendText(svg, 12, 26, "start", "font-size='16'", title);
        return svg.append(bars).append("</svg>\n").toString();
    }

    private static String unit(Metric metric) {
        return metric.unit.isEmpty() ? "" : ", " + metric.unit;
    }

    private static void appendText(StringBuilder svg, int x, int y, String anchor, String attributes, String text) {
        svg.append(String.format(
                Locale.ROOT,
                "<text x='%d' y='%d' text-anchor='%s' %s fill='#222'>%s</text>%n",
                x,
                y,
                anchor,
                attributes,
                text.replace("&", "&amp;").replace("<", "&lt;")));
    }
}
