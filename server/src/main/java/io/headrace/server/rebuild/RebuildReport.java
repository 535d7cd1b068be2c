/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.rebuild;

import io.headrace.codecs.name.Names;
import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.segments.SegmentsRepair.Outcome;
import io.headrace.server.cli.text.Units;
import java.io.PrintStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Collects the results of a rebuild, and prints a summary per stream followed by the details. */
final class RebuildReport {
    static final String PREVIEW_NOTE = "This was a preview. To accept these losses, repeat the command with --apply.";

    private static final int MAX_LISTED_PARTITIONS = 8;

    private final Map<String, Outcome> streams = new TreeMap<>();
    private final Map<String, Outcome> tables = new TreeMap<>();
    private final Map<String, String> groups = new TreeMap<>();
    private final List<String> combinedStreams = new ArrayList<>();
    private final Map<String, List<String>> partitionsByProblem = new LinkedHashMap<>();
    private final List<String> findings = new ArrayList<>();

    /** Adds a segment to the totals of its stream or table, unless it is internal or part of a transaction. */
    void addSegment(Outcome outcome) {
        SegmentName.parse(outcome.segment())
                .filter(name -> !isInternal(name)
                        && SegmentName.parent(outcome.segment()).isEmpty())
                .ifPresent(name ->
                        (outcome.isTable() ? tables : streams).merge(name.scopedStream(), outcome, RebuildReport::sum));
    }

    private static boolean isInternal(SegmentName name) {
        return Names.isMarkStream(name.stream()) || Names.isReaderGroupStream(name.stream());
    }

    private static Outcome sum(Outcome one, Outcome other) {
        return new Outcome(
                "",
                one.isTable(),
                one.intact() + other.intact(),
                one.recovered() + other.recovered(),
                one.lost() + other.lost(),
                Math.max(one.lastChangeMillis(), other.lastChangeMillis()),
                one.isLossUnknown() || other.isLossUnknown());
    }

    void addGroup(String group, String result) {
        groups.put(group, result);
    }

    void addCombinedStream(String scope, String stream) {
        combinedStreams.add(scope + '/' + stream
                + ": may differ from its sources; before you start the clients, run: headrace scope verify " + scope);
    }

    void addPartitionProblem(String partition, String problem) {
        partitionsByProblem.computeIfAbsent(problem, key -> new ArrayList<>()).add(partition);
    }

    void addFinding(String subject, String finding) {
        findings.add(subject + ": " + finding);
    }

    void print(PrintStream out) {
        int width = streams.keySet().stream().mapToInt(String::length).reduce("STREAM".length(), Math::max);
        String format = "%-" + width + "s  %10s  %10s  %10s  %s%n";
        out.println();
        out.printf(format, "STREAM", "INTACT", "RECOVERED", "KNOWN LOSS", "LAST WRITE");
        streams.forEach((name, totals) -> out.printf(format, cells(name, totals)));
        out.printf(
                format,
                cells(
                        "total",
                        streams.values().stream()
                                .reduce(new Outcome("", false, 0, 0, 0, 0, false), RebuildReport::sum)));
        printSection(
                out,
                "Tables",
                tables.entrySet().stream()
                        .map(table -> table.getKey() + ": " + describeTable(table.getValue()))
                        .toList());
        printSection(
                out,
                "Reader groups",
                groups.entrySet().stream()
                        .map(group -> group.getKey() + ": " + group.getValue())
                        .toList());
        printSection(
                out,
                "Partitions",
                partitionsByProblem.entrySet().stream()
                        .map(problem -> abbreviate(problem.getValue()) + ": " + problem.getKey())
                        .toList());
        printSection(out, "Segments", findings.stream().sorted().toList());
        printSection(out, "Combined streams", combinedStreams.stream().sorted().toList());
    }

    private static Object[] cells(String name, Outcome totals) {
        return new Object[] {
            name,
            Units.bytes(totals.intact()),
            Units.bytes(totals.recovered()),
            totals.isLossUnknown() ? "unknown" : Units.bytes(totals.lost()),
            lastChange(totals)
        };
    }

    private static String describeTable(Outcome totals) {
        return "entries: " + totals.intact() + ", last update: " + lastChange(totals)
                + (totals.isLossUnknown() ? ", loss: unknown" : totals.lost() > 0 ? ", loss: " + totals.lost() : "");
    }

    private static String lastChange(Outcome totals) {
        return totals.lastChangeMillis() == 0
                ? "-"
                : Instant.ofEpochSecond(totals.lastChangeMillis() / 1000).toString();
    }

    private static String abbreviate(List<String> names) {
        int omitted = names.size() - MAX_LISTED_PARTITIONS;
        return omitted <= 0
                ? String.join(", ", names)
                : String.join(", ", names.subList(0, MAX_LISTED_PARTITIONS)) + " and " + omitted + " more";
    }

    private static void printSection(PrintStream out, String title, List<String> lines) {
        if (!lines.isEmpty()) {
            out.printf("%n%s:%n", title);
            lines.forEach(line -> out.println("  " + line));
        }
    }
}
