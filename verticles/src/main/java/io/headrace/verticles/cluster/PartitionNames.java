/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Formats sets of partition names, such as {@code segments-12}, for operators. */
public final class PartitionNames {
    private static final int MAX_LISTED = 4;

    private static final Comparator<String> NUMERIC_ORDER = Comparator.comparing(PartitionNames::kindOf)
            .thenComparingInt(String::length)
            .thenComparing(Comparator.naturalOrder());

    private PartitionNames() {}

    /** Lists all names in numeric order, separated by spaces. */
    public static String list(Collection<String> partitions) {
        return partitions.stream().sorted(NUMERIC_ORDER).collect(Collectors.joining(" "));
    }

    /** Lists a few names, or counts them by kind, as in {@code 85 segments and 5 streams partitions}. */
    public static String summarize(Collection<String> partitions) {
        if (partitions.size() <= MAX_LISTED) {
            return list(partitions);
        }
        List<String> counts = partitions.stream()
                .collect(Collectors.groupingBy(PartitionNames::kindOf, TreeMap::new, Collectors.counting()))
                .entrySet()
                .stream()
                .map(kind -> kind.getValue() + " " + kind.getKey())
                .toList();
        return String.join(" and ", counts) + " partitions";
    }

    private static String kindOf(String partition) {
        return partition.substring(0, Math.max(0, partition.lastIndexOf('-')));
    }
}
