/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.ConflictException;
import io.headrace.client.HeadraceException;
import io.headrace.client.NotFoundException;
import io.headrace.client.StreamName;
import io.headrace.codecs.name.Names;
import io.headrace.mirror.endpoint.Lag;
import io.headrace.mirror.endpoint.MirrorSource;
import io.headrace.mirror.endpoint.MirrorTarget;
import io.headrace.mirror.remote.MirrorLoop;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/** Replicates a set of scopes from a source until stopped. Confined to the event loop. */
public final class Mirror {
    private static final Duration MIN_PASS_INTERVAL = Duration.ofMillis(250);
    private static final Duration MAX_PASS_INTERVAL = Duration.ofSeconds(2);
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    /** The interval between lag reports. */
    private static final Duration LAG_REPORT_INTERVAL = Duration.ofSeconds(5);

    /** The target keeps no more. */
    private static final int MAX_REPORTED_LAGS = 1_000;

    /**
     * Reports that the target has caught up with the source as of the start of a sync pass, except for any failures.
     *
     * @param changed the streams and tables that changed since the previous pass; empty after the first pass
     * @param idleTime how long the source has been unchanged
     * @param isFinal whether the pass started after {@link #sealSource} completed
     * @param failures one line for each scope, stream or table that cannot be copied, with its name and the reason
     */
    public record Progress(Set<String> changed, Duration idleTime, boolean isFinal, List<String> failures) {}

    private final MirrorRegistry registry;
    private final MirrorSelection selection;
    private final PreflightCheck preflight;
    private final MirrorFailureTracker failureTracker;
    private final Consumer<Progress> progress;
    private final SyncPass.AppliedMetadata applied = new SyncPass.AppliedMetadata();
    private long idleSinceNanos = System.nanoTime();
    private boolean isStopped;
    private boolean isFirstPass = true;

    /** Whether the previous pass could not be completed for a reason that is not transient. */
    private boolean wasRejected;

    /** The running or latest pass, with its failures. */
    private Future<PassFailures> currentPass = Future.succeededFuture(new PassFailures());

    /** The time at which the source was sealed, or 0 if it is not sealed. */
    private long sealedNanos;

    /**
     * Creates a mirror without starting it.
     *
     * @param progress notified after each sync pass, unless it has failures that a retry may resolve
     */
    public Mirror(
            MirrorLoop loop,
            MirrorSource source,
            MirrorTarget target,
            MirrorSelection selection,
            MirrorListener listener,
            Consumer<Progress> progress) {
        this.registry = new MirrorRegistry(loop, source, target, selection, listener);
        this.selection = selection;
        this.preflight = new PreflightCheck(source, target, listener);
        this.failureTracker = new MirrorFailureTracker(listener);
        this.progress = progress;
    }

    /**
     * Starts mirroring. Fails with {@link NotFoundException} if the source lacks part of the selection, or with
     * {@link ConflictException} if the target has a stream with the same name that this mirror does not own, or if the
     * source has lost a scope that the target holds. Nothing is changed in these cases.
     */
    public Future<Void> start() {
        List<String> scopes = selection.scopes();
        return preflight
                .run(selection)
                .compose(checked -> BoundedFanOut.forEach(scopes, registry.continuity::verify))
                .compose(checked -> BoundedFanOut.forEach(registry.tables, TableMirror::prepare))
                .compose(checked -> BoundedFanOut.forEach(scopes, registry.target::createScope))
                .compose(created -> BoundedFanOut.forEach(registry.tables, TableMirror::claim))
                .compose(created -> BoundedFanOut.forEach(
                        scopes,
                        scope -> registry.listNew(scope, registry.targetOnly)
                                .compose(added -> registry.follow(scope, added))))
                .onSuccess(listed -> {
                    runPass();
                    reportLag();
                });
    }

    private void reportLag() {
        if (!isStopped) {
            // Failures are ignored because the next report supersedes this one.
            registry.target.reportLags(largestLags()).onComplete(done -> {
                registry.loop.schedule(LAG_REPORT_INTERVAL, this::reportLag);
            });
        }
    }

    private List<Lag> largestLags() {
        Queue<Lag> largest =
                new PriorityQueue<>(Comparator.comparing(Lag::behind).thenComparingLong(Lag::missingBytes));
        for (StreamFollower follower : registry.followers.values()) {
            if (!follower.isDeleted() && largest.add(follower.lag()) && largest.size() > MAX_REPORTED_LAGS) {
                largest.remove();
            }
        }
        return List.copyOf(largest);
    }

    /** Stops mirroring. In-flight operations may still take effect. */
    public void stop() {
        isStopped = true;
        registry.followers.values().forEach(StreamFollower::stop);
    }

    private void runPass() {
        if (isStopped) {
            return;
        }
        long startNanos = System.nanoTime();
        PassFailures failures = new PassFailures();
        Future<Void> pass = new SyncPass(registry, applied, failures)
                .run(selection.scopes())
                .compose(changed -> registry.requireNotDiverged(registry.targetOnly)
                        .compose(done -> completePass(startNanos, changed, failures)));
        currentPass = pass.map(failures);
        pass.onFailure(cause -> onPassFailed(MirrorLoop.toError(cause)))
                .onComplete(result -> registry.loop.schedule(
                        result.succeeded() && failures.all().isEmpty() ? nextPassDelay(startNanos) : RETRY_INTERVAL,
                        this::runPass));
    }

    private static Duration nextPassDelay(long startNanos) {
        Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
        Duration delay = elapsed.compareTo(MIN_PASS_INTERVAL) < 0 ? MIN_PASS_INTERVAL : elapsed;
        return delay.compareTo(MAX_PASS_INTERVAL) < 0 ? delay : MAX_PASS_INTERVAL;
    }

    private void onPassFailed(HeadraceException cause) {
        if (isStopped) {
            return;
        }
        String scopeNames = String.join(", ", selection.scopes());
        boolean isTransient = MirrorFailureTracker.isTransient(cause);
        if (isTransient) {
            registry.listener.onTransientFailure(scopeNames, String.valueOf(cause.getMessage()));
        } else if (wasRejected) {
            progress.accept(
                    new Progress(Set.of(), Duration.ZERO, false, List.of(scopeNames + ": " + cause.getMessage())));
        }
        wasRejected = !isTransient;
    }

    private Future<Void> completePass(long startNanos, Set<String> changed, PassFailures failures) {
        trackChanges(changed);
        if (isStopped || !failureTracker.update(failures, startNanos)) {
            return Future.succeededFuture();
        }
        selection
                .scopes()
                .forEach(scope -> registry.target.setIncomplete(
                        scope, failures.inScope(scope).keySet()));
        return registry.target.complete().onSuccess(done -> {
            wasRejected = false;
            progress.accept(new Progress(
                    changed,
                    Duration.ofNanos(Math.max(0, startNanos - idleSinceNanos)),
                    sealedNanos != 0 && startNanos - sealedNanos > 0,
                    failures.describe()));
        });
    }

    /** Adds the streams that changed since the previous pass, and restarts the idle time if anything did. */
    private void trackChanges(Set<String> changed) {
        List<StreamMirror> copied =
                registry.streams().filter(StreamMirror::takeChange).toList();
        if (!copied.isEmpty() || !changed.isEmpty()) {
            idleSinceNanos = System.nanoTime();
        }
        if (isFirstPass) {
            // Catching up does not indicate that anything is writing to the source.
            changed.clear();
            isFirstPass = false;
        } else {
            copied.forEach(mirror -> changed.add(mirror.stream().toString()));
        }
    }

    /** Seals the open source streams, but not their copies. Data written before the seal is still copied. */
    public Future<Void> sealSource() {
        // Every attempt ends before a failure is returned, so that each rejected one is undone on the target.
        PassFailures failures = new PassFailures();
        return preflight
                .warnBeforeCutover(registry.followers.keySet())
                .compose(done -> BoundedFanOut.forEach(
                        registry.followers.values().stream()
                                .map(StreamFollower::mirror)
                                // Sealing would end the combination. Only its sources can write to it.
                                .filter(mirror -> !registry.isCombinedStream(mirror.stream()))
                                .toList(),
                        mirror -> failures.attempt(mirror.stream().toString(), mirror::sealSource)))
                .compose(done -> requireNoFailures(failures))
                .onSuccess(done -> sealedNanos = System.nanoTime());
    }

    /**
     * Stops mirroring and opens the target for writes. Fails with {@link ConflictException}, releasing nothing, if the
     * last bytes of any segment differ between source and target, if anything could not be copied, or if the source
     * is found to have acknowledged writes that the target lacks.
     */
    public Future<Void> release() {
        isStopped = true;
        MirrorTarget target = registry.target;
        boolean isRecovery = registry.source.isBackup();
        return currentPass
                .andThen(ended -> stop())
                .compose(this::finishTables)
                .compose(done -> preflight.warnBeforeCutover(registry.followers.keySet()))
                .compose(done -> BoundedFanOut.forEach(registry.streams().toList(), StreamMirror::verifyTails))
                .compose(same -> finishStreams())
                .compose(same -> BoundedFanOut.forEach(
                        selection.scopes(),
                        scope -> TargetRecovery.releaseScope(target, scope, isRecovery, registry.listener::onWarning)))
                .compose(same -> BoundedFanOut.forEach(
                        registry.internalStreams.keySet(), stream -> target.release(stream, isRecovery)))
                .compose(done -> BoundedFanOut.forEach(
                        selection.scopes(), scope -> TableMirror.release(target, scope, new ArrayList<>())))
                .compose(done -> BoundedFanOut.forEach(
                        registry.followers.keySet(), stream -> target.release(stream, isRecovery)));
    }

    /** Copies the table changes that a regular pass can miss. Only a second scan can tell them from ongoing writes. */
    private Future<Void> finishTables(PassFailures failures) {
        return rescanTables(failures)
                .compose(changed -> changed.isEmpty() ? Future.succeededFuture(changed) : rescanTables(failures))
                .compose(Mirror::requireUnchanged);
    }

    private Future<Set<String>> rescanTables(PassFailures failures) {
        Set<String> changed = new TreeSet<>();
        registry.tables.forEach(TableMirror::invalidate);
        return registry.requireNotDiverged(registry.targetOnly)
                .compose(done -> BoundedFanOut.forEach(
                        registry.tables,
                        tables -> tables.sync(failures).map(changed::addAll).mapEmpty()))
                .compose(done -> requireNoFailures(failures))
                .map(changed);
    }

    /** Verifies that the target has all events. Sequence numbers that are captured just before are then exact. */
    private Future<Void> finishStreams() {
        List<ProducerStateMirror.Snapshot> producers = new ArrayList<>();
        return BoundedFanOut.forEach(
                        registry.followers.values(),
                        follower ->
                                SyncPass.ifExists(follower.mirror().producers().capture(), captured -> {
                                    if (captured.hasChanges()) {
                                        producers.add(captured);
                                    }
                                }))
                .compose(captured -> findIncompleteStreams())
                .compose(Mirror::requireUnchanged)
                .compose(same -> BoundedFanOut.forEach(producers, ProducerStateMirror.Snapshot::apply));
    }

    /** Returns the user streams that were created or written after their last copy. */
    private Future<Set<String>> findIncompleteStreams() {
        Set<String> incomplete = new TreeSet<>();
        return BoundedFanOut.forEach(
                        selection.scopes(),
                        scope -> BoundedFanOut.forEachStream(
                                registry.source,
                                scope,
                                stream -> hasAllEvents(stream)
                                        .map(hasAll -> hasAll || incomplete.add(stream.toString()))
                                        .mapEmpty()))
                .map(incomplete);
    }

    private Future<Boolean> hasAllEvents(StreamName stream) {
        StreamFollower follower = registry.followers.get(stream);
        return follower == null
                ? Future.succeededFuture(Names.isInternalName(stream.name()))
                : follower.mirror().hasAllEvents();
    }

    private static Future<Void> requireUnchanged(Set<String> changed) {
        return changed.isEmpty()
                ? Future.succeededFuture()
                : Future.failedFuture(new ConflictException("nothing was released: the source has new writes to "
                        + String.join(", ", changed) + "; stop the writers and repeat the release"));
    }

    private static Future<Void> requireNoFailures(PassFailures failures) {
        return failures.all().isEmpty()
                ? Future.succeededFuture()
                : Future.failedFuture(
                        new ConflictException("nothing was released: " + String.join("; ", failures.describe())));
    }
}
