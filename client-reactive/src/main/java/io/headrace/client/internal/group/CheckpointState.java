/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The immutable checkpoint state of a reader group. A checkpoint is complete when no readers are pending. A cleared
 * checkpoint is also considered complete, but has no offsets. Silent checkpoints only collect reader positions and are
 * not emitted to subscribers.
 *
 * @param names the checkpoint names in creation order
 * @param waiting the pending readers by checkpoint; the sets are never empty
 * @param offsets the reader offsets by checkpoint and segment
 * @param last the offsets of the last completed non-silent checkpoint, or an empty map
 * @param lastPublished whether {@code last} has been published to the controller
 */
public record CheckpointState(
        List<String> names,
        SortedMap<String, SortedSet<String>> waiting,
        SortedMap<String, SortedMap<String, Long>> offsets,
        SortedMap<String, Long> last,
        boolean lastPublished) {
    /**
     * The checkpoint count at which older checkpoints are cleared. By then, their initiators have had time to read the
     * results.
     */
    private static final int MAX_RETAINED = 10;

    private static final String SILENT = "_SILENT_";
    private static final int BUCKETS = 16;

    /** The initial, empty state. */
    public static final CheckpointState NONE =
            new CheckpointState(List.of(), new TreeMap<>(), new TreeMap<>(), new TreeMap<>(), true);

    public CheckpointState {
        names = List.copyOf(names);
        waiting = Collections.unmodifiableSortedMap(waiting);
        offsets = Collections.unmodifiableSortedMap(offsets);
        last = Collections.unmodifiableSortedMap(last);
    }

    /** Returns a silent checkpoint name with the given prefix. */
    public static String silentName(String prefix) {
        return prefix + SILENT;
    }

    public static boolean isSilent(String name) {
        return name.contains(SILENT);
    }

    /** Returns the next checkpoint that the reader must pass. */
    public Optional<String> nextFor(String reader) {
        return names.stream()
                .filter(name -> {
                    SortedSet<String> readers = waiting.get(name);
                    return readers != null && readers.contains(reader);
                })
                .findFirst();
    }

    public boolean isComplete(String name) {
        return !waiting.containsKey(name);
    }

    /** Returns whether older checkpoints should be cleared. */
    boolean needsPruning() {
        return names.size() >= MAX_RETAINED;
    }

    /** Returns the number of non-silent checkpoints in progress. */
    public long outstanding() {
        return waiting.keySet().stream().filter(name -> !isSilent(name)).count();
    }

    /** Starts a checkpoint, unless one with the same name is still retained. */
    CheckpointState create(String name, SortedSet<String> readers, SortedMap<String, Long> unassigned) {
        if (offsets.containsKey(name)) {
            return this;
        }
        List<String> allNames = new ArrayList<>(names);
        allNames.add(name);
        SortedMap<String, SortedSet<String>> allWaiting = new TreeMap<>(waiting);
        if (!readers.isEmpty()) {
            allWaiting.put(name, new TreeSet<>(readers));
        }
        SortedMap<String, SortedMap<String, Long>> allOffsets = new TreeMap<>(offsets);
        allOffsets.put(name, new TreeMap<>(unassigned));
        return new CheckpointState(allNames, allWaiting, allOffsets, last, lastPublished);
    }

    /** Records that a reader passed a checkpoint. Has no effect if the reader is not pending. */
    CheckpointState pass(String name, String reader, Map<String, Long> positions) {
        SortedSet<String> before = waiting.get(name);
        if (before == null || !before.contains(reader)) {
            return this;
        }
        SortedMap<String, Long> merged = new TreeMap<>(offsets.getOrDefault(name, Collections.emptySortedMap()));
        merged.putAll(positions);
        SortedMap<String, SortedMap<String, Long>> allOffsets = new TreeMap<>(offsets);
        allOffsets.put(name, merged);
        SortedMap<String, SortedSet<String>> allWaiting = new TreeMap<>(waiting);
        SortedSet<String> remaining = new TreeSet<>(before);
        remaining.remove(reader);
        if (!remaining.isEmpty()) {
            allWaiting.put(name, remaining);
            return new CheckpointState(names, allWaiting, allOffsets, last, lastPublished);
        }
        allWaiting.remove(name);
        return isSilent(name)
                ? new CheckpointState(names, allWaiting, allOffsets, last, lastPublished)
                : new CheckpointState(names, allWaiting, allOffsets, merged, false);
    }

    /**
     * Passes all pending checkpoints on behalf of a removed reader. Order matters, because the checkpoint that
     * completes last becomes the group's last checkpoint. This method therefore reproduces the iteration order of the
     * small hash table used by the Pravega client.
     */
    CheckpointState removeReader(String reader, Map<String, Long> positions) {
        CheckpointState next = this;
        for (String name : names.stream()
                .sorted(Comparator.comparingInt(CheckpointState::bucket))
                .toList()) {
            next = next.pass(name, reader, positions);
        }
        return next;
    }

    private static int bucket(String name) {
        int hash = name.hashCode();
        return (hash ^ hash >>> 16) & (BUCKETS - 1);
    }

    /** Clears all checkpoints older than the named one. Has no effect if the name is unknown. */
    CheckpointState clearBefore(String name) {
        if (!offsets.containsKey(name)) {
            return this;
        }
        int position = names.indexOf(name);
        List<String> older = names.subList(0, position);
        return retain(names.subList(position, names.size()), other -> !older.contains(other));
    }

    CheckpointState removeOutstanding() {
        return retain(names, name -> isSilent(name) || isComplete(name));
    }

    private CheckpointState retain(List<String> allNames, Predicate<String> kept) {
        SortedMap<String, SortedSet<String>> allWaiting = new TreeMap<>(waiting);
        allWaiting.keySet().removeIf(kept.negate());
        SortedMap<String, SortedMap<String, Long>> allOffsets = new TreeMap<>(offsets);
        allOffsets.keySet().removeIf(kept.negate());
        return new CheckpointState(allNames, allWaiting, allOffsets, last, lastPublished);
    }

    /** Returns a copy with the given offsets as its last checkpoint, marked as unpublished. */
    CheckpointState withLast(SortedMap<String, Long> positions) {
        return new CheckpointState(names, waiting, offsets, positions, false);
    }

    CheckpointState withPublished(boolean published) {
        return new CheckpointState(names, waiting, offsets, last, published);
    }
}
