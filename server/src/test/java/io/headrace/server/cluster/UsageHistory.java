/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Finds resources whose usage keeps growing. Growth is the amount by which the lowest sample in the last quarter exceeds the
 * highest in the first half, so warm-up, spikes and periodic cleanup do not count.
 */
final class UsageHistory {
    private record Series(String name, long tolerance, List<Long> samples) {
        long growth() {
            int count = samples.size();
            return Collections.min(samples.subList(count * 3 / 4, count))
                    - Collections.max(samples.subList(0, (count + 1) / 2));
        }

        String toRow() {
            return "| " + name + " | " + growth() + " | " + tolerance + " | "
                    + samples.stream().map(Object::toString).collect(Collectors.joining(" ")) + " |\n";
        }
    }

    private final Map<String, Series> byName = new LinkedHashMap<>();

    /** Adds a sample of a resource that may grow by at most {@code tolerance}. */
    void add(String name, long value, long tolerance) {
        byName.computeIfAbsent(name, key -> new Series(name, tolerance, new ArrayList<>()))
                .samples()
                .add(value);
    }

    /** Returns the names of the resources that have grown by more than their tolerance. */
    List<String> growing() {
        return byName.values().stream()
                .filter(series -> series.growth() > series.tolerance())
                .map(Series::name)
                .toList();
    }

    String toMarkdown() {
        return "| Resource | Growth | Tolerance | Samples |\n|---|---:|---:|---|\n"
                + byName.values().stream().map(Series::toRow).collect(Collectors.joining());
    }
}
