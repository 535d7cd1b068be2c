/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.StreamRecord;
import io.headrace.client.internal.loop.ClientLoop.Cancellable;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Holds the events of one segment from the first unprocessed event to the last event read. Decides which of them may be
 * delivered, and how far the position may advance. Performs no I/O. Not thread-safe.
 *
 * <p>In an ordered window, an event waits for the previous event with the same key. Events without a stored key may
 * have been written with any routing key, so they wait for all previous events and delay all later ones.
 */
final class DeliveryWindow {

    /** The key shared by all events without a stored key. */
    private static final Object NO_KEY = new Object();

    enum State {
        /** Waiting for an earlier event, for demand or for a retry. */
        WAITING,
        /** Delivered to the subscriber, or being written to the dead-letter stream. */
        IN_PROGRESS,
        PROCESSED,
        /** Left to the segment's next owner. */
        ABANDONED
    }

    /** An event and its delivery state. */
    static final class Entry {
        final DeliveryWindow window;
        final Event<ByteBuffer> event;
        final long sequence;
        private final Object key;

        State state = State.WAITING;
        int failures;
        boolean wasDelivered;

        /** Retains the whole dispatcher for up to a day, unless it is cancelled. */
        Cancellable retryTimer = () -> {};

        /** The current attempt, or null unless the subscriber holds one. */
        @Nullable
        PendingDelivery<?> delivery;

        /** The records to commit together with this event. */
        List<StreamRecord<ByteBuffer>> output = List.of();

        @Nullable
        Entry nextWithKey;

        private boolean hasUnprocessedPredecessor;
        private long bytes;

        private Entry(DeliveryWindow window, Event<ByteBuffer> event, Object key) {
            this.window = window;
            this.event = event;
            this.sequence = window.ready.nextSequence();
            this.key = key;
            this.bytes = event.hasValue() ? event.pointer().length() : 0;
        }
    }

    final String segment;
    private final boolean isOrdered;

    /** Receives the entries that may be delivered. Shared by all of a member's windows. */
    private final DeliveryQueue ready;

    /** The progress that the segment's previous owners have stored. */
    private final SegmentProgress inherited;

    /** All entries, in offset order. */
    private final Deque<Entry> entries = new ArrayDeque<>();

    /** The last unprocessed entry with each key, excluding {@link #held}. */
    private final Map<Object, Entry> lastByKey = new HashMap<>();

    /** Entries that wait at a boundary between events with and without keys. */
    private final Deque<Entry> held = new ArrayDeque<>();

    private long bytes;
    private int unfinished;

    DeliveryWindow(String segment, boolean isOrdered, DeliveryQueue ready, SegmentProgress inherited) {
        this.inherited = inherited;
        this.segment = segment;
        this.isOrdered = isOrdered;
        this.ready = ready;
    }

    /** Adds the segment's next event. */
    void add(Event<ByteBuffer> event) {
        Object key = isOrdered ? event.keyBytes().map(Object.class::cast).orElse(NO_KEY) : NO_KEY;
        Entry entry = new Entry(this, event, key);
        entries.add(entry);
        bytes += entry.bytes;
        if (!inherited.isEmpty()) {
            long offset = event.pointer().offset();
            if (inherited.isProcessed(offset)) {
                entry.state = State.PROCESSED;
                return;
            }
            entry.failures = inherited.failures().getOrDefault(offset, 0);
        }
        unfinished++;
        if (!isOrdered) {
            ready.add(entry);
        } else if (held.isEmpty() && mayAdmit(entry)) {
            admit(entry);
        } else {
            held.add(entry);
        }
    }

    private boolean mayAdmit(Entry entry) {
        return lastByKey.isEmpty() || lastByKey.containsKey(NO_KEY) == (entry.key == NO_KEY);
    }

    private void admit(Entry entry) {
        Entry previous = lastByKey.put(entry.key, entry);
        if (previous == null) {
            ready.add(entry);
        } else {
            previous.nextWithKey = entry;
            entry.hasUnprocessedPredecessor = true;
        }
    }

    /** Marks an entry as processed, and releases the entries that waited for it. */
    void onProcessed(Entry entry, List<StreamRecord<ByteBuffer>> output, long outputBytes) {
        finish(entry, State.PROCESSED);
        entry.output = output;
        entry.bytes += outputBytes;
        bytes += outputBytes;
        if (!isOrdered) {
            return;
        }
        Entry next = entry.nextWithKey;
        entry.nextWithKey = null;
        if (next != null && next.state != State.ABANDONED) {
            next.hasUnprocessedPredecessor = false;
            // Otherwise, it belongs to the same batch.
            if (next.state == State.WAITING) {
                ready.add(next);
            }
        } else {
            // If the next entry has been abandoned, so have all later ones with this key.
            lastByKey.remove(entry.key);
        }
        while (!held.isEmpty() && mayAdmit(held.element())) {
            admit(held.remove());
        }
    }

    private void finish(Entry entry, State state) {
        entry.state = state;
        unfinished--;
    }

    /** Makes an entry deliverable again as soon as its key allows. */
    void requeue(Entry entry) {
        entry.state = State.WAITING;
        if (!entry.hasUnprocessedPredecessor) {
            ready.add(entry);
        }
    }

    /** Abandons the entries after the last one that has been attempted, so that no event is processed twice. */
    void abandonUnstarted() {
        for (var newest = entries.descendingIterator(); newest.hasNext(); ) {
            Entry entry = newest.next();
            if (entry.wasDelivered) {
                break;
            }
            abandon(entry);
        }
        removeAbandonedFromQueues();
    }

    /** Abandons all entries that are not in progress. */
    void abandonWaiting() {
        entries.forEach(this::abandon);
        removeAbandonedFromQueues();
    }

    private void abandon(Entry entry) {
        if (entry.state == State.WAITING) {
            entry.retryTimer.cancel();
            finish(entry, State.ABANDONED);
        }
    }

    private void removeAbandonedFromQueues() {
        held.removeIf(entry -> entry.state == State.ABANDONED);
        ready.removeAbandoned();
    }

    /** Returns the processed entries before the first gap. */
    List<Entry> processedPrefix() {
        List<Entry> prefix = new ArrayList<>();
        for (Entry entry : entries) {
            if (entry.state != State.PROCESSED) {
                break;
            }
            prefix.add(entry);
        }
        return prefix;
    }

    boolean hasProcessedPrefix() {
        Entry first = entries.peek();
        return first != null && first.state == State.PROCESSED;
    }

    /** Advances the position past the first entry, which must have been processed. */
    void removeFirst() {
        bytes -= entries.remove().bytes;
    }

    /** Returns the offset of the first entry, or empty if the position has reached the last event read. */
    OptionalLong firstOffset() {
        Entry first = entries.peek();
        return first == null
                ? OptionalLong.empty()
                : OptionalLong.of(first.event.pointer().offset());
    }

    /** Returns whether every entry has been processed or abandoned. */
    boolean isFinished() {
        return unfinished == 0;
    }

    /**
     * Returns the progress to store.
     *
     * @param readOffset the offset of the next event to read, or a negative number at the end of the segment
     * @param hasOutput whether processed events count only once their output has been committed
     */
    SegmentProgress progress(long readOffset, boolean hasOutput, int maxEntries, ToIntFunction<Entry> failures) {
        SegmentProgress.Builder progress = new SegmentProgress.Builder(maxEntries);
        for (Entry entry : entries) {
            EventPointer pointer = entry.event.pointer();
            if (entry.state != State.PROCESSED) {
                progress.addFailures(pointer.offset(), failures.applyAsInt(entry));
            } else if (!hasOutput) {
                progress.addProcessed(pointer.offset(), pointer.offset() + pointer.length());
            }
        }
        if (readOffset >= 0) {
            progress.addTail(inherited, readOffset);
        }
        return progress.build(firstOffset().orElse(readOffset));
    }

    int size() {
        return entries.size();
    }

    /** Returns the size of all events and their output. */
    long bytes() {
        return bytes;
    }

    Optional<PendingDelivery<?>> deliveryOf(EventPointer event) {
        return entries.stream()
                .filter(entry -> entry.event.pointer().equals(event))
                .findFirst()
                .map(entry -> entry.delivery);
    }

    /** Returns the unanswered deliveries. A batch occurs once for each of its events. */
    Stream<PendingDelivery<?>> deliveries() {
        return entries.stream().<PendingDelivery<?>>map(entry -> entry.delivery).filter(Objects::nonNull);
    }
}
