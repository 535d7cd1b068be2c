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
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Holds the events of one segment that have been read but are not done yet. Decides which of them may be delivered, and
 * how far the position may advance. Performs no I/O. Not thread-safe.
 *
 * <p>In an ordered window, an event waits for the previous event with the same key, which may be in the window of an
 * earlier segment. Events without a stored key may have been written with any routing key, so they wait for all previous
 * events and delay all later ones.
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

        /** Null unless the event is a replayed dead letter, which has no offset in this window's segment. */
        final @Nullable Replay replay;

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

        private @Nullable Entry previous;
        private @Nullable Entry next;
        private boolean hasUnprocessedPredecessor;
        private long bytes;

        private Entry(DeliveryWindow window, Event<ByteBuffer> event, @Nullable Replay replay) {
            this.replay = replay;
            this.window = window;
            this.event = event;
            this.sequence = window.ready.nextSequence();
            this.key =
                    window.isOrdered ? event.keyBytes().map(Object.class::cast).orElse(NO_KEY) : NO_KEY;
            this.bytes = event.hasValue() ? (replay == null ? event.pointer() : replay.letter()).length() : 0;
        }
    }

    final String segment;
    private final boolean isOrdered;

    /** Receives the entries that may be delivered. Shared by all of a member's windows. */
    private final DeliveryQueue ready;

    /** The progress that the segment's previous owners have stored. */
    final SegmentProgress inherited;

    /** Whether processed entries stay until their output has been committed. */
    private final boolean hasOutput;

    /** The ends of the list of entries, in offset order. */
    private @Nullable Entry first;

    private @Nullable Entry last;

    /** The last unprocessed entry with each key, excluding {@link #held}. */
    private final Map<Object, Entry> lastByKey = new HashMap<>();

    /** Entries that wait at a boundary between events with and without keys. */
    private final Deque<Entry> held = new ArrayDeque<>();

    /** The open windows of all earlier segments with the same keys. They have been read to their ends. */
    private final Set<DeliveryWindow> ancestors = new LinkedHashSet<>();

    private final List<DeliveryWindow> descendants = new ArrayList<>();

    /** The first entry of each key that waits for an ancestor. */
    private final Map<Object, Entry> blocked = new LinkedHashMap<>();

    /** All events before this offset have been added or were processed earlier. */
    private long endOffset;

    private long lastProcessedSequence = -1;
    private long bytes;
    private int size;
    private int unfinished;
    private boolean hasAbandonedEntries;

    DeliveryWindow(
            String segment, boolean isOrdered, boolean hasOutput, DeliveryQueue ready, SegmentProgress inherited) {
        this.inherited = inherited;
        this.segment = segment;
        this.isOrdered = isOrdered;
        this.hasOutput = hasOutput;
        this.ready = ready;
    }

    /** Makes this window's events wait for those of a predecessor that has been read to its end. */
    void follow(DeliveryWindow predecessor) {
        Stream.concat(predecessor.ancestors.stream(), Stream.of(predecessor))
                .filter(ancestors::add)
                .forEach(ancestor -> ancestor.descendants.add(this));
    }

    /** Abandons the waiting entries, and detaches the window from the others. */
    void close() {
        abandonWaiting();
        ancestors.forEach(ancestor -> ancestor.descendants.remove(this));
        if (!hasAbandonedEntries) {
            descendants.forEach(descendant -> descendant.ancestors.remove(this));
        }
    }

    /** Returns the offset up to which the segment has been read or skipped. */
    long endOffset() {
        return endOffset;
    }

    /** Passes over processed events without reading them. */
    void skipTo(long offset) {
        endOffset = offset;
    }

    /** Adds the segment's next event. */
    void add(Event<ByteBuffer> event) {
        long offset = event.pointer().offset();
        endOffset = offset + event.pointer().length();
        boolean isProcessed = !inherited.isEmpty() && inherited.isProcessed(offset);
        if (isProcessed && !hasOutput) {
            return;
        }
        Entry entry = new Entry(this, event, null);
        link(entry);
        if (isProcessed) {
            entry.state = State.PROCESSED;
            return;
        }
        if (!inherited.isEmpty()) {
            entry.failures = inherited.failures().getOrDefault(offset, 0);
        }
        enqueue(entry);
    }

    /** Adds a replayed event behind those that have been read. */
    Entry addReplay(Replay replay, Event<ByteBuffer> event) {
        Entry entry = new Entry(this, event, replay);
        link(entry);
        enqueue(entry);
        return entry;
    }

    private void enqueue(Entry entry) {
        unfinished++;
        if (!isOrdered) {
            ready.add(entry);
        } else if (held.isEmpty() && mayAdmit(entry)) {
            admit(entry);
        } else {
            held.add(entry);
        }
    }

    private void link(Entry entry) {
        entry.previous = last;
        if (last == null) {
            first = entry;
        } else {
            last.next = entry;
        }
        last = entry;
        size++;
        bytes += entry.bytes;
    }

    /** Forgets a processed entry. With output, it must be the first. */
    void remove(Entry entry) {
        if (entry.previous == null) {
            first = entry.next;
        } else {
            entry.previous.next = entry.next;
        }
        if (entry.next == null) {
            last = entry.previous;
        } else {
            entry.next.previous = entry.previous;
        }
        entry.previous = null;
        entry.next = null;
        size--;
        bytes -= entry.bytes;
    }

    private Stream<Entry> entries() {
        return Stream.iterate(first, Objects::nonNull, entry -> entry.next);
    }

    private boolean mayAdmit(Entry entry) {
        return lastByKey.isEmpty() || lastByKey.containsKey(NO_KEY) == (entry.key == NO_KEY);
    }

    private void admit(Entry entry) {
        Entry previous = lastByKey.put(entry.key, entry);
        if (previous != null) {
            previous.nextWithKey = entry;
            entry.hasUnprocessedPredecessor = true;
        } else if (isBlockedByAncestor(entry.key)) {
            blocked.put(entry.key, entry);
        } else {
            ready.add(entry);
        }
    }

    private boolean isBlockedByAncestor(Object key) {
        return !ancestors.isEmpty() && ancestors.stream().anyMatch(ancestor -> ancestor.blocks(key));
    }

    private boolean blocks(Object key) {
        return hasAbandonedEntries
                || !held.isEmpty()
                || (key == NO_KEY ? unfinished > 0 : lastByKey.containsKey(key) || lastByKey.containsKey(NO_KEY));
    }

    private void unblock(Object key) {
        if (blocked.containsKey(key) && !isBlockedByAncestor(key)) {
            ready.add(blocked.remove(key));
        }
    }

    /** Marks an entry as processed, and releases the entries that waited for it. */
    void onProcessed(Entry entry, List<StreamRecord<ByteBuffer>> output, long outputBytes) {
        finish(entry, State.PROCESSED);
        entry.output = output;
        entry.bytes += outputBytes;
        bytes += outputBytes;
        lastProcessedSequence = Math.max(lastProcessedSequence, entry.sequence);
        if (!hasOutput) {
            remove(entry);
        }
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
            onKeyFinished(entry.key);
        }
    }

    private void onKeyFinished(Object key) {
        lastByKey.remove(key);
        boolean isBoundary = lastByKey.isEmpty();
        while (!held.isEmpty() && mayAdmit(held.element())) {
            admit(held.remove());
        }
        for (int i = 0; i < descendants.size() && held.isEmpty(); i++) {
            DeliveryWindow descendant = descendants.get(i);
            (isBoundary ? List.copyOf(descendant.blocked.keySet()) : List.of(key)).forEach(descendant::unblock);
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
        for (Entry entry = last;
                entry != null && !entry.wasDelivered && entry.sequence > lastProcessedSequence;
                entry = entry.previous) {
            abandon(entry);
        }
        removeAbandonedFromQueues();
    }

    /** Abandons all entries that are not in progress. */
    void abandonWaiting() {
        entries().forEach(this::abandon);
        removeAbandonedFromQueues();
    }

    private void abandon(Entry entry) {
        if (entry.state == State.WAITING) {
            entry.retryTimer.cancel();
            finish(entry, State.ABANDONED);
            hasAbandonedEntries = true;
        }
    }

    private void removeAbandonedFromQueues() {
        held.removeIf(entry -> entry.state == State.ABANDONED);
        blocked.values().removeIf(entry -> entry.state == State.ABANDONED);
        ready.removeAbandoned();
    }

    /** Returns the processed entries before the first gap. */
    List<Entry> processedPrefix() {
        return entries().takeWhile(entry -> entry.state == State.PROCESSED).toList();
    }

    boolean hasProcessedPrefix() {
        return first != null && first.state == State.PROCESSED;
    }

    /** Returns the offset of the first entry, or empty if the position has reached the last event read. */
    OptionalLong firstOffset() {
        return entries()
                .filter(entry -> entry.replay == null)
                .mapToLong(entry -> entry.event.pointer().offset())
                .findFirst();
    }

    /** Returns whether every entry has been processed or abandoned. */
    boolean isFinished() {
        return unfinished == 0;
    }

    /**
     * Returns the progress to store.
     *
     * @param from the offset at which the next owner resumes
     */
    SegmentProgress progress(long from, int maxEntries, ToIntFunction<Entry> failures) {
        SegmentProgress.Builder progress = new SegmentProgress.Builder(maxEntries);
        long gapEnd = from;
        for (Entry entry = first; entry != null; entry = entry.next) {
            if (entry.replay != null) {
                continue;
            }
            EventPointer pointer = entry.event.pointer();
            if (!hasOutput) {
                progress.addProcessed(gapEnd, pointer.offset());
            }
            if (entry.state != State.PROCESSED) {
                progress.addFailures(pointer.offset(), failures.applyAsInt(entry));
            }
            gapEnd = pointer.offset() + pointer.length();
        }
        if (!hasOutput) {
            progress.addProcessed(gapEnd, endOffset);
        }
        progress.addTail(inherited, Math.max(from, endOffset));
        return progress.build(from);
    }

    int size() {
        return size;
    }

    /** Returns the size of all events and their output. */
    long bytes() {
        return bytes;
    }

    Optional<PendingDelivery<?>> deliveryOf(EventPointer event) {
        return entries()
                .filter(entry -> entry.event.pointer().equals(event))
                .findFirst()
                .map(entry -> entry.delivery);
    }

    /** Returns the unanswered deliveries. A batch occurs once for each of its events. */
    Stream<PendingDelivery<?>> deliveries() {
        return entries().<PendingDelivery<?>>map(entry -> entry.delivery).filter(Objects::nonNull);
    }
}
