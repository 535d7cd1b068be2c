/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.feed;

import io.headrace.client.ReadFrom;
import io.headrace.client.StreamName;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.formats.StreamCursor;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the tail of one stream into a buffer, and offers new events to all attached subscriptions in rounds. Events that
 * arrive during a round, or in the pause after it, form the next batch. The pause is as long as the round, so batches grow
 * with the number of subscribers, and a few subscribers see no delay.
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

    private final FeedEnvironment environment;
    private final StreamName stream;
    private final ByteBudget budget;
    private final LongSupplier fairShare;
    private final int roundBytes;
    private final FeedReader reader;
    private final List<FeedEvent> events = new ArrayList<>();
    private final Set<Attachment> attachments = new LinkedHashSet<>();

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
        this.usedMillis = environment.nowMillis();
        // The read-ahead and the queue each hold another round, outside the budget.
        this.roundBytes = (int) Math.max(MIN_ROUND_BYTES, Math.min(ROUND_BYTES, fairShare.getAsLong() / 4));
        this.reader = new FeedReader(environment, roundBytes, this::startRound);
        environment
                .read(stream, ReadFrom.cut(tail.toCut()), null, roundBytes / 2)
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

    /** Returns a source that starts at the oldest buffered event. The listener is called in every round. */
    FeedSource attach(Runnable listener) {
        Attachment attachment = new Attachment(listener);
        attachments.add(attachment);
        return attachment;
    }

    private void startRound() {
        if (isInRound) {
            return;
        }
        discard();
        long added = 0;
        for (FeedEvent event = reader.peek(); event != null && added < roundBytes; event = reader.peek()) {
            events.add(event);
            added += event.memoryBytes();
            reader.advance();
        }
        bytes += added;
        budget.reserve(added);
        isInRound = true;
        offer(List.copyOf(attachments).iterator(), 0, isTerminated());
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
        if (!wasLast && !reader.isDisposed() && (reader.peek() != null || isTerminated())) {
            startRound();
        }
    }

    /** Discards old events. Returns how long the feed has been without subscriptions, in milliseconds. */
    long tick() {
        if (!isInRound) {
            discard();
        }
        if (!attachments.isEmpty()) {
            usedMillis = environment.nowMillis();
        }
        return environment.nowMillis() - usedMillis;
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
        private long next = discarded;

        Attachment(Runnable listener) {
            this.listener = listener;
        }

        @Override
        public @Nullable FeedEvent peek() {
            long index = next - discarded;
            return index >= 0 && index < events.size() ? events.get((int) index) : null;
        }

        @Override
        public void advance() {
            next++;
        }

        @Override
        public Status status() {
            if (next < discarded) {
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
            attachments.remove(this);
        }
    }
}
