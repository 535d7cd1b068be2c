/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.revision;

import io.headrace.client.NotFoundException;
import io.headrace.client.ProtocolException;
import io.headrace.client.SealedException;
import io.headrace.client.StateModel;
import io.headrace.client.StreamName;
import io.headrace.client.TruncatedException;
import io.headrace.client.UnavailableException;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.format.StateFrames;
import io.headrace.client.internal.read.SegmentPage;
import io.headrace.client.internal.revision.RevisionLog.OffsetRange;
import io.headrace.codecs.flow.Backoff;
import io.headrace.codecs.wire.EventFrames;
import io.netty.buffer.ByteBuf;
import io.vertx.core.Future;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A local replica of state stored in a revisioned stream. Operations run sequentially. All writes except
 * {@link #append} are conditional on the replica being up to date. Confined to the event loop.
 */
public final class SharedState<S, U> {
    private static final int PAGE_BYTES = 256 << 10;
    private static final long MAX_BACKOFF_MILLIS = 1_000;

    /** The cause of an update's timeout, which shows that nothing was written. */
    private static final class WriteConflictException extends Exception {
        private static final long serialVersionUID = 1L;

        WriteConflictException() {
            super("another writer changed the state", null, false, false);
        }
    }

    private final LoopResources resources;
    private final StreamName stream;
    private final StateModel<S, U> model;
    private final RevisionLog log;
    private final SerialExecutor operations = new SerialExecutor();

    /** Null before the first fetch. */
    private @Nullable S state;

    /** Whether the replica is stale because reading restarted and has not reached a snapshot yet. */
    private boolean isStale;

    /** The offset of the next unread entry, or -1 if reading must restart. */
    private long offset = -1;

    /** The last known mark offset. */
    private long mark;

    /** The queued batch that {@link #updateInBatch} joins, or null if there is none. */
    private @Nullable UpdateBatch<S, U> openBatch;

    /** Creates a replica that is fetched on first use. */
    public SharedState(LoopResources resources, StreamName stream, StateModel<S, U> model) {
        this.resources = resources;
        this.stream = stream;
        this.model = model;
        this.log = new RevisionLog(resources, stream);
    }

    /** Closes the replica and fails pending writes. */
    public void close() {
        log.close();
    }

    /**
     * Returns the local state.
     *
     * @throws IllegalStateException if the state has not been fetched
     */
    public S current() {
        S latest = state;
        if (latest == null) {
            throw new IllegalStateException("state of stream " + stream + " has not been fetched");
        }
        return latest;
    }

    /** Returns the revision of the local state, which is the offset of the next entry, or -1 while it is stale. */
    public long revision() {
        return isStale ? -1 : offset;
    }

    /** See {@link RevisionLog#attribute}. */
    public Future<Long> attribute(UUID id) {
        return log.attribute(id).onFailure(this::restartIfDeleted);
    }

    /** Returns the number of bytes known to have been written since the last snapshot. */
    public long bytesSinceCompaction() {
        return offset - mark;
    }

    private <R> Future<R> run(Supplier<Future<R>> operation) {
        return operations.run(() -> operation.get().onFailure(this::restartIfDeleted));
    }

    /** The read offset would be invalid in a recreated stream. */
    private void restartIfDeleted(Throwable cause) {
        if (cause instanceof NotFoundException) {
            offset = -1;
        }
    }

    public Future<S> fetch() {
        return run(this::catchUp);
    }

    /**
     * Waits for entries beyond the local state, and applies them. Runs beside the other operations, so the state also stays
     * current while they wait. Only one call may be pending.
     */
    public Future<S> awaitChange() {
        if (needsFetch()) {
            return fetch();
        }
        return log.await(offset)
                .compose(
                        page -> {
                            if (page.events().isEmpty()) {
                                return Future.failedFuture(new SealedException("stream " + stream + " is sealed"));
                            }
                            read(page);
                            return Future.succeededFuture(current());
                        },
                        cause -> cause instanceof TruncatedException ? fetch() : Future.failedFuture(cause));
    }

    private boolean needsFetch() {
        return state == null || isStale || offset < 0;
    }

    /** Writes the initial state. Completes with false if the stream is already initialized. */
    public Future<Boolean> initialize(S initial) {
        return writeInitial(StateFrames.state(model.states().serialize(initial)));
    }

    /**
     * Initializes the state from a change, for models that support this. Completes with false if the stream is already
     * initialized.
     */
    public Future<Boolean> initializeWith(U initial) {
        return writeInitial(StateFrames.state(model.changes().serialize(initial)));
    }

    private Future<Boolean> writeInitial(byte[] frame) {
        return run(() -> log.offsetRange()
                .compose(range -> range.tail() > range.start()
                        ? Future.succeededFuture(false)
                        : log.append(frame, range.start()).map(written -> written.isPresent())));
    }

    /**
     * Conditionally writes the changes computed from the current state, and retries on conflict. Skips the write if
     * there are no changes.
     */
    public Future<S> update(Function<? super S, ? extends List<? extends U>> changes) {
        return update(changes, log);
    }

    /** Like {@link #update(Function)}, but appends through another writer of the same stream. */
    public Future<S> update(Function<? super S, ? extends List<? extends U>> changes, RevisionLog writer) {
        UpdateBatch<S, U> batch = new UpdateBatch<>(model);
        Future<S> result = batch.add(changes);
        submit(batch, writer);
        return result;
    }

    /**
     * Like {@link #update(Function)}, but shares an append with other waiting calls of this method, and may therefore overtake
     * other operations. The caller must limit the number of pending calls.
     */
    public Future<S> updateInBatch(Function<? super S, ? extends List<? extends U>> changes) {
        if (openBatch != null) {
            return openBatch.add(changes);
        }
        UpdateBatch<S, U> batch = new UpdateBatch<>(model);
        Future<S> result = batch.add(changes);
        openBatch = batch;
        submit(batch, log);
        return result;
    }

    private void submit(UpdateBatch<S, U> batch, RevisionLog writer) {
        long deadlineNanos = System.nanoTime() + resources.options().deadline().toNanos();
        run(() -> {
                    seal(batch);
                    Future<?> fetched = needsFetch() ? catchUp() : Future.succeededFuture();
                    return fetched.compose(
                            latest -> attempt(batch, writer, deadlineNanos, new Backoff(1, MAX_BACKOFF_MILLIS)));
                })
                .onFailure(cause -> {
                    seal(batch);
                    batch.fail(cause);
                });
    }

    private void seal(UpdateBatch<S, U> batch) {
        if (batch.equals(openBatch)) {
            openBatch = null;
        }
    }

    private Future<Void> attempt(UpdateBatch<S, U> batch, RevisionLog writer, long deadlineNanos, Backoff backoff) {
        UpdateBatch.Plan<S> plan = batch.plan(current());
        if (plan.changes().isEmpty()) {
            batch.complete(plan);
            return Future.succeededFuture();
        }
        if (System.nanoTime() - deadlineNanos > 0) {
            return Future.failedFuture(new UnavailableException(
                    "update of stream " + stream + " timed out: every attempt conflicted with another writer",
                    new WriteConflictException()));
        }
        return writer.append(StateFrames.changes(plan.changes()), offset).compose(written -> {
            if (written.isEmpty()) {
                return resources
                        .loop()
                        .delay(backoff.nextWithJitter())
                        .compose(elapsed -> catchUp())
                        .compose(fetched -> attempt(batch, writer, deadlineNanos, backoff));
            }
            onWritten(plan.after(), written.get());
            batch.complete(plan);
            return attempt(batch, writer, deadlineNanos, backoff);
        });
    }

    /** Returns whether an update failed because all of its attempts conflicted, and therefore had no effect. */
    public static boolean isConflictTimeout(Throwable failure) {
        return failure.getCause() instanceof WriteConflictException;
    }

    /** {@link #awaitChange} may already have applied the entry, and later ones. */
    private void onWritten(S after, long endOffset) {
        if (endOffset > offset) {
            state = after;
            offset = endOffset;
        }
    }

    private byte[] frame(List<? extends U> changes) {
        return StateFrames.changes(changes.stream()
                .map(change -> model.changes().serialize(change))
                .toList());
    }

    /** Writes changes unconditionally. */
    public Future<Void> append(List<? extends U> changes) {
        return changes.isEmpty() ? Future.succeededFuture() : run(() -> log.append(frame(changes)));
    }

    /**
     * Writes a state snapshot and truncates the stream at the previous snapshot. Has no effect if another client writes
     * concurrently.
     */
    public Future<Void> compact() {
        return run(() -> catchUp().compose(fetched -> {
            S latest = current();
            long start = offset;
            byte[] frame = StateFrames.state(model.states().serialize(latest));
            return log.append(frame, start).compose(written -> {
                if (written.isEmpty()) {
                    return Future.succeededFuture();
                }
                onWritten(latest, written.get());
                return log.mark().compose(before -> moveMark(before, start));
            });
        }));
    }

    private Future<Void> moveMark(OptionalLong before, long next) {
        mark = Math.max(before.orElse(0), next);
        if (before.isPresent() && before.getAsLong() >= next) {
            return Future.succeededFuture();
        }
        return log.compareAndSetAttribute(RevisionLog.MARK, before.orElse(RevisionLog.NO_MARK), next)
                .compose(moved ->
                        moved && before.isPresent() ? log.truncate(before.getAsLong()) : Future.succeededFuture());
    }

    private Future<S> catchUp() {
        return log.offsetRange()
                .compose(range -> offset < range.start() ? restart() : readTo(range))
                .compose(read -> {
                    S latest = state;
                    return latest == null || isStale
                            ? Future.<S>failedFuture(
                                    new NotFoundException("state in stream " + stream + " has not been initialized"))
                            : Future.succeededFuture(latest);
                })
                .recover(cause -> {
                    if (cause instanceof TruncatedException) {
                        offset = -1;
                        return catchUp();
                    }
                    return Future.failedFuture(cause);
                });
    }

    /** Restarts reading at the last snapshot, or at the oldest entry if no snapshot is marked. */
    private Future<Void> restart() {
        return log.mark()
                .compose(marked -> log.offsetRange().compose(range -> {
                    isStale = true;
                    mark = marked.orElse(range.start());
                    offset = Math.max(mark, range.start());
                    return readTo(range);
                }));
    }

    private Future<Void> readTo(OffsetRange range) {
        return offset >= range.tail()
                ? Future.succeededFuture()
                : log.read(offset, range.tail(), PAGE_BYTES).compose(page -> {
                    read(page);
                    return readTo(range);
                });
    }

    private void read(SegmentPage page) {
        for (SegmentPage.StoredEvent entry : page.events()) {
            if (entry.nextOffset() - EventFrames.sizeOf(entry.payload()) != offset) {
                continue; // a concurrent read or write has applied it
            }
            try {
                read(entry.payload());
            } catch (RuntimeException e) {
                throw new ProtocolException("invalid state entry in stream " + stream + ": " + e.getMessage(), e);
            }
            offset = entry.nextOffset();
        }
    }

    private void read(ByteBuf payload) {
        StateFrames.Frame frame = StateFrames.read(payload);
        if (frame instanceof StateFrames.State snapshot) {
            state = model.states().deserialize(bytes(snapshot.bytes()));
            isStale = false;
        } else if (frame instanceof StateFrames.Changes changes && state != null && !isStale) {
            List<U> read = changes.all().stream()
                    .map(change -> model.changes().deserialize(bytes(change)))
                    .toList();
            state = model.applyAll(state, read);
        }
    }

    private static ByteBuffer bytes(ByteBuf from) {
        return from.nioBuffer();
    }
}
