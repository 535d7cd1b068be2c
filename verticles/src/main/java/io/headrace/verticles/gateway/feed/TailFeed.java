/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.feed;

import io.headrace.bridge.flow.KeyIndex;
import io.headrace.client.ReadFrom;
import io.headrace.client.StreamName;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.codecs.record.KeySelection;
import io.headrace.formats.EventFilter;
import io.headrace.formats.StreamCursor;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the tail of one stream into a buffer, and offers new events to the attached subscriptions in rounds. Events that
 * arrive during a round, or in the pause after it, form the next batch. The pause is as long as the round, so batches grow
 * with the number of subscribers, and a few subscribers see no delay.
 *
 * <p>An attachment either scans the buffer in every round, or is indexed by its keys. An indexed one takes part in a round
 * only if an event may match, or if its position is due to be refreshed.
 */
final class TailFeed {
    static final long BUFFER_BYTES = 4 << 20;
    static final long ROUND_BYTES = 256 << 10;
    private static final long MIN_ROUND_BYTES = 32 << 10;

    /** Long enough for a subscriber to reconnect without needing its own reader. */
    static final long RETENTION_MILLIS = 10_000;

    private static final long MAX_PAUSE_MILLIS = 50;

    /** A round yields to other connections after this time. */
    private static final long SLICE_MILLIS = 2;

    /** An indexed attachment with more unconsumed matches scans instead, which needs no memory. */
    static final int MAX_MATCHES = 32;

    private final FeedEnvironment environment;
    private final StreamName stream;
    private final ByteBudget budget;
    private final LongSupplier fairShare;
    private final int roundBytes;
    private final FeedReader reader;
    private final List<FeedEvent> events = new ArrayList<>();
    private final Set<Attachment> scanning = new LinkedHashSet<>();
    private final KeyIndex<Attachment> keyIndex = new KeyIndex<>();

    /** The attachments that have selected keys, even if they are scanning. The least recently refreshed is first. */
    private final Set<Attachment> keyed = new LinkedHashSet<>();

    /** The attachments that take part in the next round, in addition to the scanning ones. */
    private Set<Attachment> woken = new LinkedHashSet<>();

    /** The reader's position after the latest event. Valid only while the buffer is empty. */
    private StreamCursor end;

    /** The position before the first buffered event. */
    private StreamCursor start;

    /** The number of events before the first buffered one. */
    private long discarded;

    private long bytes;
    private long usedMillis;
    private boolean isInRound;

    /**
     * @param budget shared by the buffers of all feeds
     * @param fairShare the bytes that this feed may keep while the budget is exhausted
     */
    TailFeed(
            FeedEnvironment environment,
            StreamName stream,
            StreamCursor tail,
            ByteBudget budget,
            LongSupplier fairShare) {
        this.fairShare = fairShare;
        this.environment = environment;
        this.stream = stream;
        this.budget = budget;
        this.start = tail.copy();
        this.end = tail.copy();
        this.usedMillis = environment.nowMillis();
        // The read-ahead and the queue each hold another round, outside the budget.
        this.roundBytes = (int) Math.max(MIN_ROUND_BYTES, Math.min(ROUND_BYTES, fairShare.getAsLong() / 4));
        this.reader = new FeedReader(environment, roundBytes, this::startRound);
        environment
                .read(stream, ReadFrom.cut(tail.toCut()), null, EventFilter.NONE, roundBytes / 2)
                .subscribe(reader);
    }

    StreamName stream() {
        return stream;
    }

    boolean isTerminated() {
        return reader.status() == FeedSource.Status.TERMINATED;
    }

    /** Returns whether this feed provides all events after a position, which must have the segments of a tail cut. */
    boolean covers(StreamCursor position) {
        return position.hasReached(start);
    }

    /** Returns a source that starts at the oldest buffered event. The listener is called in its rounds. */
    FeedSource attach(Runnable listener) {
        Attachment attachment = new Attachment(listener);
        scanning.add(attachment);
        return attachment;
    }

    private void startRound() {
        if (isInRound || reader.isDisposed()) {
            return;
        }
        discard();
        long added = 0;
        for (FeedEvent event = reader.peek(); event != null && added < roundBytes; event = reader.peek()) {
            route(event);
            events.add(event);
            added += event.memoryBytes();
            reader.advance();
        }
        bytes += added;
        budget.reserve(added);
        isInRound = true;
        boolean isLast = isTerminated();
        if (isLast) {
            keyed.forEach(Attachment::requestRefresh);
        }
        List<Attachment> round = new ArrayList<>(scanning);
        if (!woken.isEmpty()) {
            round.addAll(woken);
            // Clearing takes as long as the set has ever been large.
            woken = new LinkedHashSet<>();
        }
        offer(round.iterator(), 0, isLast);
    }

    /** Returns the number of events that this feed has read, which is the sequence number of the next one. */
    private long eventCount() {
        return discarded + events.size();
    }

    /** Queues the next event for the indexed attachments that may want it. The key of a large event is unknown. */
    private void route(FeedEvent event) {
        if (event.isLarge()) {
            keyed.forEach(Attachment::addMatch);
        } else if (!keyed.isEmpty()) {
            event.event().keyBytes().ifPresent(key -> keyIndex.find(key).forEach(Attachment::addMatch));
        }
    }

    private void offer(Iterator<Attachment> remaining, long spentMillis, boolean isLast) {
        long sliceStart = environment.nowMillis();
        long elapsed = 0;
        while (remaining.hasNext() && elapsed < SLICE_MILLIS) {
            remaining.next().listener.run();
            elapsed = environment.nowMillis() - sliceStart;
        }
        long total = spentMillis + elapsed;
        if (remaining.hasNext()) {
            environment.yieldThen(() -> offer(remaining, total, isLast));
        } else if (total >= SLICE_MILLIS && !reader.isFull()) {
            environment.schedule(Math.min(total, MAX_PAUSE_MILLIS), () -> endRound(isLast));
        } else {
            environment.yieldThen(() -> endRound(isLast));
        }
    }

    private void endRound(boolean wasLast) {
        isInRound = false;
        if (!wasLast && (reader.peek() != null || !woken.isEmpty() || isTerminated())) {
            startRound();
        }
    }

    /** Discards old events. Returns how long the feed has been without subscriptions, in milliseconds. */
    long tick() {
        if (!isInRound) {
            discard();
        }
        refreshPositions();
        if (!scanning.isEmpty() || !keyed.isEmpty()) {
            usedMillis = environment.nowMillis();
        }
        return environment.nowMillis() - usedMillis;
    }

    private void refreshPositions() {
        long now = environment.nowMillis();
        List<Attachment> due = keyed.stream()
                .takeWhile(attachment -> now - attachment.refreshedMillis >= FeedReader.REFRESH_MILLIS)
                .toList();
        for (Attachment attachment : due) {
            attachment.refreshedMillis = now;
            keyed.remove(attachment);
            keyed.add(attachment);
            if (attachment.refreshedSequence < eventCount()) {
                attachment.requestRefresh();
            }
        }
        if (!woken.isEmpty()) {
            environment.execute(this::startRound);
        }
    }

    /** Discards the events that exceed the retention time or a memory limit. */
    private void discard() {
        long oldest = environment.nowMillis() - RETENTION_MILLIS;
        int count = 0;
        while (count < events.size()
                && (bytes > BUFFER_BYTES
                        || (budget.isFull() && bytes > fairShare.getAsLong())
                        || events.get(count).receivedMillis < oldest)) {
            FeedEvent event = events.get(count++);
            bytes -= event.memoryBytes();
            budget.release(event.memoryBytes());
            int index = start.indexOf(event.segment());
            if (index < 0) {
                start = event.copyPosition();
            } else {
                start.setOffsetAt(index, event.endOffset());
            }
        }
        if (count > 0) {
            if (count == events.size()) {
                end = events.get(count - 1).copyPosition();
            }

            events.subList(0, count).clear();
            discarded += count;
        }
    }

    void close() {
        reader.close();
        budget.release(bytes);
        bytes = 0;
        discarded += events.size();
        events.clear();
    }

    /** One subscription's place in the buffer. */
    private final class Attachment implements FeedSource {
        private final Runnable listener;
        /** The sequence number of the next event while scanning. */
        private long next = discarded;

        private @Nullable KeySelection keys;

        /** The sequence numbers of the unconsumed matches while indexed, and null while scanning. */
        private @Nullable Queue<Long> matches;

        private long refreshedMillis;
        private long refreshedSequence;
        private boolean isRefreshDue;

        Attachment(Runnable listener) {
            this.listener = listener;
        }

        @Override
        public void select(KeySelection selected) {
            if (keyed.add(this)) {
                keys = selected;
                refreshedMillis = environment.nowMillis();
            }
            if (matches == null && next == eventCount()) {
                matches = new ArrayDeque<>();
                scanning.remove(this);
                keyIndex.add(selected, this);
            }
        }

        void addMatch() {
            if (matches == null) {
                return;
            }
            if (matches.size() < MAX_MATCHES) {
                matches.add(eventCount());
                woken.add(this);
            } else {
                leaveIndex();
                scanning.add(this);
            }
        }

        private void leaveIndex() {
            if (keys != null && matches != null) {
                next = nextSequence();
                matches = null;
                keyIndex.remove(keys, this);
                woken.remove(this);
            }
        }

        void requestRefresh() {
            isRefreshDue = true;
            woken.add(this);
        }

        @Override
        public @Nullable StreamCursor takeProgress() {
            if (!isRefreshDue) {
                return null;
            }
            isRefreshDue = false;
            refreshedSequence = nextSequence();
            FeedEvent event = peek();
            if (event != null) {
                return event.copyPositionBefore();
            }
            return events.isEmpty() ? end.copy() : events.get(events.size() - 1).copyPosition();
        }

        private long nextSequence() {
            if (matches == null) {
                return next;
            }
            return matches.isEmpty() ? eventCount() : matches.element();
        }

        @Override
        public @Nullable FeedEvent peek() {
            long index = nextSequence() - discarded;
            return index >= 0 && index < events.size() ? events.get((int) index) : null;
        }

        @Override
        public void advance() {
            if (matches == null) {
                next++;
            } else {
                matches.remove();
            }
        }

        @Override
        public Status status() {
            if (nextSequence() < discarded) {
                return Status.OVERRUN;
            }
            return peek() == null ? reader.status() : Status.OPEN;
        }

        @Override
        public @Nullable Throwable failure() {
            return reader.failure();
        }

        @Override
        public void close() {
            leaveIndex();
            scanning.remove(this);
            keyed.remove(this);
        }
    }
}
