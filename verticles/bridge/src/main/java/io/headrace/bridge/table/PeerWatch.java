/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.table;

import io.headrace.bridge.flow.ConnectionOwner;
import io.headrace.bridge.flow.FeedAccountant;
import io.headrace.bridge.flow.MemoryLimiter;
import io.headrace.bridge.flow.PeerLimits;
import io.headrace.bridge.flow.PeerSubscription;
import io.headrace.bridge.flow.ReaderScheduler;
import io.headrace.client.TableChange;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableKey;
import io.headrace.client.TableName;
import io.headrace.client.TablePosition;
import io.headrace.client.TableRange;
import io.headrace.client.spi.TablePositionMask;
import io.headrace.codecs.flow.BudgetOwner;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/**
 * Delivers the selected entries of a table and their changes to one sink, subject to permits and backpressure. At most one
 * batch is in flight. See the package description for how it chooses its source.
 */
public final class PeerWatch implements PeerSubscription, ReaderScheduler.Client, FeedAccountant.Subscriber {
    /** The size limit of a batch. A larger change needs a reservation. */
    static final int BATCH_BYTES = 32 << 10;

    /** Estimates the pages, queue and batch of one reader. Small entries need far less, and large ones about twice this. */
    static final long READER_BYTES = 2 << 20;

    /** How long a peer may keep others waiting for its reader. */
    private static final long FIRST_TURN_MILLIS = 1_000;

    private static final long MAX_TURN_MILLIS = 64_000;

    /** A turn lasts this many times longer while the watch waits for the store instead of the peer. */
    private static final int STORE_WAIT_FACTOR = 25;

    /** A reader is closed if its peer consumes nothing for this time. */
    private static final long STALL_MILLIS = 20_000;

    private enum State {
        /** Waits for the table's lookup, or for a retry. */
        WAITING,
        /** Has no source until the peer consumes. */
        SUSPENDED,
        /** Has or awaits its own reader. */
        CATCHING_UP,
        /** Attached to the table's feed. */
        SHARING,
        CLOSED
    }

    private final WatchHub hub;
    private final WatchRequest request;
    private final WatchSink sink;
    private final MemoryLimiter.Reservation memory;

    private State state = State.WAITING;
    private TableRange range = TableRange.all();
    private TablePositionMask mask = TablePositionMask.of(range);
    private @Nullable ChangeQueue reader;
    private TableFeed.@Nullable Attachment attachment;

    /** The peer has all changes up to here. Null if it needs a snapshot. */
    private @Nullable TablePosition position;

    private long permits;
    private long turnMillis = FIRST_TURN_MILLIS;
    private long usedTurnMillis;
    private long progressMillis;

    /** The size of the change that did not fit in the last batch, or 0. */
    private int nextBytes;

    /** Whether a batch is being built or sent. */
    private boolean isBusy;

    /** Whether there may be more to send after the batch in flight. */
    private boolean hasMore;

    PeerWatch(WatchHub hub, WatchRequest request, WatchSink sink) {
        this.hub = hub;
        this.request = request;
        this.sink = sink;
        this.position = request.position();
        this.memory = hub.state.reserve(owner(), PeerLimits.SUBSCRIPTION_BYTES);
    }

    /** Starts the watch. The future completes when the sink has been told the outcome. */
    public Future<?> start() {
        return hub.lookUp(request.table()).map(this::prepare).andThen(found -> {
            if (found.failed()) {
                fail(found.cause());
            } else if (state != State.CLOSED) {
                range = found.result();
                mask = TablePositionMask.of(range);
                sink.onWatching();
                restart();
            }
        });
    }

    private TableRange prepare(TableConfiguration table) {
        if (state != State.CLOSED) {
            hub.accountant.add(request.table(), this, table.partitions());
        }
        return request.selection().rangeIn(table);
    }

    @Override
    public void reserveMemory(int segments) {
        memory.resize(PeerLimits.subscriptionBytes(segments));
    }

    @Override
    public void permit(long count) {
        permits = permits + count < 0 ? Long.MAX_VALUE : permits + count;
        pump();
    }

    @Override
    public void cancel() {
        leaveSource(State.CLOSED);
        memory.release();
        hub.accountant.remove(request.table(), this);
    }

    /** Ends the watch with an error, unless it has already ended. */
    @Override
    public void fail(Throwable cause) {
        if (state != State.CLOSED) {
            cancel();
            sink.onFailure(cause);
        }
    }

    // ---- Choosing a source

    private void leaveSource(State next) {
        if (state != State.CLOSED) {
            state = next;
        }
        if (reader != null) {
            reader.dispose();
            reader = null;
        }
        if (attachment != null) {
            attachment.detach();
            attachment = null;
        }
        nextBytes = 0;
        hub.readers.release(this);
    }

    private void restart() {
        leaveSource(State.SUSPENDED);
        pump();
    }

    @Override
    public BudgetOwner owner() {
        return ConnectionOwner.of(sink.channel());
    }

    @Override
    public TableName resource() {
        return request.table();
    }

    @Override
    public void openReader() {
        // The feed must start before the position at which this reader catches up.
        hub.ensureFeed(request.table());
        usedTurnMillis = 0;
        progressMillis = hub.loop.nowMillis();
        reader = new ChangeQueue(hub.loop, this::pump);
        hub.source
                .watch(request.table(), range, position)
                .takeUntil(change -> change instanceof TableChange.CaughtUp)
                .subscribe(reader);
    }

    @Override
    public void checkReader(boolean areOthersWaiting) {
        boolean awaitsPeer = isBusy || isBlocked();
        if (areOthersWaiting) {
            usedTurnMillis += ReaderScheduler.TICK_MILLIS / (awaitsPeer ? 1 : STORE_WAIT_FACTOR);
        }
        long idleMillis = hub.loop.nowMillis() - progressMillis;
        if (usedTurnMillis >= turnMillis || (awaitsPeer && idleMillis >= Math.max(STALL_MILLIS, turnMillis))) {
            turnMillis = Math.min(MAX_TURN_MILLIS, 2 * turnMillis);
            restart();
        }
    }

    private void checkSource() {
        if (reader != null && reader.isExhausted()) {
            fail(reader.endCause());
        } else if (attachment != null && attachment.isLost()) {
            Throwable failure = attachment.failure();
            if (failure != null) {
                fail(failure);
            } else {
                // The delay prevents a busy loop while the feed is unusable.
                leaveSource(State.WAITING);
                hub.loop.schedule(ReaderScheduler.TICK_MILLIS, this::restart);
            }
        }
    }

    // ---- Delivery

    private boolean isBlocked() {
        return permits == 0 || sink.isFull();
    }

    @Override
    public void pump() {
        checkSource();
        if (isBusy) {
            hasMore = true;
        } else if (state == State.SUSPENDED && !isBlocked()) {
            state = State.CATCHING_UP;
            hub.readers.request(this, READER_BYTES);
        } else if ((reader != null || attachment != null) && !sink.isFull()) {
            isBusy = true;
            hasMore = false;
            Future<Void> sent = nextBytes > BATCH_BYTES ? sendLarge(nextBytes) : sendBatch(BATCH_BYTES);
            sent.onComplete(done -> sink.awaitQuota().onComplete(granted -> onBatchSent()));
        }
    }

    private void onBatchSent() {
        isBusy = false;
        if (hasMore || (reader != null && reader.isExhausted())) {
            hub.loop.yieldThen(this::pump);
        }
    }

    /** The change stays in its source meanwhile, so that a waiting watch holds no memory. */
    private Future<Void> sendLarge(int bytes) {
        return hub.largeValues.send(sink.channel(), bytes, reservation -> {
            checkSource();
            return reservation.trackWrite(bytes, sendBatch(bytes));
        });
    }

    private Future<Void> sendBatch(int maxBytes) {
        ChangeBatch batch = new ChangeBatch();
        nextBytes = 0;
        if (attachment != null) {
            fill(batch, attachment, maxBytes);
        } else if (reader != null) {
            fill(batch, reader, maxBytes);
        }
        return batch.isEmpty() ? Future.succeededFuture() : sink.send(batch);
    }

    private void fill(ChangeBatch batch, TableFeed.Attachment source, int maxBytes) {
        for (FeedChange change = source.peek(); change != null; change = source.peek()) {
            if (!tryAdd(batch, change, maxBytes)) {
                return;
            }
            source.advance();
        }
        TableFeed.Mark mark = source.takePosition();
        if (mark != null) {
            position = mark.position();
            // The feed's position covers the whole table, but the peer has only its range.
            batch.position =
                    mask.isEmpty() ? mark.text() : mask.apply(mark.position()).toString();
        }
    }

    private void fill(ChangeBatch batch, ChangeQueue source, int maxBytes) {
        long now = hub.loop.nowMillis();
        for (var change = source.peek(); change != null; change = source.peek()) {
            if (change instanceof TableChange.CaughtUp<TableKey, byte[]> caughtUp) {
                batch.position = caughtUp.position().toString();
                share(caughtUp.position());
                return;
            }
            boolean startsSnapshot = change instanceof TableChange.SnapshotStart;
            if (batch.endsSnapshot || (startsSnapshot && !batch.isEmpty())) {
                hasMore = true;
                return;
            }
            if (startsSnapshot) {
                batch.startsSnapshot = true;
                position = null;
            } else if (change instanceof TableChange.SnapshotEnd) {
                batch.endsSnapshot = true;
            } else if (!tryAdd(batch, new FeedChange(change, now), maxBytes)) {
                return;
            }
            source.advance();
            progressMillis = now;
        }
    }

    private void share(TablePosition reached) {
        leaveSource(State.SHARING);
        position = reached;
        turnMillis = FIRST_TURN_MILLIS;
        attachment = hub.ensureFeed(request.table()).attach(request.selection(), reached, this::pump);
        hasMore = true;
    }

    private boolean tryAdd(ChangeBatch batch, FeedChange change, int maxBytes) {
        if (permits == 0) {
            return false;
        }
        byte[] encoded = change.encoded();
        if (batch.bytes() + encoded.length > maxBytes) {
            nextBytes = encoded.length;
            hasMore = true;
            return false;
        }
        permits--;
        batch.add(encoded);
        return true;
    }
}
