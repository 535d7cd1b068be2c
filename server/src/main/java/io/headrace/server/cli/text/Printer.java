/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli.text;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Prints command results in the selected output format. */
public final class Printer {
    /**
     * Number of rows printed at a time. Column widths are computed per page, so output starts before a long listing is
     * complete.
     */
    private static final int PAGE = 500;

    private static final String GAP = "  ";

    private final Console console;
    private final Output output;

    public Printer(Console console, Output output) {
        this.console = console;
        this.output = output;
    }

    public Output output() {
        return output;
    }

    /** Prints a listing of any length. For an empty table, prints {@code nothing} to standard error. */
    public void list(Iterable<OutputRow> rows, String nothing) {
        Iterator<OutputRow> left = rows.iterator();
        if (!left.hasNext() && output == Output.TABLE) {
            console.note(nothing);
        }
        if (output == Output.JSON) {
            left.forEachRemaining(row -> print(row.toJson().encode()));
            return;
        }
        boolean first = true;
        while (left.hasNext()) {
            List<OutputRow> page = new ArrayList<>();
            while (page.size() < PAGE && left.hasNext()) {
                page.add(left.next());
            }
            table(page, first, "");
            first = false;
        }
    }

    /** Prints all fields of a single record. */
    public void show(OutputRow row) {
        if (output == Output.JSON) {
            print(row.toJson().encode());
            return;
        }
        int width = row.cells().entrySet().stream()
                .filter(cell -> cell.getValue().text() != null)
                .mapToInt(cell -> words(cell.getKey()).length())
                .max()
                .orElse(0);
        row.cells().forEach((name, cell) -> {
            List<OutputRow> rows = cell.rows();
            if (rows != null) {
                print("");
                print(rows.isEmpty() ? words(name) + ": none" : words(name) + ":");
                if (!rows.isEmpty()) {
                    table(rows, true, GAP);
                }
            } else if (cell.text() != null) {
                print(pad(words(name), width, false) + GAP + cell.text());
            }
        });
    }

    /** Prints the result of an action: the message in table format, or the row in JSON format. */
    public void done(OutputRow facts, String sentence) {
        print(output == Output.JSON ? facts.toJson().encode() : sentence);
    }

    /** Prints a binary result: the raw bytes in table format, or the row in JSON format. */
    public void done(OutputRow facts, byte[] answer) {
        if (output == Output.JSON) {
            print(facts.toJson().encode());
        } else {
            console.out().writeBytes(answer);
            print("");
        }
    }

    private void table(List<OutputRow> rows, boolean header, String indent) {
        List<String> names = List.copyOf(rows.get(0).cells().keySet());
        int[] widths = new int[names.size()];
        boolean[] numbers = new boolean[names.size()];
        for (int i = 0; i < widths.length; i++) {
            String name = names.get(i);
            widths[i] = Math.max(
                    words(name).length(),
                    rows.stream()
                            .mapToInt(row -> text(row, name).length())
                            .max()
                            .orElse(0));
            numbers[i] = rows.stream().map(row -> row.cells().get(name)).allMatch(Printer::isNumber);
        }
        if (header) {
            List<String> titles = names.stream()
                    .map(name -> words(name).toUpperCase(Locale.ROOT))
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
    private static String words(String name) {
        return name.replaceAll("([A-Z])", " $1").toLowerCase(Locale.ROOT);
    }

    private void print(String line) {
        console.out().println(line);
        console.checkOpen();
    }
}
