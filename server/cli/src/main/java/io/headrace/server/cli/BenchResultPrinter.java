/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.StreamName;
import io.headrace.server.cli.text.Console;
import io.headrace.server.cli.text.OutputFormat;
import io.headrace.server.cli.text.OutputPrinter;
import io.headrace.server.cli.text.OutputRow;
import io.headrace.server.cli.text.TextChart;
import io.headrace.server.cli.text.Units;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/** Prints benchmark results. */
final class BenchResultPrinter {
    private static final Map<String, Double> PERCENTILES = new LinkedHashMap<>();

    static {
        PERCENTILES.put("p50", 50.0);
        PERCENTILES.put("p90", 90.0);
        PERCENTILES.put("p99", 99.0);
        PERCENTILES.put("p99.9", 99.9);
        PERCENTILES.put("max", 100.0);
    }

    private BenchResultPrinter() {}

    static void print(OutputPrinter printer, Console console, String benchmark, StreamName stream, BenchMeter meter) {
        double seconds = meter.seconds();
        OutputRow row = new OutputRow()
                .with("bench", benchmark)
                .with("stream", stream)
                .with("events", meter.events(), Units.count(meter.events()))
                .with("seconds", seconds, String.format(Locale.ROOT, "%.2f", seconds))
                .with("eventsPerSecond", Math.round(meter.events() / seconds), Units.count(meter.events() / seconds))
                .with(
                        "bytesPerSecond",
                        Math.round(meter.bytes() / seconds),
                        Units.bytes(meter.bytes() / seconds) + "/s");
        if (meter.hasLatencies()) {
            PERCENTILES.forEach(
                    (name, percentile) -> row.withJsonOnly(name + "Millis", meter.latencyMillis(percentile)));
        }
        printer.show(row);
        if (printer.output() == OutputFormat.TABLE) {
            draw(console, meter);
        }
    }

    private static void draw(Console console, BenchMeter meter) {
        if (meter.rates().size() > 1) {
            console.out().println("\nevents/s over time:");
            TextChart.columns(meter.rates()).forEach(line -> console.out().println("  " + line));
        }
        if (meter.hasLatencies()) {
            console.out().println("\nlatency (ms):");
            double max = meter.latencyMillis(100);
            PERCENTILES.forEach((name, percentile) -> console.out()
                    .printf(
                            Locale.ROOT,
                            "  %-5s %9.2f  %s%n",
                            name,
                            meter.latencyMillis(percentile),
                            TextChart.bar(meter.latencyMillis(percentile), max)));
        }
        console.checkOpen();
    }
}
