/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.flow;

import io.headrace.codecs.flow.ByteBudget;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Holds the recent entries of a shared read, and paces the rounds in which subscribers consume them. Entries that arrive
 * during a round, or in the pause after it, form the next batch. The pause is as long as the round, so batches grow with
 * the number of subscribers, and a few subscribers see no delay.
 *
 * <p>Entries are numbered from 0, and are discarded only between rounds. Confined to the event loop.
 */
public final class FeedBuffer<E extends FeedBuffer.Entry> {
    /** The most memory that a buffer keeps from earlier rounds. */
    public static final long MAX_BYTES = 4 << 20;

    /** Long enough for a subscriber to reconnect without needing its own reader. */
    private static final long RETENTION_MILLIS = 10_000;

    private static final long MAX_PAUSE_MILLIS = 50;

    /** A round yields to other connections after this time. */
    private static final long SLICE_MILLIS = 2;

    /** An event or a change. */
    public interface Entry {
        /** Estimates the memory for the entry. The result must not change. */
        long memoryBytes();

        /** Returns the {@linkplain FeedLoop#nowMillis time} at which the entry reached the event loop. */
        long receivedMillis();
    }

    private final FeedLoop loop;
    private final ByteBudget budget;
    private final LongSupplier fairShare;
    private final BooleanSupplier isReaderFull;
    private final Consumer<List<E>> onDiscard;
    private final List<E> entries = new ArrayList<>();
    private long start;
    private long bytes;
    private boolean isInRound;

    /**
     * Creates an empty buffer.
     *
     * @param budget shared by all buffers
     * @param fairShare the bytes that this buffer may keep while the budget is exhausted
     * @param isReaderFull whether the next batch cannot grow, which makes a pause useless
     * @param onDiscard receives a view of the oldest entries, at least one, just before {@link #trim} removes them
     */
    public FeedBuffer(
            FeedLoop loop,
            ByteBudget budget,
            LongSupplier fairShare,
            BooleanSupplier isReaderFull,
            Consumer<List<E>> onDiscard) {
        this.loop = loop;
        this.budget = budget;
        this.fairShare = fairShare;
        this.isReaderFull = isReaderFull;
        this.onDiscard = onDiscard;
    }

    /** Returns the number of the oldest entry that has not been discarded. */
    public long start() {
        return start;
    }

    /** Returns the number of the next entry to be added. */
    public long end() {
        return start + entries.size();
    }

    public int size() {
        return entries.size();
    }

    /** Returns an entry from {@link #start} up to, but excluding, {@link #end}. */
    public E get(long number) {
        return entries.get((int) (number - start));
    }

    /** Adds an entry, even if the budget is exhausted. The caller limits the bytes per round. */
    public void add(E entry) {
        long added = entry.memoryBytes();
        entries.add(entry);
        bytes += added;
        budget.reserve(added);
    }

    /** Trims the buffer and starts a round, unless one is running. After a result of true, the caller must {@link #offer}. */
    public boolean tryStartRound() {
        if (isInRound) {
            return false;
        }
        trim();
        isInRound = true;
        return true;
    }

    /** Wakes each subscriber, pauses, and ends the round. Then calls {@code onEnd}, always in a later task. */
    public <S> void offer(List<S> subscribers, Consumer<S> wake, Runnable onEnd) {
        offerSlice(subscribers.iterator(), wake, 0, () -> {
            isInRound = false;
            onEnd.run();
        });
    }

    private <S> void offerSlice(Iterator<S> remaining, Consumer<S> wake, long spentMillis, Runnable endRound) {
        long sliceStart = loop.nowMillis();
        long elapsed = 0;
        while (remaining.hasNext() && elapsed < SLICE_MILLIS) {
            wake.accept(remaining.next());
            elapsed = loop.nowMillis() - sliceStart;
        }
        long total = spentMillis + elapsed;
        if (remaining.hasNext()) {
            loop.yieldThen(() -> offerSlice(remaining, wake, total, endRound));
        } else if (total >= SLICE_MILLIS && !isReaderFull.getAsBoolean()) {
            loop.schedule(Math.min(total, MAX_PAUSE_MILLIS), endRound);
        } else {
            loop.yieldThen(endRound);
        }
    }

    /** Discards the entries that exceed the retention time or a memory limit. Does nothing during a round. */
    public void trim() {
        if (isInRound) {
            return;
        }
        long oldest = loop.nowMillis() - RETENTION_MILLIS;
        int count = 0;
        while (count < entries.size()
                && (bytes > MAX_BYTES
                        || (budget.isFull() && bytes > fairShare.getAsLong())
                        || entries.get(count).receivedMillis() < oldest)) {
            long freed = entries.get(count++).memoryBytes();
            bytes -= freed;
            budget.release(freed);
        }
        if (count > 0) {
            List<E> discarded = entries.subList(0, count);
            onDiscard.accept(discarded);
            discarded.clear();
            start += count;
        }
    }

    /** Drops all entries and releases their memory, even during a round. */
    public void close() {
        budget.release(bytes);
        bytes = 0;
        start = end();
        entries.clear();
    }
}
