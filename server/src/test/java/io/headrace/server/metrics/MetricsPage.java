/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.metrics;

import java.util.Locale;

/** Generates the metrics reference. */
public final class MetricsPage {
    private MetricsPage() {}

    /** Returns the page as Markdown. */
    public static String markdown() {
        StringBuilder out = new StringBuilder("""
                # Metrics reference

                Every node serves `GET /metrics` on its HTTP port in the Prometheus text format, including
                Micrometer's JVM and process metrics. Durations are in seconds, sizes in bytes.

                | Name | Type | Labels | Description |
                |---|---|---|---|
                """);
        for (Metric metric : Metric.values()) {
            out.append(String.format(
                    "| `%s` | %s | %s | %s |%n",
                    metric.queryName(),
                    metric.type().name().toLowerCase(Locale.ROOT),
                    String.join(", ", metric.labels()),
                    metric.help()));
        }
        return out.toString();
    }
}
