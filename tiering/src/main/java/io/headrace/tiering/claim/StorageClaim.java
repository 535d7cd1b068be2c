/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.claim;

import io.headrace.platform.DaemonThreads;
import io.headrace.tiering.Callback;
import io.headrace.tiering.CallbackExecutor;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.Done;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.SyncChunkClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies that metadata is at least as recent as the storage it refers to. Without this check, garbage collection
 * would delete chunks referenced only by a newer copy of the metadata.
 *
 * <p>A renewal records a new token first in the metadata and then in the storage. Current metadata therefore contains
 * the storage's newest token, even after a crash, and a stale copy does not. The check precedes each renewal, so a
 * stale copy never catches up. The claim is renewed at startup, periodically, at shutdown and, in a cluster, whenever a
 * partition opens.
 *
 * <p>The metadata also records that the token was stored, which reveals a stale copy of the storage. A copy of either
 * side that was taken after the last renewal looks current, so a process that may have a running predecessor or peer
 * waits for that process's next renewal before it writes a token itself.
 *
 * <p>Thread-safe.
 */
public final class StorageClaim implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(StorageClaim.class);

    /**
     * The default renewal interval. After a crash, metadata that is stale by less than this interval may go undetected.
     */
    public static final Duration RENEWAL_INTERVAL = Duration.ofSeconds(15);

    /** Why a standalone server must not begin to use a storage. It would otherwise appear to have lost all data. */
    public static final String USED_BY_ANOTHER_SERVER =
            "the long-term storage (--tier2) holds the data of another server or cluster:"
                    + " use its data directory, or another storage directory or prefix. If its data directory is lost,"
                    + " see headrace rebuild --help";

    private static final long CLOSE_TIMEOUT_MILLIS = 1_000;
    private static final long POLL_MILLIS = 100;

    /** A listing is not atomic, so it is repeated before a missing token counts as a conflict. */
    private static final int LISTINGS_BEFORE_CONFLICT = 3;

    private final SyncChunkClient storage;
    private final TokenIssuer issuer;
    private final long periodNanos;
    private final Consumer<String> onLoss;
    private final ScheduledExecutorService renewals = newExecutor("storage-claim-renewal");

    /** A separate executor in a cluster, so that stalled storage writes do not delay failover. */
    private final ScheduledExecutorService checks;

    /**
     * Calls that wait for a check: at most two {@code identity} calls per opening partition, and the deletions in flight.
     * A single check completes all of them.
     */
    private final BlockingQueue<Callback<Done>> waiting = new LinkedBlockingQueue<>();

    private final AtomicBoolean renewalQueued = new AtomicBoolean();
    private volatile boolean held;
    private volatile boolean hasListedOwnToken;
    private volatile boolean isClosing;
    private volatile boolean isAwaitingPredecessor;

    /** When the last successful renewal started. No copy can take over for more than one period after that. */
    private volatile long renewedAt;

    private volatile Optional<String> conflict = Optional.empty();
    private volatile Optional<String> failure = Optional.empty();

    /**
     * Creates a claim. It is acquired when the identity of a {@linkplain #guard guarded} storage is first requested.
     *
     * @param storage stores the claim tokens; the caller must close it after closing this claim
     * @param onLoss receives the reason if a conflict is detected after startup
     */
    public StorageClaim(ChunkStorage storage, TokenIssuer issuer, Duration period, Consumer<String> onLoss) {
        this.storage = new SyncChunkClient(storage);
        this.issuer = issuer;
        this.onLoss = onLoss;
        this.periodNanos = period.toNanos();
        this.renewedAt = System.nanoTime() - periodNanos;
        this.checks = issuer instanceof SharedTokenIssuer ? newExecutor("storage-claim-check") : renewals;
        if (issuer instanceof SharedTokenIssuer shared) {
            shared.onRenewalRequest(this::scheduleRenewal);
        }
        var unused = renewals.scheduleWithFixedDelay(
                this::renewInBackground, period.toMillis(), period.toMillis(), TimeUnit.MILLISECONDS);
    }

    private static ScheduledExecutorService newExecutor(String name) {
        return Executors.newSingleThreadScheduledExecutor(DaemonThreads.factory(name));
    }

    /**
     * Returns a view that accepts changes only while this claim is held. Its {@code identity}, which each new owner of a partition requests
     * first, fails with BAD_REQUEST on a conflict.
     */
    public ChunkStorage guard(ChunkStorage guarded) {
        return new GuardedStorage(
                guarded,
                (change, chunk) -> conflict.isPresent() || held
                        ? conflict
                        : Optional.of("storage ownership has not been verified yet")) {
            @Override
            public void identity(CallbackExecutor executor, Callback<String> callback) {
                afterCheck(() -> super.identity(executor, callback), executor, callback);
            }

            @Override
            public void delete(String chunk, CallbackExecutor executor, Callback<Done> callback) {
                if (held && conflict.isEmpty() && isRenewalOverdue()) {
                    afterCheck(() -> super.delete(chunk, executor, callback), executor, callback);
                } else {
                    super.delete(chunk, executor, callback);
                }
            }
        };
    }

    private void afterCheck(Runnable call, CallbackExecutor executor, Callback<?> callback) {
        waiting.add(Callback.of(done -> call.run(), cause -> executor.execute(() -> callback.failed(cause))));
        try {
            checks.execute(this::completeWaiters);
        } catch (RejectedExecutionException closed) {
            drainWaiters()
                    .forEach(caller -> caller.failed(
                            new StorageException(StorageException.Kind.UNAVAILABLE, "the storage is closed")));
        }
    }

    /** Returns whether a copy may have taken over, as after a suspension or a storage outage. */
    private boolean isRenewalOverdue() {
        return issuer.lock().isPresent() && System.nanoTime() - renewedAt >= periodNanos;
    }

    /** Returns whether the claim is waiting to see if the previous holder is still running. The server must not serve yet. */
    public boolean isAwaitingPredecessor() {
        return isAwaitingPredecessor;
    }

    /** Returns whether the claim is unverified, and its previous holder may still be running elsewhere. Blocks. */
    public boolean mayBeCopyOfRunningServer() {
        return !held && issuer.wasHeldUnderAnotherLock();
    }

    /**
     * Verifies that this process uses the same storage as the others that share the claim, and not a copy. Call before
     * the claim is acquired. Blocks until one of them renews the claim or all have stopped, for at most three periods.
     *
     * @param identityCheck receives the storage's identity, and throws if the metadata belongs to an unrelated storage
     * @param hasPeers returns whether any other process is running
     * @throws StorageException BAD_REQUEST on a conflict, or if only this process can write to the storage
     */
    public void join(IdentityCheck identityCheck, PeerCheck hasPeers) throws InterruptedException {
        verifyMetadata();
        identityCheck.verify(storage.identity());
        if (awaitPeer(hasPeers)) {
            return;
        }
        // A full storage explains the silence, and must not prevent a restart.
        if (!isWritable()) {
            LOG.warn("Long-term storage is not writable; cannot verify that all nodes use the same storage");
        } else if (!awaitPeer(hasPeers)) {
            throw reject("the running nodes do not write to this long-term storage (--tier2), so it may be a copy of"
                    + " theirs: use their storage, restore their access to it, or stop them first");
        }
    }

    /**
     * Replaces {@link #join} for a process that restarts while the storage is unavailable, and that has joined the same storage
     * before. It continues like its running peers: each later check detects a conflict, and reports it as a loss.
     */
    public void resume() {
        held = true;
        failure = Optional.of("it was unavailable when this node started");
        scheduleRenewal();
    }

    /** Returns false if peers are running, but none has renewed the claim in this storage in time. */
    private boolean awaitPeer(PeerCheck hasPeers) throws InterruptedException {
        long issued = ((SharedTokenIssuer) issuer).requestRenewal();
        long start = System.nanoTime();
        while (newestGeneration(verify()) <= issued && hasPeers.test()) {
            if (!pauseForRenewal(start)) {
                return false;
            }
        }
        return true;
    }

    private boolean isWritable() {
        String probe = ClaimToken.directory(issuer.owner()) + "probe-" + UUID.randomUUID();
        try {
            storage.put(probe, "");
            storage.delete(probe);
            return true;
        } catch (StorageException e) {
            LOG.debug("Failed to write {}", probe, e);
            return false;
        }
    }

    private StorageException reject(String reason) {
        conflict = Optional.of(reason);
        return new StorageException(StorageException.Kind.BAD_REQUEST, reason);
    }

    /** See {@link #join}. */
    public interface IdentityCheck {
        void verify(String identity) throws InterruptedException;
    }

    /** See {@link #join}. */
    public interface PeerCheck {
        boolean test() throws InterruptedException;
    }

    /** Pauses briefly, or returns false if a running process would have renewed the claim since {@code start}. */
    private boolean pauseForRenewal(long start) throws InterruptedException {
        if (System.nanoTime() - start > periodNanos + periodNanos / 3) {
            return false;
        }
        TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        return true;
    }

    /** Fails with a conflict if the previous holder, which did not shut down cleanly, renews the claim again. */
    private void awaitPredecessor() {
        LOG.info(
                "The previous run did not stop cleanly; watching long-term storage to verify that it is not running elsewhere");
        isAwaitingPredecessor = true;
        try {
            for (long start = System.nanoTime(); pauseForRenewal(start); ) {
                if (isClosing) {
                    throw new StorageException(StorageException.Kind.UNAVAILABLE, "the storage is closed");
                }
                verify();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StorageException(StorageException.Kind.UNAVAILABLE, "interrupted while watching the storage", e);
        } finally {
            isAwaitingPredecessor = false;
        }
    }

    /**
     * Returns the reason why this metadata must not use the storage, if a conflict was detected. A conflict is
     * permanent.
     */
    public Optional<String> conflict() {
        return conflict;
    }

    /**
     * Returns the error message if the last renewal failed. This reveals a storage outage even while no data is being
     * written.
     */
    public Optional<String> failure() {
        return failure;
    }

    private List<Callback<Done>> drainWaiters() {
        List<Callback<Done>> callers = new ArrayList<>();
        waiting.drainTo(callers);
        return callers;
    }

    private void completeWaiters() {
        List<Callback<Done>> callers = drainWaiters();
        if (callers.isEmpty()) {
            return;
        }
        try {
            acquire();
        } catch (StorageException e) {
            callers.forEach(caller -> caller.failed(e));
            if (held) {
                conflict.ifPresent(onLoss);
            }
            return;
        }
        callers.forEach(caller -> caller.done(Done.DONE));
    }

    private void acquire() {
        if (issuer instanceof SharedTokenIssuer) {
            // Shared metadata can be replaced while this process runs, so it is checked every time.
            verify();
            held = true;
            scheduleRenewal();
        } else if (!held || conflict.isPresent()) {
            try {
                renew();
            } catch (StorageException e) {
                if (e.kind() != StorageException.Kind.FULL) {
                    throw e;
                }
                // Only deletions free space, so a full storage is used without a new token.
                verify();
            }
            held = true;
        } else if (isRenewalOverdue()) {
            verify();
        }
    }

    private void scheduleRenewal() {
        if (renewalQueued.compareAndSet(false, true)) {
            try {
                renewals.execute(this::renewInBackground);
            } catch (RejectedExecutionException e) {
                LOG.debug("Skipping renewal because the storage claim is closed", e);
            }
        }
    }

    private void renewInBackground() {
        renewalQueued.set(false);
        if (!held && issuer instanceof SharedTokenIssuer) {
            // Startup is still in progress. A token in an unverified storage would make the correct one look outdated.
            return;
        }
        try {
            renew();
            failure = Optional.empty();
        } catch (StorageException e) {
            failure = Optional.ofNullable(e.getMessage());
            LOG.debug("Failed to renew the storage claim", e);
        }
        if (!renewals.isShutdown()) {
            conflict.ifPresent(onLoss);
        }
    }

    /** Verifies that neither the metadata nor the storage is outdated, and returns the stored tokens. */
    private NavigableSet<ClaimToken> verify() {
        if (!(issuer instanceof SharedTokenIssuer shared)) {
            return verifyMetadata();
        }
        long confirmed = shared.confirmedGeneration();
        for (int misses = 0; misses < LISTINGS_BEFORE_CONFLICT; ) {
            NavigableSet<ClaimToken> stored = verifyMetadata();
            if (newestGeneration(stored) >= confirmed) {
                return stored;
            }
            // A listing is not atomic. A token is certain to appear only if no newer one was confirmed meanwhile.
            long latest = shared.confirmedGeneration();
            misses = latest == confirmed ? misses + 1 : 0;
            confirmed = latest;
        }
        throw reject("the long-term storage (--tier2) is an outdated copy: it lacks generation " + confirmed
                + " of the cluster's claim, so it may lack events. Use the current storage, or stop all nodes and"
                + " complete the copy. To accept the loss, stop all nodes and create the empty file "
                + ClaimToken.directory(issuer.owner())
                + ClaimToken.create(confirmed).name() + " in the storage");
    }

    private static long newestGeneration(NavigableSet<ClaimToken> tokens) {
        return tokens.isEmpty() ? 0 : tokens.last().generation();
    }

    /**
     * Verifies the newest stored token and returns all tokens. Older tokens are not checked, because they may have
     * arrived late from a request that timed out.
     */
    private NavigableSet<ClaimToken> verifyMetadata() {
        throwIfConflict();
        NavigableSet<ClaimToken> stored = ClaimToken.list(storage, issuer.owner());
        findConflict(storage, issuer, stored).ifPresent(reason -> {
            throw reject(reason);
        });
        throwIfConflict();
        return stored;
    }

    /** Returns why the issuer's metadata could not claim the storage, if so. Writes nothing. Blocks. */
    public static Optional<String> findConflict(ChunkStorage storage, TokenIssuer issuer) {
        SyncChunkClient client = new SyncChunkClient(storage);
        return findConflict(client, issuer, ClaimToken.list(client, issuer.owner()));
    }

    private static Optional<String> findConflict(
            SyncChunkClient storage, TokenIssuer issuer, NavigableSet<ClaimToken> stored) {
        if (!stored.isEmpty() && !issuer.hasIssued(stored.last())) {
            return Optional.of(issuer.describeConflict(stored.last()));
        } else if (stored.isEmpty() && ArchiveClaim.isArchive(storage)) {
            return Optional.of(
                    "the storage contains a backup archive: use another directory or prefix. To restore the archive, see headrace mirror --help");
        } else if (stored.isEmpty()
                && issuer.lock().isPresent()
                && !ClaimToken.newestByPeer(storage).isEmpty()) {
            return Optional.of(USED_BY_ANOTHER_SERVER);
        }
        return Optional.empty();
    }

    private void throwIfConflict() {
        conflict.ifPresent(reason -> {
            throw new StorageException(StorageException.Kind.BAD_REQUEST, reason);
        });
    }

    private void renew() {
        NavigableSet<ClaimToken> previous = verify();
        if (!held
                && !previous.isEmpty()
                && issuer.lock().filter(previous.last()::isHeldByOtherThan).isPresent()) {
            awaitPredecessor();
        }
        long start = System.nanoTime();
        String directory = ClaimToken.directory(issuer.owner());
        ClaimToken token = issuer.issue(isClosing);
        storage.put(directory + token.name(), "");
        // Shared tokens are recognized by generation alone, so a second listing would show no more than the next check.
        if (!(issuer instanceof SharedTokenIssuer) || !hasListedOwnToken) {
            verifyAfterWriting(token, previous);
            hasListedOwnToken = true;
        }
        renewedAt = start;
        try {
            issuer.confirm(token);
            previous.headSet(token).forEach(older -> storage.delete(directory + older.name()));
        } catch (StorageException e) {
            LOG.debug("Failed to retire old tokens; retrying at the next renewal", e);
        }
    }

    private void verifyAfterWriting(ClaimToken token, NavigableSet<ClaimToken> previous) {
        String directory = ClaimToken.directory(issuer.owner());
        // Two copies may have passed the check concurrently. At least one of them now sees the other's token.
        NavigableSet<ClaimToken> stored = listAfterWriting(token);
        for (ClaimToken added : previous.isEmpty() ? stored : stored.tailSet(previous.last(), false)) {
            if (!added.equals(token) && !issuer.hasIssued(added)) {
                conflict = Optional.of(issuer.describeConflict(added));
                // Remove this token so that the other copy is not rejected as well.
                storage.delete(directory + token.name());
                throwIfConflict();
            }
        }
    }

    /** Fails if the storage hides new files, because every check of the claim relies on listings. */
    private NavigableSet<ClaimToken> listAfterWriting(ClaimToken token) {
        for (int attempt = 0; attempt < LISTINGS_BEFORE_CONFLICT; attempt++) {
            NavigableSet<ClaimToken> stored = ClaimToken.list(storage, issuer.owner());
            // Another node may already have replaced the token.
            if (newestGeneration(stored) >= token.generation()) {
                return stored;
            }
        }
        String name = ClaimToken.directory(issuer.owner()) + token.name();
        String reason =
                "the storage does not list " + name + " after writing it: use a storage with consistent listings";
        storage.delete(name);
        throw held ? new StorageException(StorageException.Kind.UNAVAILABLE, reason) : reject(reason);
    }

    /**
     * Renews the claim a final time, to invalidate metadata copies taken while this process was running. Blocks for up
     * to one second.
     */
    @Override
    public void close() {
        isClosing = true;
        if (held) {
            scheduleRenewal();
        }
        checks.shutdown();
        renewals.shutdown();
        try {
            if (!renewals.awaitTermination(CLOSE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)) {
                LOG.debug("Final renewal of the storage claim timed out");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
