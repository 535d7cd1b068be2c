/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.feed;

import io.headrace.bridge.flow.FeedBuffer;
import io.headrace.bridge.flow.KeyIndex;
import io.headrace.client.StreamName;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.codecs.record.KeySelection;
import io.headrace.formats.StreamCursor;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the tail of one stream into a {@link FeedBuffer}, and offers new events to the attached subscriptions.
 *
 * <p>An attachment either scans the buffer in every round, or is indexed by its keys. An indexed one takes part in a round
 * only if an event may match, or if its position is due to be refreshed.
 */
final class TailFeed {
    static final long ROUND_BYTES = 256 << 10;
    private static final long MIN_ROUND_BYTES = 32 << 10;

    /** An indexed attachment with more unconsumed matches scans instead, which needs no memory. */
    static final int MAX_MATCHES = 32;

    private final FeedEnvironment environment;
    private final StreamName stream;
    private final OptionalLong history;
    private final int roundBytes;
    private final FeedReader reader;
    private final FeedBuffer<FeedEvent> events;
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

    private long usedMillis;

    /** Written by the client's event loop. */
    private volatile int segments;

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
        this.environment = environment;
        this.stream = stream;
        this.history = tail.history();
        this.start = tail.copy();
        this.end = tail.copy();
        this.usedMillis = environment.nowMillis();
        // The read-ahead and the queue each hold another round, outside the budget.
        this.roundBytes = (int) Math.max(MIN_ROUND_BYTES, Math.min(ROUND_BYTES, fairShare.getAsLong() / 4));
        this.reader = new FeedReader(environment, roundBytes, this::startRound);
        this.events = new FeedBuffer<>(environment, budget, fairShare, reader::isFull, this::onDiscard);
        environment
                .follow(tail.toCut(), roundBytes / 2, count -> segments = count)
                .subscribe(reader);
    }

    StreamName stream() {
        return stream;
    }

    /** Returns the number of segments that the feed is reading. */
    int segments() {
        return segments;
    }

    boolean isTerminated() {
        return reader.status() == FeedSource.Status.TERMINATED;
    }

    /** Returns whether this feed provides all events after a position, which must have the segments of a tail cut. */
    boolean covers(StreamCursor position) {
        return startedInHistoryOf(position) && position.hasReached(start);
    }

    /** A feed from before a recovery may have buffered lost events. */
    boolean startedInHistoryOf(StreamCursor position) {
        return history.isEmpty() || history.equals(position.history());
    }

    /** Returns a source that starts at the oldest buffered event. The listener is called in its rounds. */
    FeedSource attach(Runnable listener) {
        Attachment attachment = new Attachment(listener);
        scanning.add(attachment);
        return attachment;
    }

    private void startRound() {
        if (reader.isDisposed() || !events.tryStartRound()) {
            return;
        }
        long added = 0;
        for (FeedEvent event = reader.peek(); event != null && added < roundBytes; event = reader.peek()) {
            route(event);
            events.add(event);
            added += event.memoryBytes();
            reader.advance();
        }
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
        events.offer(round, attachment -> attachment.listener.run(), () -> endRound(isLast));
    }

    /** Queues the next event for the indexed attachments that may want it. The key of a large event is unknown. */
    private void route(FeedEvent event) {
        if (event.isLarge()) {
            keyed.forEach(Attachment::addMatch);
        } else if (!keyed.isEmpty()) {
            event.event().keyBytes().ifPresent(key -> keyIndex.find(key).forEach(Attachment::addMatch));
        }
    }

    private void endRound(boolean wasLast) {
        if (!wasLast && (reader.peek() != null || !woken.isEmpty() || isTerminated())) {
            startRound();
        }
    }

    /** Discards old events. Returns how long the feed has been without subscriptions, in milliseconds. */
    long tick() {
        events.trim();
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
            if (attachment.refreshedSequence < events.end()) {
                attachment.requestRefresh();
            }
        }
        if (!woken.isEmpty()) {
            environment.execute(this::startRound);
        }
    }

    private void onDiscard(List<FeedEvent> oldest) {
        for (FeedEvent event : oldest) {
            int index = start.indexOf(event.segment());
            if (index < 0) {
                start = event.copyPosition();
            } else {
                start.setOffsetAt(index, event.endOffset());
            }
        }
        if (oldest.size() == events.size()) {
            end = oldest.get(oldest.size() - 1).copyPosition();
        }
    }

    void close() {
        reader.close();
        events.close();
    }

    /** One subscription's place in the buffer. */
    private final class Attachment implements FeedSource {
        private final Runnable listener;
        /** The sequence number of the next event while scanning. */
        private long next = events.start();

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
            if (matches == null && next == events.end()) {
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
                matches.add(events.end());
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
            return events.size() == 0
                    ? end.copy()
                    : events.get(events.end() - 1).copyPosition();
        }

        private long nextSequence() {
            if (matches == null) {
                return next;
            }
            return matches.isEmpty() ? events.end() : matches.element();
        }

        @Override
        public @Nullable FeedEvent peek() {
            long sequence = nextSequence();
            return sequence >= events.start() && sequence < events.end() ? events.get(sequence) : null;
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
            if (nextSequence() < events.start()) {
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
