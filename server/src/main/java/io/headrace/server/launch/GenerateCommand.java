/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import io.headrace.server.metrics.GrafanaDashboard;
import io.headrace.server.metrics.MetricsPage;
import io.headrace.server.metrics.PrometheusAlerts;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;

/** Implements the {@code headrace generate} commands, which print monitoring files. */
final class GenerateCommand {
    static final String DESCRIPTION = "Prints files for monitoring a server.";

    record GeneratedFile(String description, Supplier<String> text) {}

    static final Map<String, GeneratedFile> FILES = new TreeMap<>(Map.of(
            "grafana-dashboard", new GeneratedFile("Prints a Grafana dashboard (JSON).", GrafanaDashboard::json),
            "prometheus-alerts", new GeneratedFile("Prints Prometheus alerting rules (YAML).", PrometheusAlerts::yaml),
            "metrics-page", new GeneratedFile("Prints the metrics reference (Markdown).", MetricsPage::markdown)));

    private GenerateCommand() {}

    static String text(String name) {
        GeneratedFile file = FILES.get(name);
        if (file == null) {
            throw new IllegalArgumentException("unknown file: " + name);
        }
        return file.text().get();
    }
}
