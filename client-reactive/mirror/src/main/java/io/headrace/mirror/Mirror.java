/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.ConflictException;
import io.headrace.client.HeadraceException;
import io.headrace.client.NotFoundException;
import io.headrace.client.StreamName;
import io.headrace.client.TableName;
import io.headrace.client.spi.mirror.MirrorLoop;
import io.headrace.client.spi.mirror.MirrorSource;
import io.headrace.client.spi.mirror.MirrorTarget;
import io.headrace.codecs.name.Names;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/** Replicates a set of scopes from a source until stopped. Confined to the event loop. */
public final class Mirror {
    private static final Duration MIN_PASS_INTERVAL = Duration.ofMillis(250);
    private static final Duration MAX_PASS_INTERVAL = Duration.ofSeconds(2);

    /** The interval between lag reports. */
    private static final Duration LAG_REPORT_INTERVAL = Duration.ofSeconds(5);

    /**
     * Reports that the target has caught up with the source as of the start of a sync pass.
     *
     * @param changed the streams and tables that changed since the previous pass
     * @param idleTime how long the source has been unchanged
     * @param isFinal whether the pass started after {@link #sealSource} completed
     */
    public record Progress(Set<String> changed, Duration idleTime, boolean isFinal) {}

    private final MirrorRegistry registry;
    private final List<String> scopes;
    private final Consumer<Progress> progress;
    private final SyncPass.AppliedMetadata applied = new SyncPass.AppliedMetadata();
    private Map<StreamName, TargetSnapshot> previousStates = Map.of();
    private long idleSinceNanos = System.nanoTime();
    private boolean isStopped;

    /** The time at which the source was sealed, or 0 if it is not sealed. */
    private long sealedNanos;

    /**
     * Creates a mirror without starting it.
     *
     * @param keepsOpen whether streams sealed on the source remain open on the target
     * @param progress notified after each sync pass
     */
    public Mirror(
            MirrorLoop loop,
            MirrorSource source,
            MirrorTarget target,
            Collection<String> scopes,
            MirrorListener listener,
            boolean keepsOpen,
            Consumer<Progress> progress) {
        this.registry = new MirrorRegistry(loop, source, target, listener, keepsOpen);
        this.scopes = List.copyOf(scopes);
        this.progress = progress;
    }

    /**
     * Starts mirroring. Fails with {@link NotFoundException} if a scope does not exist on the source, or with
     * {@link ConflictException} if the target has a stream with the same name that this mirror does not own. No data is
     * copied in either case.
     */
    public Future<Void> start() {
        List<StreamName> streams = new ArrayList<>();
        return BoundedFanOut.forEach(
                        scopes, scope -> registry.source.streams(scope).map(names -> {
                            names.forEach(name -> streams.add(new StreamName(scope, name)));
                            return null;
                        }))
                .compose(listed -> BoundedFanOut.forEach(
                        streams.stream()
                                .filter(stream -> !Names.isInternalName(stream.name()))
                                .toList(),
                        stream -> registry.target.epoch(stream).mapEmpty()))
                .compose(checked -> BoundedFanOut.forEach(scopes, registry.target::createScope))
                .compose(created ->
                        BoundedFanOut.forEach(scopes, scope -> registry.discover(scope, registry.targetOnly)))
                .onSuccess(listed -> {
                    runPass();
                    reportLag();
                });
    }

    private void reportLag() {
        if (!isStopped) {
            // Failures are ignored because the next report supersedes this one.
            registry.target
                    .reportLags(registry.followers.values().stream()
                            .filter(follower -> !follower.isDeleted())
                            .map(StreamFollower::lag)
                            .toList())
                    .onComplete(done -> {
                        registry.loop.schedule(LAG_REPORT_INTERVAL, this::reportLag);
                    });
        }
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
        new SyncPass(registry, applied)
                .run(scopes)
                .onComplete(
                        changedTables -> {
                            onPassCompleted(startNanos, changedTables);
                            registry.loop.schedule(nextPassDelay(startNanos), this::runPass);
                        },
                        cause -> onPassFailed(startNanos, MirrorLoop.toError(cause)));
    }

    private static Duration nextPassDelay(long startNanos) {
        Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
        Duration delay = elapsed.compareTo(MIN_PASS_INTERVAL) < 0 ? MIN_PASS_INTERVAL : elapsed;
        return delay.compareTo(MAX_PASS_INTERVAL) < 0 ? delay : MAX_PASS_INTERVAL;
    }

    private void onPassFailed(long startNanos, HeadraceException cause) {
        if (isStopped) {
            return;
        }
        String scopeNames = String.join(", ", scopes);
        boolean isTransient = StreamFollower.isTransient(cause);
        if (isTransient) {
            registry.listener.onTransientFailure(scopeNames, String.valueOf(cause.getMessage()));
        } else {
            registry.listener.onPersistentFailure(scopeNames, String.valueOf(cause.getMessage()));
        }
        registry.loop.schedule(
                isTransient ? nextPassDelay(startNanos) : StreamFollower.PERSISTENT_FAILURE_DELAY, this::runPass);
    }

    private void onPassCompleted(long startNanos, Set<String> changed) {
        if (isStopped) {
            return;
        }
        Map<StreamName, TargetSnapshot> currentStates = new HashMap<>();
        for (StreamMirror mirror : registry.streams()) {
            TargetSnapshot state = mirror.cachedState();
            if (state != null) {
                currentStates.put(mirror.stream(), state);
                if (!state.equals(previousStates.get(mirror.stream()))) {
                    changed.add(mirror.stream().toString());
                }
            }
        }
        previousStates = currentStates;
        if (!changed.isEmpty()) {
            idleSinceNanos = System.nanoTime();
        }
        progress.accept(new Progress(
                changed,
                Duration.ofNanos(Math.max(0, startNanos - idleSinceNanos)),
                sealedNanos != 0 && startNanos - sealedNanos > 0));
    }

    /** Seals the source streams. Data written before the seal is still copied. */
    public Future<Void> sealSource() {
        return BoundedFanOut.forEach(registry.followers.keySet(), registry.source::seal)
                .onSuccess(done -> sealedNanos = System.nanoTime());
    }

    /**
     * Opens the target for writes in its current state, without contacting the source. Must be called on the event
     * loop.
     *
     * @return the released streams
     */
    public static Future<List<StreamName>> releaseAsIs(MirrorTarget target, Collection<String> scopes) {
        List<StreamName> owned = new ArrayList<>();
        List<TableName> tables = new ArrayList<>();
        return BoundedFanOut.forEach(scopes, scope -> target.contents()
                        .streams(scope)
                        .compose(names -> BoundedFanOut.forEach(
                                names, name -> addIfOwned(target, new StreamName(scope, name), owned)))
                        .compose(done -> target.contents().tables(scope))
                        .map(names -> {
                            tables.addAll(names);
                            return null;
                        }))
                .compose(done -> BoundedFanOut.forEach(tables, target::release))
                .compose(done -> BoundedFanOut.forEach(owned, target::release))
                .map(owned);
    }

    /** Adds a stream to the list if this mirror owns it. */
    private static Future<Void> addIfOwned(MirrorTarget target, StreamName stream, List<StreamName> owned) {
        return target.epoch(stream)
                .<Void>map(epoch -> {
                    owned.add(stream);
                    return null;
                })
                .recover(cause ->
                        cause instanceof ConflictException ? Future.succeededFuture() : Future.failedFuture(cause));
    }

    /**
     * Stops mirroring and opens the target for writes. Fails with {@link ConflictException}, releasing nothing, if the
     * last bytes of any segment differ between source and target.
     */
    public Future<Void> release() {
        stop();
        return BoundedFanOut.forEach(registry.streams(), StreamMirror::verifyTails)
                .compose(same -> BoundedFanOut.forEach(
                        registry.internalStreams.keySet(), stream -> registry.target.release(stream)))
                .compose(done ->
                        BoundedFanOut.forEach(registry.tables.keySet(), table -> registry.target.release(table)))
                .compose(done ->
                        BoundedFanOut.forEach(registry.followers.keySet(), stream -> registry.target.release(stream)));
    }
}
