/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.benchmarks;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Prints Markdown tables from a {@link ResultRecorder} file. Arguments: the results file and a machine description. Reads
 * a summary, which may contain {@linkplain #fillPlaceholders placeholders}, from standard input.
 */
public final class ReportGenerator {
    private static final Pattern PLACEHOLDER = Pattern.compile("\\{([^:{}]+): (\\w+)(?: / ([^:{}]+): (\\w+))?}");

    private ReportGenerator() {}

    public static void main(String[] arguments) throws IOException {
        Map<String, Map<Metric, List<Double>>> columns = new LinkedHashMap<>();
        List<String> failures = new ArrayList<>();
        for (String line : Files.readAllLines(Path.of(arguments[0]))) {
            String[] fields = line.split("\t", -1);
            if (fields[1].equals(ResultRecorder.FAILURE)) {
                failures.add(fields[0] + ", " + fields[2]);
                continue;
            }
            columns.computeIfAbsent(fields[0], name -> new EnumMap<>(Metric.class))
                    .computeIfAbsent(Metric.valueOf(fields[1]), metric -> new ArrayList<>())
                    .add(Double.parseDouble(fields[2]));
        }
        String text = fillPlaceholders(new String(System.in.readAllBytes(), StandardCharsets.UTF_8), columns)
                + renderTable(columns, (metric, values) -> metric.format(median(values)))
                + renderRounds(columns)
                + renderFailures(failures)
                + String.format(Locale.ROOT, "%nTest machine: %s.%n", arguments[1]);
        System.out.print(text);
    }

    /**
     * Replaces {@code {column: METRIC}} with the median and {@code {column: METRIC / column: METRIC}} with the ratio of
     * two medians.
     */
    private static String fillPlaceholders(String text, Map<String, Map<Metric, List<Double>>> columns) {
        return PLACEHOLDER.matcher(text).replaceAll(placeholder -> {
            Metric metric = Metric.valueOf(placeholder.group(2));
            double value = median(columns, placeholder.group(1), metric);
            String rendered = placeholder.group(3) == null
                    ? metric.format(value)
                    : String.format(
                            Locale.ROOT,
                            "%.2f",
                            value / median(columns, placeholder.group(3), Metric.valueOf(placeholder.group(4))));
            return rendered.contains("NaN") ? "not measured" : rendered;
        });
    }

    private static double median(Map<String, Map<Metric, List<Double>>> columns, String column, Metric metric) {
        List<Double> values = columns.getOrDefault(column, Map.of()).getOrDefault(metric, List.of());
        return values.isEmpty() ? Double.NaN : median(values);
    }

    /**
     * Renders the per-round values. Returns an empty string for a single round, in which only startup and
     * steal time are measured twice.
     */
    private static String renderRounds(Map<String, Map<Metric, List<Double>>> columns) {
        boolean several = columns.values().stream()
                .flatMap(column -> column.entrySet().stream())
                .filter(values -> values.getKey() != Metric.START && values.getKey() != Metric.STEAL)
                .anyMatch(values -> values.getValue().size() > 1);
        return several
                ? "\nThe next table lists the result of each round, in order and separated by dots:\n\n"
                        + renderTable(
                                columns,
                                (metric, values) ->
                                        values.stream().map(metric::format).collect(Collectors.joining(" · ")))
                : "";
    }

    private static String renderFailures(List<String> failures) {
        return failures.isEmpty()
                ? ""
                : "\nFailed measurements:\n\n"
                        + failures.stream()
                                .map(failure -> "* " + failure + "\n")
                                .collect(Collectors.joining());
    }

    private interface CellFormatter {
        String format(Metric metric, List<Double> values);
    }

    private static String renderTable(Map<String, Map<Metric, List<Double>>> columns, CellFormatter cell) {
        StringBuilder table = new StringBuilder();
        appendRow(table, "Measurement", columns.keySet(), "Unit");
        appendRow(table, "---", columns.keySet().stream().map(name -> "---:").toList(), "---");
        for (Metric metric : Metric.values()) {
            if (columns.values().stream().anyMatch(values -> values.containsKey(metric))) {
                List<String> cells = columns.values().stream()
                        .map(values -> values.getOrDefault(metric, List.of()))
                        .map(values -> values.isEmpty() ? "" : cell.format(metric, values))
                        .toList();
                appendRow(table, metric.title, cells, metric.unit);
            }
        }
        return table.toString();
    }

    private static void appendRow(StringBuilder table, String title, Collection<String> cells, String unit) {
        table.append("| ").append(title).append(" | ");
        table.append(String.join(" | ", cells)).append(" | ").append(unit).append(" |\n");
    }

    private static double median(List<Double> values) {
        List<Double> sorted = values.stream().sorted().toList();
        int middle = sorted.size() / 2;
        return sorted.size() % 2 == 1 ? sorted.get(middle) : (sorted.get(middle - 1) + sorted.get(middle)) / 2;
    }
}
