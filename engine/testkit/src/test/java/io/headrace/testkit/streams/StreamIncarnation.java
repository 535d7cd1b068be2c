/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.streams;

import io.headrace.engine.streams.api.StreamName;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** One incarnation of a stream, from creation to deletion, and the operations that clients performed on it. */
final class StreamIncarnation {

    /** The client's view of a transaction. */
    static final class Transaction {
        final UUID id;
        final int writer;
        final List<Integer> keys = new ArrayList<>();
        long commitSent = Long.MAX_VALUE;
        long commitAcked = Long.MAX_VALUE;

        /** True if committed, false if it can never commit, or null if the outcome is unknown. */
        @Nullable
        Boolean committed;

        Transaction(UUID id, int writer) {
            this.id = id;
            this.writer = writer;
        }
    }

    /** Number of routing keys, evenly spaced in the key space. */
    static final int KEYS = 8;

    final StreamName name;

    /** Whether the stream may be truncated. */
    final boolean truncates;

    /** Whether writers and transactions may use the stream. */
    boolean open;

    boolean sealRequested;
    boolean deleted;

    /** The last event number sent per writer and key. */
    private final Map<String, Long> sent = new HashMap<>();

    private final Set<String> acknowledged = new HashSet<>();
    private final Set<String> indeterminate = new HashSet<>();
    final Map<Integer, Transaction> transactions = new HashMap<>();

    StreamIncarnation(StreamName name, boolean truncates) {
        this.name = name;
        this.truncates = truncates;
    }

    /** Returns a key's position in the key space. */
    static double position(int key) {
        return (key + 0.5) / KEYS;
    }

    /** Returns the next event number for a writer and key. */
    long next(int writer, int key) {
        return sent.merge(writer + ":" + key, 1L, Long::sum);
    }

    void acknowledge(int writer, int key, long number) {
        acknowledged.add(event(writer, key, number));
    }

    /** Marks an event whose write outcome will never be known. */
    void markIndeterminate(int writer, int key, long number) {
        indeterminate.add(event(writer, key, number));
    }

    boolean isIndeterminate(int writer, int key, long number) {
        return indeterminate.contains(event(writer, key, number));
    }

    Set<String> acknowledged() {
        return acknowledged;
    }

    static String event(int writer, int key, long number) {
        return writer + ":" + key + ":" + number;
    }
}
