/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli.text;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Prints command results in the selected output format. */
public final class OutputPrinter {
    /**
     * Number of rows printed at a time. Column widths are computed per page, so output starts before a long listing is
     * complete.
     */
    private static final int PAGE_SIZE = 500;

    private static final String GAP = "  ";

    /** Labels for JSON keys that would read poorly. The keys themselves are a stable interface. */
    private static final Map<String, String> LABELS = Map.ofEntries(
            Map.entry("at", "time"),
            Map.entry("because", "reason"),
            Map.entry("behind", "lag"),
            Map.entry("means", "effect"),
            Map.entry("mostWaitingBytes", "backlog limit"),
            Map.entry("scalingNow", "in progress"),
            Map.entry("secondsBehind", "lag"),
            Map.entry("inlineBytes", "inline data"),
            Map.entry("retainedBytes", "retained files"),
            Map.entry("unreadBytesThen", "unread after reset"),
            Map.entry("waitingBytes", "backlog"),
            Map.entry("waitingSeconds", "backlog age (s)"),
            Map.entry("waitsFor", "pending reader"),
            Map.entry("writersWait", "writers blocked"));

    private final Console console;
    private final OutputFormat output;

    public OutputPrinter(Console console, OutputFormat output) {
        this.console = console;
        this.output = output;
    }

    public OutputFormat output() {
        return output;
    }

    /** Prints a listing of any length. For an empty table, prints {@code emptyMessage} to standard error. */
    public void list(Iterable<OutputRow> rows, String emptyMessage) {
        Iterator<OutputRow> remaining = rows.iterator();
        if (!remaining.hasNext() && output == OutputFormat.TABLE) {
            console.note(emptyMessage);
        }
        if (output == OutputFormat.JSON) {
            remaining.forEachRemaining(row -> print(row.toJson().encode()));
            return;
        }
        boolean first = true;
        while (remaining.hasNext()) {
            List<OutputRow> page = new ArrayList<>();
            while (page.size() < PAGE_SIZE && remaining.hasNext()) {
                page.add(remaining.next());
            }
            printTable(page, first, "");
            first = false;
        }
    }

    /** Prints all fields of a single record. */
    public void show(OutputRow row) {
        if (output == OutputFormat.JSON) {
            print(row.toJson().encode());
            return;
        }
        int width = row.cells().entrySet().stream()
                .filter(cell -> cell.getValue().text() != null)
                .mapToInt(cell -> toLabel(cell.getKey()).length())
                .max()
                .orElse(0);
        row.cells().forEach((name, cell) -> {
            List<OutputRow> rows = cell.rows();
            if (rows != null) {
                print("");
                print(rows.isEmpty() ? toLabel(name) + ": none" : toLabel(name) + ":");
                if (!rows.isEmpty()) {
                    printTable(rows, true, GAP);
                }
            } else if (cell.text() != null) {
                print(pad(toLabel(name), width, false) + GAP + cell.text());
            }
        });
    }

    /** Prints the result of an action: the message in table format, or the row in JSON format. */
    public void printResult(OutputRow result, String message) {
        print(output == OutputFormat.JSON ? result.toJson().encode() : message);
    }

    /** Prints a binary result: the raw bytes in table format, or the row in JSON format. */
    public void printResult(OutputRow result, byte[] value) {
        if (output == OutputFormat.JSON) {
            print(result.toJson().encode());
        } else {
            console.out().writeBytes(value);
            print("");
        }
    }

    private void printTable(List<OutputRow> rows, boolean header, String indent) {
        List<String> names = List.copyOf(rows.get(0).cells().keySet());
        int[] widths = new int[names.size()];
        boolean[] numbers = new boolean[names.size()];
        for (int i = 0; i < widths.length; i++) {
            String name = names.get(i);
            widths[i] = Math.max(
                    toLabel(name).length(),
                    rows.stream()
                            .mapToInt(row -> text(row, name).length())
                            .max()
                            .orElse(0));
            numbers[i] = rows.stream().map(row -> row.cells().get(name)).allMatch(OutputPrinter::isNumber);
        }
        if (header) {
            List<String> titles = names.stream()
                    .map(name -> toLabel(name).toUpperCase(Locale.ROOT))
                    .toList();
            print(indent + line(titles, widths, numbers));
        }
        for (OutputRow row : rows) {
            print(indent + line(names.stream().map(name -> text(row, name)).toList(), widths, numbers));
        }
    }

    private static boolean isNumber(OutputRow.@Nullable Cell cell) {
        return cell == null || cell.json() == null || cell.json() instanceof Number;
    }

    private static String text(OutputRow row, String name) {
        OutputRow.Cell cell = row.cells().get(name);
        return cell == null || cell.text() == null ? "" : cell.text();
    }

    private static String line(List<String> texts, int[] widths, boolean[] right) {
        StringBuilder line = new StringBuilder();
        for (int i = 0; i < widths.length; i++) {
            line.append(i == 0 ? "" : GAP).append(pad(texts.get(i), widths[i], right[i]));
        }
        return line.toString().stripTrailing();
    }

    private static String pad(String text, int width, boolean right) {
        String spaces = " ".repeat(Math.max(0, width - text.length()));
        return right ? spaces + text : text + spaces;
    }

    /** Converts a camel-case name such as {@code fromOffset} to lower-case words. */
    private static String toLabel(String name) {
        return LABELS.getOrDefault(name, name.replaceAll("([A-Z])", " $1").toLowerCase(Locale.ROOT));
    }

    private void print(String line) {
        console.out().println(line);
        console.checkOpen();
    }
}
