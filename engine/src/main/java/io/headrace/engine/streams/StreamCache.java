/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.partition.NodeBudget;
import io.headrace.engine.streams.api.StreamName;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Holds the streams that are in memory. Resident entries are part of the snapshot and count towards the {@link HeapQuota}.
 * Idle entries are written to {@link StreamRows} before each checkpoint and before eviction.
 */
final class StreamCache {

    /** Exceeds the time until a segment is reported as idle, so that a stream keeps its latest scaling verdicts until then. */
    static final long MAX_IDLE_MILLIS = 1_500_000;

    /** Limits the duration of a turn that writes entries. */
    private static final int WRITE_BYTES_PER_TURN = 256 << 10;

    private final StreamRows rows;
    private final ResidentUsage usage;
    private final Map<StreamName, StreamEntry> entries = new HashMap<>();
    private final SortedMap<StreamName, StreamEntry> resident = new TreeMap<>();

    /** Least recently used first. */
    private final Set<StreamEntry> idle = new LinkedHashSet<>();

    private final Set<StreamEntry> dirty = new LinkedHashSet<>();

    private long idleBytes;
    private boolean isRestoring = true;

    /** Remains 0 during replay, so that the streams loaded by it are evicted soon afterwards. */
    private long nowMillis;

    /** The entries to write before the current checkpoint. Excludes later changes, which could delay it indefinitely. */
    private int pendingWrites;

    StreamCache(StreamRows rows, ResidentUsage usage) {
        this.usage = usage;
        this.rows = rows;
    }

    /**
     * Returns whether {@link Row.PagingRow} is yet to be applied, which is only the case before recovery completes. All streams
     * are then resident, and no keyed row is read.
     */
    boolean isRestoring() {
        return isRestoring;
    }

    void enablePaging() {
        isRestoring = false;
        List.copyOf(resident.values()).forEach(this::onChanged);
    }

    /** Returns the entry of a stream or mark stream, or null if it is not in memory. */
    @Nullable
    StreamEntry find(StreamName name) {
        return entries.get(name.withoutMark());
    }

    /**
     * Returns the entry of a stream or mark stream, which stays in memory until the next {@link #trim}.
     *
     * @throws NotInMemory if its row must be loaded first
     */
    StreamEntry load(StreamName name) {
        StreamEntry entry = find(name);
        if (entry == null) {
            entry = isRestoring ? new StreamEntry(name.withoutMark()) : rows.read(name.withoutMark());
            entries.put(entry.name, entry);
            link(entry);
        } else if (!entry.isResident) {
            touch(entry);
        }
        return entry;
    }

    /** Checks that {@link #load} succeeds for all names. */
    void requireLoaded(List<StreamName> names) {
        if (!isRestoring) {
            rows.requireLoaded(names.stream()
                    .filter(name -> find(name) == null)
                    .map(StreamName::withoutMark)
                    .toList());
        }
    }

    void onChanged(StreamEntry entry) {
        unlink(entry);
        link(entry);
        if (!isRestoring) {
            dirty.add(entry);
        }
    }

    private void link(StreamEntry entry) {
        entry.chargedBytes = entry.heapBytes();
        entry.isResident = isRestoring ? !entry.streams().isEmpty() : entry.mustBeResident();
        if (entry.isResident) {
            resident.put(entry.name, entry);
            usage.add(entry.name.scope(), entry.chargedBytes);
        } else {
            touch(entry);
            idleBytes += entry.chargedBytes;
        }
    }

    private void unlink(StreamEntry entry) {
        if (entry.isResident) {
            resident.remove(entry.name);
            usage.add(entry.name.scope(), -entry.chargedBytes);
        } else {
            idle.remove(entry);
            idleBytes -= entry.chargedBytes;
        }
    }

    private void touch(StreamEntry entry) {
        entry.lastUsedMillis = nowMillis;
        idle.remove(entry);
        idle.add(entry);
    }

    void setTime(long millis) {
        nowMillis = millis;
    }

    /**
     * Evicts the idle entries that exceed the share's limit or the maximum age. Must not be called within a command.
     *
     * @param maxEntries the maximum number of entries to examine
     * @param isInUse tests whether the entry with a name must stay
     * @param onEvicted receives the name of each evicted entry
     */
    void trim(NodeBudget.Share share, int maxEntries, Predicate<StreamName> isInUse, Consumer<StreamName> onEvicted) {
        share.setUsed(idleBytes);
        long limit = share.limit();
        for (int left = Math.min(maxEntries, idle.size()); left > 0; left--) {
            StreamEntry oldest = idle.iterator().next();
            if (idleBytes <= limit && nowMillis - oldest.lastUsedMillis < MAX_IDLE_MILLIS) {
                return;
            } else if (isInUse.test(oldest.name)) {
                touch(oldest);
            } else {
                write(oldest);
                unlink(oldest);
                entries.remove(oldest.name);
                onEvicted.accept(oldest.name);
            }
        }
    }

    /** Writes some of the changed entries. Returns true once those that had changed before the first call are written. */
    boolean prepareCheckpoint() {
        pendingWrites = pendingWrites == 0 ? dirty.size() : Math.min(pendingWrites, dirty.size());
        for (int bytes = 0; pendingWrites > 0 && bytes < WRITE_BYTES_PER_TURN; pendingWrites--) {
            bytes += write(dirty.iterator().next());
        }
        return pendingWrites == 0;
    }

    void writeAll() {
        List.copyOf(dirty).forEach(this::write);
    }

    private int write(StreamEntry entry) {
        return dirty.remove(entry) ? rows.write(entry) : 0;
    }

    /** Returns the streams of all resident entries, ordered by the name of the entry. */
    List<StreamData> residentStreams() {
        return resident.values().stream()
                .flatMap(entry -> entry.streams().stream())
                .toList();
    }

    int size() {
        return entries.size();
    }
}
