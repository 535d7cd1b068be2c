/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import io.headrace.server.metrics.Alerts;
import io.headrace.server.metrics.Dashboard;
import io.headrace.server.metrics.MetricsPage;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;

/** Implements the {@code headrace generate} commands, which print monitoring files. */
final class GenerateCommand {
    static final String ABOUT = "Prints files for monitoring a server.";

    record File(String about, Supplier<String> text) {}

    static final Map<String, File> FILES = new TreeMap<>(Map.of(
            "grafana-dashboard", new File("Prints a Grafana dashboard (JSON).", Dashboard::json),
            "prometheus-alerts", new File("Prints Prometheus alerting rules (YAML).", Alerts::yaml),
            "metrics-page", new File("Prints the metrics reference (Markdown).", MetricsPage::markdown)));

    private GenerateCommand() {}

    static String text(String name) {
        File file = FILES.get(name);
        if (file == null) {
            throw new IllegalArgumentException("unknown file: " + name);
        }
        return file.text().get();
    }
}
