/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.claim;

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
 * <p>Thread-safe.
 */
public final class StorageClaim implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(StorageClaim.class);

    /**
     * The default renewal interval. After a crash, metadata that is stale by less than this interval may go undetected.
     */
    public static final Duration RENEWAL_INTERVAL = Duration.ofSeconds(15);

    private static final long CLOSE_TIMEOUT_MILLIS = 1_000;

    private final SyncChunkClient storage;
    private final TokenIssuer issuer;
    private final Consumer<String> onLoss;
    private final ScheduledExecutorService renewals = newExecutor("storage-claim-renewal");

    /** A separate executor in a cluster, so that stalled storage writes do not delay failover. */
    private final ScheduledExecutorService checks;

    /** Pending {@code identity} calls, at most two per opening partition. A single check completes all of them. */
    private final BlockingQueue<Callback<Done>> waiting = new LinkedBlockingQueue<>();

    private final AtomicBoolean renewalQueued = new AtomicBoolean();
    private volatile boolean held;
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
        this.checks = issuer.isShared() ? newExecutor("storage-claim-check") : renewals;
        var unused = renewals.scheduleWithFixedDelay(
                this::renewInBackground, period.toMillis(), period.toMillis(), TimeUnit.MILLISECONDS);
    }

    private static ScheduledExecutorService newExecutor(String name) {
        return Executors.newSingleThreadScheduledExecutor(task -> {
            Thread thread = new Thread(task, name);
            thread.setDaemon(true);
            return thread;
        });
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
                waiting.add(Callback.of(
                        done -> super.identity(executor, callback),
                        cause -> executor.execute(() -> callback.failed(cause))));
                try {
                    checks.execute(StorageClaim.this::completeWaiters);
                } catch (RejectedExecutionException closed) {
                    drainWaiters()
                            .forEach(caller -> caller.failed(
                                    new StorageException(StorageException.Kind.UNAVAILABLE, "the storage is closed")));
                }
            }
        };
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
        if (issuer.isShared()) {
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

    /**
     * Verifies the newest stored token and returns all tokens. Older tokens are not checked, because they may have
     * arrived late from a request that timed out.
     */
    private NavigableSet<ClaimToken> verify() {
        throwIfConflict();
        NavigableSet<ClaimToken> stored = ClaimToken.list(storage, issuer.owner());
        if (!stored.isEmpty() && !issuer.hasIssued(stored.last())) {
            conflict = Optional.of(issuer.describeConflict(stored.last()));
        } else if (stored.isEmpty() && ArchiveClaim.isArchive(storage)) {
            conflict = Optional.of(
                    "the storage contains a backup archive: use another directory or prefix. To restore the archive, see headrace mirror --help");
        }
        throwIfConflict();
        return stored;
    }

    private void throwIfConflict() {
        conflict.ifPresent(reason -> {
            throw new StorageException(StorageException.Kind.BAD_REQUEST, reason);
        });
    }

    private void renew() {
        NavigableSet<ClaimToken> previous = verify();
        String directory = ClaimToken.directory(issuer.owner());
        ClaimToken token = issuer.issue();
        storage.put(directory + token.name(), "");
        // Two copies may have passed the check concurrently. At least one of them now sees the other's token.
        NavigableSet<ClaimToken> stored = ClaimToken.list(storage, issuer.owner());
        for (ClaimToken added : previous.isEmpty() ? stored : stored.tailSet(previous.last(), false)) {
            if (!added.equals(token) && !issuer.hasIssued(added)) {
                conflict = Optional.of(issuer.describeConflict(added));
                // Remove this token so that the other copy is not rejected as well.
                storage.delete(directory + token.name());
                throwIfConflict();
            }
        }
        try {
            previous.headSet(token).forEach(older -> storage.delete(directory + older.name()));
            issuer.retireBefore(token);
        } catch (StorageException e) {
            LOG.debug("Failed to delete old tokens; retrying at the next renewal", e);
        }
    }

    /**
     * Renews the claim a final time, to invalidate metadata copies taken while this process was running. Blocks for up
     * to one second.
     */
    @Override
    public void close() {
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
