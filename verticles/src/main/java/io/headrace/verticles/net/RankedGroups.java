/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.net;

import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;

/** Groups members by key and finds the largest group, in logarithmic time. Empty groups have no state. Not thread-safe. */
final class RankedGroups<K, M> {
    private final class Group {
        final K key;
        final Set<M> members = new LinkedHashSet<>(2);
        long lastAddition;

        Group(K key) {
            this.key = key;
        }
    }

    private final Map<K, Group> groups = new HashMap<>(2);
    private final NavigableSet<Group> ranking =
            new TreeSet<>(Comparator.<Group>comparingInt(group -> -group.members.size())
                    .thenComparingLong(group -> group.lastAddition));
    private long additions;
    private int size;

    /** Adds a member that is not in the group. */
    void add(K key, M member) {
        Group group = groups.computeIfAbsent(key, Group::new);
        ranking.remove(group);
        group.members.add(member);
        group.lastAddition = ++additions;
        ranking.add(group);
        size++;
    }

    /** Removes a member that is in the group. */
    void remove(K key, M member) {
        Group group = Objects.requireNonNull(groups.get(key));
        ranking.remove(group);
        group.members.remove(member);
        if (group.members.isEmpty()) {
            groups.remove(key);
        } else {
            ranking.add(group);
        }
        size--;
    }

    /** Returns the number of members in all groups. */
    int size() {
        return size;
    }

    int sizeOf(K key) {
        Group group = groups.get(key);
        return group == null ? 0 : group.members.size();
    }

    /** Returns the key of the largest group; among equals, of the one that grew least recently. A group must exist. */
    K largest() {
        return ranking.first().key;
    }

    /** Returns the oldest member of the {@link #largest} group. */
    M oldestOfLargest() {
        return ranking.first().members.iterator().next();
    }
}
