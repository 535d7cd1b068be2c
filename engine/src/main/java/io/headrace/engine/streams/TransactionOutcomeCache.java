/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.streams.Row.CompletedRow;
import io.headrace.engine.streams.api.StreamName;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Retains transaction outcomes in completion order, for one day if heap allows. Outcomes outlive their stream. */
final class TransactionOutcomeCache {
    /** Estimated heap usage per outcome. */
    static final long BYTES_PER_OUTCOME = 128;

    /** Estimated heap overhead per stream that has outcomes. */
    private static final long BYTES_PER_STREAM = 256;

    /** Keyed by transaction ID, which is unique within the partition. */
    private final Map<UUID, CompletedRow> all = new LinkedHashMap<>();

    private final Map<StreamName, Deque<CompletedRow>> streams = new HashMap<>();

    void put(CompletedRow outcome) {
        Deque<CompletedRow> rows = streams.computeIfAbsent(outcome.name(), name -> new ArrayDeque<>(1));
        // Share one name instance per stream, because copies would dominate the heap usage.
        StreamName name = rows.isEmpty() ? outcome.name() : rows.getFirst().name();
        CompletedRow row = new CompletedRow(name, outcome.id(), outcome.committed(), outcome.atMillis());
        rows.add(row);
        all.put(row.id(), row);
    }

    void remove(CompletedRow row) {
        CompletedRow existing = all.remove(row.id());
        if (existing != null) {
            streams.computeIfPresent(existing.name(), (name, rows) -> {
                // Rows are removed oldest first, so the search ends at the first element.
                rows.removeFirstOccurrence(existing);
                return rows.isEmpty() ? null : rows;
            });
        }
    }

    @Nullable
    CompletedRow find(StreamName stream, UUID transaction) {
        CompletedRow row = all.get(transaction);
        return row != null && row.name().equals(stream) ? row : null;
    }

    /** Returns the most recent outcomes of a stream: true if committed, false if aborted. */
    Map<UUID, Boolean> latest(StreamName stream, int limit) {
        Map<UUID, Boolean> latest = new HashMap<>();
        Deque<CompletedRow> rows = streams.get(stream);
        if (rows != null) {
            Iterator<CompletedRow> newest = rows.descendingIterator();
            while (newest.hasNext() && latest.size() < limit) {
                CompletedRow row = newest.next();
                latest.put(row.id(), row.committed());
            }
        }
        return latest;
    }

    /** Returns the estimated heap usage of all outcomes. */
    long bytes() {
        return BYTES_PER_OUTCOME * all.size() + BYTES_PER_STREAM * streams.size();
    }

    /**
     * Returns the outcome to evict after adding one for {@code stream}, or null if the total is within
     * {@code maxBytes}. A stream that holds more than half of all outcomes evicts its own oldest, so that a busy stream
     * cannot displace other streams. Otherwise the globally oldest outcome is evicted.
     */
    @Nullable
    CompletedRow evictionCandidate(StreamName stream, long maxBytes) {
        if (bytes() <= maxBytes) {
            return null;
        }
        Deque<CompletedRow> rows = streams.get(stream);
        return rows != null && rows.size() > all.size() / 2
                ? rows.getFirst()
                : all.values().iterator().next();
    }

    /**
     * Returns up to {@code limit} rows, oldest first, that completed before {@code beforeMillis} or must be evicted to
     * stay within {@code maxBytes}.
     */
    List<CompletedRow> expired(long beforeMillis, long maxBytes, int limit) {
        List<CompletedRow> expired = new ArrayList<>();
        long excessBytes = bytes() - maxBytes;
        for (CompletedRow row : all.values()) {
            boolean isOld = row.atMillis() < beforeMillis || excessBytes > BYTES_PER_OUTCOME * expired.size();
            if (!isOld || expired.size() == limit) {
                break;
            }
            expired.add(row);
        }
        return expired;
    }

    /** Returns up to {@code limit} outcomes of the matching streams, oldest first within each stream. */
    List<CompletedRow> ofStreams(Predicate<StreamName> matches, int limit) {
        return streams.entrySet().stream()
                .filter(entry -> matches.test(entry.getKey()))
                .flatMap(entry -> entry.getValue().stream())
                .limit(limit)
                .toList();
    }

    void forEachRow(Consumer<Row> consumer) {
        all.values().forEach(consumer);
    }

    /** Returns the streams that have outcomes. */
    Set<StreamName> streams() {
        return streams.keySet();
    }
}
