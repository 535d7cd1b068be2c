/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.table;

import io.headrace.bridge.flow.FeedBuffer;
import io.headrace.bridge.flow.FeedLoop;
import io.headrace.bridge.flow.KeyIndex;
import io.headrace.client.TableChange;
import io.headrace.client.TableKey;
import io.headrace.client.TablePosition;
import io.headrace.client.TableVersion;
import io.headrace.codecs.flow.ByteBudget;
import io.reactivex.rxjava3.core.Flowable;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Reads all changes of one table into a {@link FeedBuffer}, and offers them to the matching watches. */
final class TableFeed {
    private final FeedLoop loop;
    private final ChangeQueue reader;
    private final FeedBuffer<FeedChange> changes;
    private final Set<Attachment> attachments = new LinkedHashSet<>();
    /** Has each range under the common prefix of its bounds, which at most 256 disjoint ranges can share. */
    private final KeyIndex<Attachment> index = new KeyIndex<>();

    /** The attachments to wake at the next position. */
    private final Set<Attachment> awaitingPosition = new LinkedHashSet<>();

    /** The attachments to wake in the next round. */
    private List<Attachment> due = new ArrayList<>();

    /** The highest discarded version of each segment. */
    private final Map<Long, TableVersion> discardedVersions = new HashMap<>();

    private @Nullable TablePosition start;
    private @Nullable Mark latest;

    private long usedMillis;
    private @Nullable Throwable failure;

    /** A position, its text, and the number of changes before it. */
    record Mark(TablePosition position, String text, long changes) {}

    /**
     * @param source the changes from the current end of the table
     * @param budget shared by the buffers of all feeds
     * @param fairShare the bytes that this feed may keep while the budget is exhausted
     */
    TableFeed(
            FeedLoop loop, Flowable<TableChange<TableKey, byte[]>> source, ByteBudget budget, LongSupplier fairShare) {
        this.loop = loop;
        this.usedMillis = loop.nowMillis();
        this.reader = new ChangeQueue(loop, this::startRound);
        this.changes = new FeedBuffer<>(loop, budget, fairShare, reader::isFull, this::onDiscard);
        source.subscribe(reader);
    }

    boolean isClosed() {
        return reader.isDisposed();
    }

    /** Returns the selected changes after a position. The listener is called when the attachment has news. */
    Attachment attach(TableSelection selection, TablePosition position, Runnable listener) {
        Attachment attachment = new Attachment(selection, position, listener);
        attachments.add(attachment);
        index.add(selection.commonPrefix(), attachment);
        attachment.checkCoverage();
        return attachment;
    }

    private void startRound() {
        if (isClosed() || !changes.tryStartRound()) {
            return;
        }
        if (receive() && (latest == null || latest.changes < changes.end())) {
            // The position usually follows at once, and would otherwise cost each watch a second message.
            loop.schedule(1, () -> {
                receive();
                offerDue();
            });
        } else {
            offerDue();
        }
    }

    /** Moves one round of changes to the buffer. Returns whether that has emptied the reader. */
    private boolean receive() {
        long now = loop.nowMillis();
        for (long added = 0; added < ChangeQueue.MAX_BYTES && !isClosed(); ) {
            TableChange<TableKey, byte[]> change = reader.peek();
            if (change == null) {
                if (reader.isExhausted()) {
                    failure = reader.endCause();
                    close();
                }
                return true;
            }
            reader.advance();
            added += FeedChange.bytesOf(change);
            if (change instanceof TableChange.CaughtUp<TableKey, byte[]> caughtUp) {
                onPosition(caughtUp.position());
            } else if (change instanceof TableChange.SnapshotStart) {
                close();
            } else {
                add(new FeedChange(change, now));
            }
        }
        return false;
    }

    private void add(FeedChange change) {
        long number = changes.end();
        changes.add(change);
        for (Attachment attachment : index.find(ByteBuffer.wrap(change.primary))) {
            if (attachment.selection.contains(change.primary)) {
                attachment.onMatch(number);
            }
        }
    }

    private void onPosition(TablePosition position) {
        latest = new Mark(position, position.toString(), changes.end());
        if (start == null) {
            start = position;
            attachments.forEach(Attachment::checkCoverage);
            attachments.forEach(Attachment::markDue);
        }
        awaitingPosition.forEach(Attachment::markDue);
        awaitingPosition.clear();
    }

    private void offerDue() {
        List<Attachment> round = due;
        due = new ArrayList<>();
        changes.offer(round, Attachment::wake, this::endRound);
    }

    private void endRound() {
        if (reader.peek() != null || reader.isExhausted()) {
            startRound();
        }
    }

    /** Discards old changes. Returns how long the feed has been without watches, in milliseconds. */
    long tick() {
        changes.trim();
        return attachments.isEmpty() ? loop.nowMillis() - usedMillis : 0;
    }

    private void onDiscard(List<FeedChange> oldest) {
        for (FeedChange change : oldest) {
            discardedVersions.merge(
                    change.version.segmentId(),
                    change.version,
                    (one, other) -> one.offset() > other.offset() ? one : other);
        }
    }

    void close() {
        reader.dispose();
        changes.close();
        attachments.forEach(Attachment::markDue);
    }

    /** One watch's place in the buffer. */
    final class Attachment {
        private final TableSelection selection;
        private final TablePosition from;
        private final Runnable listener;

        // Only the changes from next up to, but excluding, limit can be selected and unsent.
        private long next = changes.start();
        private long limit = changes.end();

        /** The number of changes up to the last one that was sent, or 0 if a position has been sent since. */
        private long unconfirmed;

        private boolean isCovered;
        private boolean isDue;

        /** Whether the feed has reached {@link #from}, so that its positions apply to this watch. */
        private boolean isReached;

        private Attachment(TableSelection selection, TablePosition from, Runnable listener) {
            this.selection = selection;
            this.from = from;
            this.listener = listener;
        }

        private void checkCoverage() {
            isCovered = start != null
                    && from.includes(start)
                    && discardedVersions.values().stream().allMatch(from::includes);
        }

        private void onMatch(long number) {
            if (next == limit) {
                next = number;
            }
            limit = number + 1;
            markDue();
        }

        private void markDue() {
            if (!isDue) {
                isDue = true;
                due.add(this);
            }
        }

        private void wake() {
            isDue = false;
            listener.run();
        }

        /** Returns whether the feed cannot supply all further changes. */
        boolean isLost() {
            return isClosed() || (start != null && !isCovered) || (next < limit && next < changes.start());
        }

        /** Returns why the feed has failed, or null if the watch can continue with its own reader. */
        @Nullable
        Throwable failure() {
            // A feed that does not cover the position may belong to a deleted table of the same name.
            return isCovered ? failure : null;
        }

        /** Returns the next change to send, if any. The attachment must not be lost. */
        @Nullable
        FeedChange peek() {
            for (; isCovered && next < limit; next++) {
                FeedChange change = changes.get(next);
                if (selection.contains(change.primary) && !from.includes(change.version)) {
                    return change;
                }
            }
            return null;
        }

        void advance() {
            unconfirmed = ++next;
        }

        /** Returns the position after the sent changes, once. Must only be called when there is no next change. */
        @Nullable
        Mark takePosition() {
            Mark mark = latest;
            if (unconfirmed == 0 || mark == null) {
                return null;
            }
            isReached = isReached || mark.position.includes(from);
            if (mark.changes < unconfirmed || !isReached) {
                awaitingPosition.add(this);
                return null;
            }
            unconfirmed = 0;
            return mark;
        }

        void detach() {
            usedMillis = loop.nowMillis();
            attachments.remove(this);
            awaitingPosition.remove(this);
            index.remove(selection.commonPrefix(), this);
        }
    }
}
