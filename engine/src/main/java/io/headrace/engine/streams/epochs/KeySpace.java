/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams.epochs;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiFunction;

/**
 * Maps each point in the key space [0, 1) to the value last assigned to it.
 *
 * @param <V> the value type, compared with {@code equals}
 */
public final class KeySpace<V> {
    /** Values by range start. Each range extends to the next start, or to 1. */
    private final NavigableMap<Double, V> starts = new TreeMap<>();

    private final V defaultValue;

    /** Creates a key space that maps all points to {@code defaultValue}. */
    public KeySpace(V defaultValue) {
        this.defaultValue = defaultValue;
    }

    /** Assigns a value to the non-empty range [low, high). */
    void assign(double low, double high, V value) {
        V following = at(high);
        starts.subMap(low, true, high, false).clear();
        starts.put(low, value);
        if (high < 1) {
            starts.putIfAbsent(high, following);
        }
    }

    private V at(double point) {
        Map.Entry<Double, V> entry = starts.floorEntry(point);
        return entry == null ? defaultValue : entry.getValue();
    }

    /** Returns the values in [low, high) in key order, possibly with duplicates. */
    public List<V> values(double low, double high) {
        List<V> values = new ArrayList<>();
        values.add(at(low));
        Collection<V> rest = starts.subMap(low, false, high, false).values();
        values.addAll(rest);
        return values;
    }

    /** Combines two key spaces by applying the function to their values at each point. */
    public <W, R> KeySpace<R> combine(KeySpace<W> other, BiFunction<V, W, R> function) {
        KeySpace<R> result = new KeySpace<>(function.apply(defaultValue, other.defaultValue));
        NavigableSet<Double> all = new TreeSet<>(starts.keySet());
        all.addAll(other.starts.keySet());
        R last = result.defaultValue;
        for (double start : all) {
            R value = function.apply(at(start), other.at(start));
            if (!value.equals(last)) {
                result.starts.put(start, value);
                last = value;
            }
        }
        return result;
    }
}
