/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Loads the conformance cases and the list of pending cases. */
final class CaseCatalog {
    private CaseCatalog() {}

    /** Returns the case titles by ID, in file order. */
    static Map<String, String> titles() {
        return readTable("cases.tsv");
    }

    /** Returns the subject titles by case ID prefix, in file order. */
    static Map<String, String> subjects() {
        return readTable("subjects.tsv");
    }

    static String subjectOf(String id) {
        return id.substring(0, id.indexOf('-'));
    }

    private static Map<String, String> readTable(String resource) {
        Map<String, String> table = new LinkedHashMap<>();
        for (String line : readLines(resource)) {
            int tab = line.indexOf('\t');
            if (tab <= 0 || table.put(line.substring(0, tab), line.substring(tab + 1)) != null) {
                throw new IllegalStateException("malformed or duplicate line in " + resource + ": " + line);
            }
        }
        return table;
    }

    /** Returns the IDs of cases that are not yet expected to pass. Their tests run only with {@code -Dcompat.all}. */
    static Set<String> pending() {
        return new LinkedHashSet<>(readLines("not-yet-reached.txt"));
    }

    private static List<String> readLines(String resource) {
        try (InputStream in = CaseCatalog.class.getResourceAsStream("/" + resource)) {
            if (in == null) {
                throw new IllegalStateException("resource not found: " + resource);
            }
            List<String> lines = new ArrayList<>();
            new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .map(String::strip)
                    .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                    .forEach(lines::add);
            return lines;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
