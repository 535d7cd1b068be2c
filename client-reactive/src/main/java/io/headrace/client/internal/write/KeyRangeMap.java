/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.write;

import io.headrace.client.ProtocolException;
import io.headrace.client.StreamSegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Maps key ranges to their owners, such as segments. Upper bounds are inclusive: as in all clients, a position on a
 * boundary belongs to the lower range.
 */
public final class KeyRangeMap<V> {
    private final NavigableMap<Double, V> byHigh = new TreeMap<>();

    // Array-based copy of the map, because every event needs a lookup.
    private double[] highs = {};
    private List<V> inOrder = List.of();

    public static <V> KeyRangeMap<V> of(List<StreamSegment> segments, Function<StreamSegment, V> valueOf) {
        KeyRangeMap<V> map = new KeyRangeMap<>();
        segments.forEach(segment -> map.byHigh.put(segment.high(), valueOf.apply(segment)));
        map.rebuildIndex();
        return map;
    }

    public V ownerAt(double position) {
        int found = Arrays.binarySearch(highs, position);
        int index = found < 0 ? -found - 1 : found;
        if (index == highs.length) {
            throw new ProtocolException("no segment covers key space position " + position);
        }
        return inOrder.get(index);
    }

    /** Returns the distinct owners. */
    public Collection<V> values() {
        return new LinkedHashSet<>(byHigh.values());
    }

    /**
     * Reassigns the ranges of {@code old} to its successors, each of which receives the intersection with its own key
     * range.
     */
    void replace(V old, List<StreamSegment> successors, Function<StreamSegment, V> valueOf) {
        List<Double> ends = new ArrayList<>();
        byHigh.forEach((high, value) -> {
            if (value.equals(old)) {
                ends.add(high);
            }
        });
        for (double high : ends) {
            Double before = byHigh.lowerKey(high);
            double low = before == null ? 0 : before;
            byHigh.remove(high);
            for (StreamSegment successor : successors) {
                if (successor.low() < high && successor.high() > low) {
                    byHigh.put(Math.min(high, successor.high()), valueOf.apply(successor));
                }
            }
            if (!byHigh.containsKey(high)) {
                throw new ProtocolException("no successor covers the key range ending at " + high + ": " + successors);
            }
        }
        rebuildIndex();
    }

    private void rebuildIndex() {
        highs = byHigh.keySet().stream().mapToDouble(Double::doubleValue).toArray();
        inOrder = List.copyOf(byHigh.values());
    }
}
