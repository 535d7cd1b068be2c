/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import io.headrace.server.cli.session.BaseCommand;
import io.headrace.server.metrics.GrafanaDashboard;
import io.headrace.server.metrics.MetricsPage;
import io.headrace.server.metrics.PrometheusAlerts;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;

/** Implements {@code headrace generate}. */
@Command(
        name = "generate",
        description = "Prints files for monitoring a server.",
        subcommands = {GenerateCommand.Dashboard.class, GenerateCommand.Reference.class, GenerateCommand.Alerts.class})
final class GenerateCommand extends BaseCommand {
    @Command(name = "grafana-dashboard", description = "Prints a Grafana dashboard (JSON).")
    static final class Dashboard extends ServerCommand {
        @Override
        int run() {
            console().out().print(GrafanaDashboard.json());
            return ExitCode.OK;
        }
    }

    @Command(name = "metrics-page", description = "Prints the metrics reference (Markdown).")
    static final class Reference extends ServerCommand {
        @Override
        int run() {
            console().out().print(MetricsPage.markdown());
            return ExitCode.OK;
        }
    }

    @Command(name = "prometheus-alerts", description = "Prints Prometheus alerting rules (YAML).")
    static final class Alerts extends ServerCommand {
        @Override
        int run() {
            console().out().print(PrometheusAlerts.yaml());
            return ExitCode.OK;
        }
    }
}
