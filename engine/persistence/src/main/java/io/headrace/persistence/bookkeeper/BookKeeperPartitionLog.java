/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.Checkpoint;
import io.headrace.engine.log.Done;
import io.headrace.engine.log.LogAppendStats;
import io.headrace.engine.log.LogException;
import io.headrace.engine.log.PartitionLog;
import io.headrace.engine.log.PendingAppends;
import io.headrace.engine.partition.Loop;
import io.headrace.persistence.bookkeeper.LogDescriptor.LedgerRef;
import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.LedgerHandle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A partition log on BookKeeper, valid for one epoch. All state except the {@link OpenLedger} counters is confined to
 * the owner's event loop. Acknowledgements that arrive together are handled in a single task.
 *
 * <p><b>Rollover.</b> The next ledger is created in advance. At a frame boundary, new frames are buffered until the
 * descriptor lists the new ledger with its first frame number and all appends to the old ledger are acknowledged. A
 * non-empty ledger therefore proves that all earlier frames were acknowledged, which lets recovery distinguish a gap
 * (corruption) from an unacknowledged tail. If the next ledger cannot be created or ZooKeeper is unavailable, the log
 * keeps writing to the current ledger and retries later. Ledgers roll over by size and by age, so that a quiet log
 * also releases its space. They also roll over to leave a missing
 * bookie or to span more racks, and after re-replication has closed them.
 *
 * <p><b>Deletion.</b> No ledger is deleted while a previous owner may hold an {@link OwnershipLease}, because bookies
 * forget that a deleted ledger was fenced.
 */
final class BookKeeperPartitionLog implements PartitionLog {
    private static final Logger LOG = LoggerFactory.getLogger(BookKeeperPartitionLog.class);

    /**
     * Rollover size for an old ledger, and while the bookies are low on disk space. It is small because only whole
     * ledgers can be deleted.
     */
    private static final long EARLY_ROLL_BYTES = 1L << 20;

    /** A longer chain is not being truncated, so rolling over by age would free nothing and slow down recovery. */
    private static final int MAX_LEDGERS_FOR_AGE_ROLL = 8;

    /** Below this size, the fixed cost of an entry in the client and the bookies exceeds the cost of its bytes. */
    private static final int MIN_PIPELINED_BYTES = 64 << 10;

    /** Limits the rate of failed attempts to replace a ledger. */
    private static final long REPLACE_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(5);

    // Set when the log is opened.
    private final LogContext context;
    private final Loop loop;
    private final OwnedDescriptor owned;
    private final LedgerChain chain;
    private final LedgerEntryEncoder encoder;
    private final LedgerFrameReader reads;
    private final OwnershipLease lease;

    // Append state.
    private final PendingAppends pending;
    private final AtomicBoolean completionScheduled = new AtomicBoolean();
    private OpenLedger current;

    // Rollover state.
    private @Nullable LedgerHandle next;
    private boolean creating;
    private boolean rolling;
    private boolean nextInDescriptor;
    private final ArrayDeque<ByteBuf> buffered = new ArrayDeque<>();

    /** Size of the current ledger at which a failed ledger creation is retried. */
    private long createAtBytes;

    /** Whether the current ledger must roll over regardless of its size. */
    private boolean isReplacing;

    private long replaceAfterNanos = System.nanoTime();

    /** The view that caused the last replacement. Another attempt with the same bookies would achieve nothing. */
    private BookieView replacedFor = BookieView.UNKNOWN;

    // Deletion state.
    private boolean mayDelete;

    // Failure and shutdown state.
    private boolean failing;
    private @Nullable LogException failure;
    private boolean closed;

    BookKeeperPartitionLog(
            LogContext context, OwnedDescriptor owned, LedgerChain chain, LedgerHandle newLedger, long nextFrame) {
        this.context = context;
        this.loop = context.loop();
        this.owned = owned;
        this.chain = chain;
        this.encoder = new LedgerEntryEncoder(context);
        this.pending = new PendingAppends(context.partition(), nextFrame, System::nanoTime);
        this.current = new OpenLedger(context.ledgers(), encoder, newLedger, nextFrame, this::scheduleCompletion);
        this.reads = new LedgerFrameReader(context, chain, epoch());

        this.lease = new OwnershipLease(context, epoch(), this::onLeaseRenewed, () -> fail(fencedException()));
        this.mayDelete = lease.havePredecessorsExpired();
        context.leases().add(lease);
    }

    @Override
    public long epoch() {
        return owned.current().epoch();
    }

    @Override
    public long firstFrame() {
        return Math.max(chain.firstFrame(), owned.current().truncation());
    }

    @Override
    public long nextFrame() {
        return pending.nextFrame();
    }

    @Override
    public List<Checkpoint> checkpoints() {
        return owned.current().checkpoints();
    }

    @Override
    public void append(long frame, ByteBuf bytes, Callback<Done> appended) {
        assert loop.inLoop();
        if (!pending.add(frame, bytes, appended)) {
            return;
        }
        if (failure != null || failing) {
            bytes.release();
            scheduleCompletion();
            return;
        }

        if (rolling) {
            buffered.add(bytes);
        } else {
            current.append(bytes);
            rollIfFull();
        }
        if (pending.bytes() > context.options().maxPendingBytes()) {
            checkEpochAndFail("log " + name() + " has too many unacknowledged bytes: " + pending.bytes());
        }
    }

    @Override
    public int minPipelinedBytes() {
        return MIN_PIPELINED_BYTES;
    }

    @Override
    public @Nullable LogException failure() {
        return failure;
    }

    @Override
    public void read(long frame, int maxBytes, Callback<List<ByteBuf>> read) {
        assert loop.inLoop();
        if (closed) {
            return;
        }
        Callback<List<ByteBuf>> guardedCallback = Callback.of(
                frames -> {
                    if (closed) {
                        frames.forEach(ByteBuf::release);
                    } else {
                        read.done(frames);
                    }
                },
                whileOpen(read)::failed);
        reads.read(frame, pending.firstFrame(), firstFrame(), maxBytes, guardedCallback);
    }

    @Override
    public void publish(List<Checkpoint> checkpoints, Callback<Done> published) {
        updateDescriptor(descriptor -> descriptor.withCheckpoints(checkpoints), published);
    }

    @Override
    public void truncate(long frame, Callback<Done> truncated) {
        long point = Math.min(frame, pending.firstFrame());
        updateDescriptor(
                descriptor -> descriptor.withTruncation(Math.max(point, descriptor.truncation())),
                Callback.of(
                        done -> {
                            deleteTruncated();
                            truncated.done(done);
                        },
                        truncated::failed));
    }

    @Override
    public long reclaimBelow() {
        return isShortOfSpace() ? current.firstFrame() : 0;
    }

    private boolean isShortOfSpace() {
        return context.space().isLowOnSpace();
    }

    @Override
    public void close() {
        assert loop.inLoop();
        if (!closed) {
            closed = true;
            pending.close();
            releaseResources();
        }
    }

    /**
     * Renews the lease and fails the log if its oldest append has timed out. Called periodically by the store's timer.
     */
    void tick() {
        loop.execute(() -> {
            if (closed || failure != null) {
                return;
            }
            lease.renewIfDue();
            if (!mayDelete && lease.havePredecessorsExpired()) {
                mayDelete = true;
                deleteTruncated();
            }
            if (isShortOfSpace() && !rolling && !failing) {
                // While writers are paused, the ledger would never reach the retry threshold.
                createAtBytes = 0;
                rollIfFull();
            } else if (isDueByAge() && !rolling && !failing) {
                rollIfFull();
            }
            replaceLedgerIfNeeded();
            long oldest = pending.oldestNanos();
            if (oldest != 0 && isOverdue(oldest)) {
                checkEpochAndFail("frame " + pending.firstFrame() + " of log " + name()
                        + " was not acknowledged within " + context.options().appendMillis() + " ms");
            } else if (oldest != 0) {
                // The shared renewal has no callback, so acknowledgements may still be waiting for the lease.
                completeAppends();
            }
        });
    }

    private void onLeaseRenewed() {
        if (!closed) {
            completeAppends();
        }
    }

    /** Returns the append statistics. Thread-safe. */
    LogAppendStats stats() {
        return pending.stats();
    }

    private boolean isOverdue(long nanos) {
        return System.nanoTime() - nanos
                > TimeUnit.MILLISECONDS.toNanos(context.options().appendMillis());
    }

    private String name() {
        return context.partition();
    }

    /** Called on any thread when an append is acknowledged or fails. */
    private void scheduleCompletion() {
        if (completionScheduled.compareAndSet(false, true)) {
            loop.execute(() -> {
                completionScheduled.set(false);
                completeAppends();
            });
        }
    }

    private void completeAppends() {
        if (failure != null) {
            pending.fail(failure);
            return;
        }
        if (!lease.isValid()) {
            lease.renew();
            return;
        }
        int code = current.failure();
        pending.acknowledge(current.durableEnd());
        if (closed || failure != null) {
            return;
        }

        if (code == BKException.Code.LedgerFencedException) {
            // A new owner increments the epoch before fencing, whereas re-replication fences without changing the
            // epoch.
            checkEpochAndFail(
                    "ledger " + current.handle().getId() + " of log " + name() + " was closed while being written");
        } else if (code != BKException.Code.OK) {
            checkEpochAndFail(LedgerClient.toLogException(
                    "appending to ledger " + current.handle().getId(), code));
        } else {
            rollIfReady();
        }
    }

    // ---- Rollover

    private void replaceLedgerIfNeeded() {
        // If a newer owner has closed the ledger, the lease finds out first, so no unused ledger is created.
        if (rolling || failing || !lease.isWatched()) {
            return;
        }
        if (current.isClosedEarly()) {
            checkEpochAndFail(
                    "ledger " + current.handle().getId() + " of log " + name() + " was closed for re-replication");
            return;
        }
        BookieView bookies = context.bookies().view();
        if (next != null && !isReplacing && bookies.canWrite() && bookies.isMissingBookieOf(next.getLedgerMetadata())) {
            // Re-replication would close it before its first use.
            discardNextLedger();
        }
        if (!isReplacing
                && System.nanoTime() - replaceAfterNanos >= 0
                && (current.isClosedExternally()
                        || (!bookies.equals(replacedFor)
                                && bookies.canImprove(current.handle().getLedgerMetadata())))) {
            isReplacing = true;
            replacedFor = bookies;
            discardNextLedger();
        }
        if (isReplacing) {
            rollIfFull();
        }
    }

    private void rollIfFull() {
        LedgerHandle ready = next;
        if (ready == null) {
            if (!creating && (isReplacing || current.bytes() >= Math.max(createAtBytes, rollBytes() / 2))) {
                createNextLedger();
            }
        } else if ((isReplacing || current.bytes() >= rollBytes())
                && context.nodes().isConnected()) {
            rolling = true;
            nextInDescriptor = false;
            LedgerRef ref = new LedgerRef(ready.getId(), nextFrame());
            owned.update(
                    descriptor -> descriptor.withLedgers(append(descriptor.ledgers(), ref)),
                    Callback.of(
                            done -> {
                                nextInDescriptor = true;
                                rollIfReady();
                            },
                            this::onUpdateFailed));
        }
    }

    private long rollBytes() {
        long configured = context.options().rollBytes();
        return LogDescriptor.rollBytes(
                owned.current().ledgers().size(),
                isShortOfSpace() || isDueByAge() ? Math.min(configured, EARLY_ROLL_BYTES) : configured);
    }

    private boolean isDueByAge() {
        return current.bytes() >= EARLY_ROLL_BYTES
                && current.ageMillis() >= context.options().rollMillis()
                && owned.current().ledgers().size() < MAX_LEDGERS_FOR_AGE_ROLL;
    }

    private void createNextLedger() {
        creating = true;
        context.ledgers().create(name(), loop, Callback.of(this::onNextLedgerCreated, cause -> {
            creating = false;
            createAtBytes = current.bytes() + rollBytes() / 4;
            isReplacing = false;
            replacedFor = BookieView.UNKNOWN;
            replaceAfterNanos = System.nanoTime() + REPLACE_BACKOFF_NANOS;
            LOG.warn(
                    "Failed to create a new ledger for log {}, continuing with the current one: {}",
                    name(),
                    cause.getMessage());
        }));
    }

    private void onNextLedgerCreated(LedgerHandle handle) {
        creating = false;
        next = handle;
        if (closed || failure != null) {
            discardNextLedger();
        }
    }

    private void rollIfReady() {
        LedgerHandle ready = next;
        if (!rolling
                || !nextInDescriptor
                || ready == null
                || !current.isDrained()
                || closed
                || failure != null
                || failing) {
            return;
        }
        OpenLedger old = current;
        long firstFrame = nextFrame() - buffered.size();
        current = new OpenLedger(context.ledgers(), encoder, ready, firstFrame, this::scheduleCompletion);
        chain.add(firstFrame, ready);
        next = null;
        rolling = false;
        isReplacing = false;
        createAtBytes = 0;
        while (!buffered.isEmpty()) {
            current.append(buffered.remove());
        }
        // Closing saves the next owner a ledger recovery. It fails harmlessly if ownership has already changed.
        old.close(() -> {});
        if (old.isEmpty()) {
            context.ledgers().deleteAfterLease(old.handle().getId());
        }
        rollIfFull();
    }

    /** Drops an empty predecessor, so that replacements do not lengthen the chain of an idle log. */
    private List<LedgerRef> append(List<LedgerRef> ledgers, LedgerRef last) {
        return Stream.concat(
                        ledgers.stream()
                                .filter(ledger -> ledger.firstFrame() < last.firstFrame()
                                        || ledger.id() != current.handle().getId()),
                        Stream.of(last))
                .toList();
    }

    // ---- Descriptor

    private void updateDescriptor(UnaryOperator<LogDescriptor> edit, Callback<Done> callback) {
        assert loop.inLoop();
        if (closed) {
            return;
        }
        LogException existingFailure = failure;
        if (existingFailure != null) {
            loop.execute(() -> whileOpen(callback).failed(existingFailure));
            return;
        }
        owned.update(edit, whileOpen(Callback.of(callback::done, cause -> {
            if (isFenced(cause)) {
                onUpdateFailed(cause);
            }
            callback.failed(cause);
        })));
    }

    private void deleteTruncated() {
        chain.removeBelow(owned.current().truncation());
        if (!mayDelete) {
            return;
        }
        LogDescriptor descriptor = owned.current();
        for (int i = 0; i < descriptor.ledgers().size() && descriptor.isTruncated(i); i++) {
            LedgerRef ledger = descriptor.ledgers().get(i);
            context.ledgers()
                    .delete(
                            ledger.id(),
                            loop,
                            Callback.of(
                                    done -> removeFromDescriptor(ledger),
                                    cause -> LOG.warn(
                                            "Failed to delete ledger {}, will retry later", ledger.id(), cause)));
        }
    }

    private void removeFromDescriptor(LedgerRef ledger) {
        updateDescriptor(
                descriptor -> descriptor.withLedgers(descriptor.ledgers().stream()
                        .filter(ref -> !ref.equals(ledger))
                        .toList()),
                Callback.of(done -> {}, cause -> {}));
    }

    private <T> Callback<T> whileOpen(Callback<T> callback) {
        return Callback.of(
                value -> {
                    if (!closed) {
                        callback.done(value);
                    }
                },
                cause -> {
                    if (!closed) {
                        callback.failed(cause);
                    }
                });
    }

    // ---- Failure handling

    private LogException fencedException() {
        return new LogException(
                LogException.Kind.FENCED, "log " + name() + " at epoch " + epoch() + " was fenced by a newer owner");
    }

    private static boolean isFenced(Throwable cause) {
        return cause instanceof LogException e && e.kind() == LogException.Kind.FENCED;
    }

    private void checkEpochAndFail(String suspected) {
        checkEpochAndFail(new LogException(LogException.Kind.UNAVAILABLE, suspected));
    }

    /**
     * Fails the log with FENCED if the descriptor has a newer epoch, and with {@code suspected} otherwise. A replaced
     * owner may encounter an unrelated error first, and must not reacquire the log.
     */
    private void checkEpochAndFail(LogException suspected) {
        if (failing) {
            return;
        }
        failing = true;
        context.nodes()
                .read(
                        name(),
                        Callback.of(
                                stored -> loop.execute(() ->
                                        fail(stored.descriptor().epoch() == epoch() ? suspected : fencedException())),
                                cause -> loop.execute(() -> fail(suspected))));
    }

    private void onUpdateFailed(Throwable cause) {
        fail(
                cause instanceof LogException e
                        ? e
                        : new LogException(
                                LogException.Kind.UNAVAILABLE,
                                "failed to update the descriptor of log " + name(),
                                cause));
    }

    private void fail(LogException cause) {
        if (failure == null && !closed) {
            LOG.warn("Log {} failed at epoch {}: {}", name(), epoch(), cause.getMessage());
            failure = cause;
            releaseResources();
            pending.fail(cause);
        }
    }

    private void releaseResources() {

        context.unregister(this);
        context.leases().remove(lease);
        while (!buffered.isEmpty()) {
            buffered.remove().release();
        }

        context.pendingCloses().register();
        current.close(context.pendingCloses()::arriveAndDeregister);
        if (next != null) {
            discardNextLedger();
        }
    }

    /** Closes the empty, pre-created ledger and deletes it unless the descriptor may reference it. */
    private void discardNextLedger() {
        LedgerHandle unused = next;
        next = null;
        if (unused != null) {
            boolean referenced = rolling;
            unused.asyncClose(
                    (rc, handle, ctx) -> {
                        if (!referenced) {
                            context.ledgers().delete(unused.getId(), loop, Callback.of(done -> {}, cause -> {}));
                        }
                    },
                    null);
        }
    }
}
