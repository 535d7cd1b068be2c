/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.ConflictException;
import io.headrace.client.HeadraceException;
import io.headrace.client.NotFoundException;
import io.headrace.client.RejectedException;
import io.headrace.client.StreamName;
import io.headrace.codecs.name.Names;
import io.headrace.mirror.endpoint.GroupDefinition;
import io.headrace.mirror.endpoint.MirrorSource;
import io.headrace.mirror.endpoint.MirrorTarget;
import io.headrace.mirror.remote.MirrorLoop;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * One sync pass, which brings the target up to date with the source as of the start of the pass. Stream data is copied
 * continuously. Metadata is captured from the source before the data it refers to, and applied to the target after that
 * data:
 *
 * <ol>
 *   <li>Capture each stream's head, mark, configuration and producer sequence numbers.
 *   <li>Capture the bounds of the internal streams, which hold reader group state and watermarks.
 *   <li>List streams, and start mirroring new ones.
 *   <li>Wait for the target to catch up with the source's current data, then apply the captured state in reverse order.
 *   <li>Synchronize the tables.
 *   <li>Delete streams that were missing from the source in both this pass and the previous one.
 * </ol>
 *
 * <p>As a result, no position on the target points beyond its data or into truncated data. If a stream fails, the pass
 * continues without it, its watermarks and its reader groups, and does not truncate the streams that those groups
 * read. If any stream has diverged, the pass ends before it applies metadata. Of a user stream, it keeps only what has changed. Confined to the event loop.
 */
final class SyncPass {
    /** Metadata already applied to the target, used to skip redundant updates. */
    static final class AppliedMetadata {
        private final Map<StreamName, StreamMetadataSnapshot> metadata = new HashMap<>();
        private final Map<StreamName, GroupDefinition> groups = new HashMap<>();
    }

    private final MirrorRegistry registry;
    private final MirrorSource source;
    private final MirrorTarget target;
    private final AppliedMetadata applied;
    private final Map<StreamName, StreamMetadataSnapshot> metadata = new HashMap<>();
    private final Map<StreamName, SourceSnapshot> snapshots = new HashMap<>();
    private final Map<StreamName, GroupDefinition> groups = new HashMap<>();
    private final Map<StreamName, ProducerStateMirror.Snapshot> producers = new HashMap<>();
    private final Set<StreamName> copied = new HashSet<>();
    private final Set<StreamName> targetOnly = new HashSet<>();
    private final Set<String> changed = new TreeSet<>();
    private final PassFailures failures;

    /** The streams in which an outdated reader group on the target may have positions. */
    private final Set<String> retained = new HashSet<>();

    SyncPass(MirrorRegistry registry, AppliedMetadata applied, PassFailures failures) {
        this.failures = failures;
        this.registry = registry;
        this.source = registry.source;
        this.target = registry.target;
        this.applied = applied;
    }

    /**
     * Runs the pass and returns the names of changed tables, deleted streams and streams with unfinished commits. Fails
     * only if a server is unavailable or the source has diverged or lost a scope.
     */
    Future<Set<String>> run(List<String> scopes) {
        return forEach(registry.streams().map(StreamMirror::stream).toList(), this::captureMetadata)
                .compose(done -> forEach(registry.followers.keySet(), this::captureProducers))
                .compose(done -> BoundedFanOut.forEach(
                        registry.internalStreams.values(),
                        mirror -> failures.attempt(mirror.stream().toString(), () -> captureInternalStream(mirror))))
                .compose(done -> BoundedFanOut.forEach(scopes, this::discover))
                .compose(listed -> forEach(registry.followers.keySet(), this::detectCommits))
                .compose(listed -> awaitFollowers())
                .compose(done -> registry.requireNotDiverged(targetOnly))
                .compose(all -> copyInternalStreams())
                .compose(done -> registry.requireNotDiverged(targetOnly))
                .compose(all -> forEach(groups.keySet(), this::copyGroup))
                .compose(done -> BoundedFanOut.forEach(registry.internalStreams.keySet(), this::retainIfGroupFailed))
                .compose(done -> forEach(producers.keySet(), this::applyProducers))
                .compose(done -> forEach(metadata.keySet(), this::applyMetadata))
                .compose(done -> syncTables())
                .compose(done -> registry.requireNotDiverged(targetOnly))
                .compose(done -> BoundedFanOut.forEach(scopes, this::verifyBeforeDeleting))
                .compose(done -> forEach(targetOnly, this::delete))
                .map(done -> {
                    registry.targetOnly.clear();
                    registry.targetOnly.addAll(targetOnly);
                    scopes.forEach(this::reportIncompleteSource);
                    return changed;
                });
    }

    private Future<Void> forEach(Collection<StreamName> streams, Function<StreamName, Future<Void>> call) {
        return BoundedFanOut.forEach(streams, stream -> failures.attempt(stream.toString(), () -> call.apply(stream)));
    }

    private Future<Void> discover(String scope) {
        return registry.continuity
                .verifyId(scope)
                .compose(done -> registry.listNew(scope, targetOnly))
                .compose(added -> registry.follow(scope, added).recover(cause -> onSettingsFailed(scope, cause)))
                .recover(cause -> {
                    HeadraceException error = MirrorLoop.toError(cause);
                    if (error.isRetryable() || error instanceof ConflictException) {
                        return Future.failedFuture(error);
                    }
                    failures.add(scope, new RejectedException("cannot list streams: " + error.getMessage()));
                    return Future.succeededFuture();
                });
    }

    /** A new combined stream conflicts with the copies of deleted streams, so the pass must go on to delete them. */
    private Future<Void> onSettingsFailed(String scope, Throwable cause) {
        HeadraceException error = MirrorLoop.toError(cause);
        if (error.isRetryable()) {
            return Future.failedFuture(error);
        }
        failures.add(error instanceof ConflictException ? scope + "/(settings)" : scope, error);
        return Future.succeededFuture();
    }

    /** Counts an unfinished commit as a write. Ignores failures, because a release repeats the check. */
    private Future<Void> detectCommits(StreamName stream) {
        return source.hasCommittingTransactions(stream)
                .otherwise(false)
                .map(isCommitting -> isCommitting && changed.add(stream.toString()))
                .mapEmpty();
    }

    /** Waits for the user streams, and excludes the internal streams that refer to failed ones. */
    private Future<Void> awaitFollowers() {
        long sinceNanos = System.nanoTime();
        // Streams that have already failed are awaited too, because only the follower can detect divergence.
        Future<Void> caughtUp = BoundedFanOut.forEach(
                registry.followers.values(),
                follower -> follower.awaitCaughtUp(sinceNanos).recover(cause -> {
                    failures.add(follower.mirror().stream().toString(), MirrorLoop.toError(cause));
                    return Future.succeededFuture();
                }));
        return caughtUp.map(all -> {
            for (StreamName stream : registry.followers.keySet()) {
                failures.requireCopied(stream.scope() + '/' + Names.markStream(stream.name()), stream.toString());
            }
            groups.forEach((state, group) -> group.settings()
                    .streams()
                    .keySet()
                    .forEach(stream -> failures.requireCopied(state.toString(), stream)));
            // A stream that is about to be deleted no longer needs to be copied.
            targetOnly.stream()
                    .filter(registry.targetOnly::contains)
                    .forEach(stream -> failures.remove(stream.toString()));
            return null;
        });
    }

    private Future<Void> syncTables() {
        return BoundedFanOut.forEach(
                registry.tables,
                tables -> tables.sync(failures).map(changed::addAll).mapEmpty());
    }

    private void reportIncompleteSource(String scope) {
        for (String resource : source.incomplete(scope)) {
            failures.add(
                    resource,
                    new RejectedException("archive is incomplete: the latest backup failed to copy this; to accept"
                            + " what the archive has, run \"headrace mirror release --source-lost\""));
        }
    }

    /** Passes the result to a consumer, unless the requested resource has been deleted. */
    static <T> Future<Void> ifExists(Future<T> result, Consumer<T> consumer) {
        return result.<Void>map(found -> {
                    consumer.accept(found);
                    return null;
                })
                .recover(cause ->
                        cause instanceof NotFoundException ? Future.succeededFuture() : Future.failedFuture(cause));
    }

    private Future<Void> captureMetadata(StreamName stream) {
        return ifExists(StreamMetadataSnapshot.capture(source, stream), captured -> {
            if (!captured.equals(applied.metadata.get(stream))) {
                metadata.put(stream, captured);
            }
        });
    }

    private Future<Void> captureProducers(StreamName stream) {
        StreamMirror mirror =
                Objects.requireNonNull(registry.followers.get(stream)).mirror();
        return ifExists(mirror.producers().capture(), captured -> {
            if (captured.hasChanges()) {
                producers.put(stream, captured);
            }
        });
    }

    private Future<Void> applyProducers(StreamName stream) {
        ProducerStateMirror.Snapshot captured = Objects.requireNonNull(producers.get(stream));
        return copied.contains(captured.markStream())
                ? ifExists(captured.apply(), done -> {})
                : Future.succeededFuture();
    }

    private Future<Void> captureInternalStream(StreamMirror mirror) {
        StreamName stream = mirror.stream();
        Future<Void> snapshot = ifExists(mirror.pollSource(), found -> snapshots.put(stream, found));
        return Names.isReaderGroupStream(stream.name())
                ? snapshot.compose(done -> ifExists(
                        source.group(stream.scope(), Names.groupOf(stream.name())), group -> groups.put(stream, group)))
                : snapshot;
    }

    /** Copies mark streams last, because replacing a recreated stream also deletes its mark stream. */
    private Future<Void> copyInternalStreams() {
        List<StreamName> marks = new ArrayList<>();
        List<StreamName> others = new ArrayList<>();
        snapshots.keySet().forEach(stream -> (Names.isMarkStream(stream.name()) ? marks : others).add(stream));
        return forEach(others, this::copyInternalStream).compose(done -> forEach(marks, this::copyInternalStream));
    }

    private Future<Void> copyInternalStream(StreamName stream) {
        StreamMirror mirror = registry.internalStreams.get(stream);
        SourceSnapshot snapshot = snapshots.get(stream);
        return mirror == null || snapshot == null
                ? Future.succeededFuture()
                : ifExists(mirror.catchUp(snapshot), done -> copied.add(stream));
    }

    /**
     * Copies a group's configuration, but only if its state stream was copied. The group may have been deleted before
     * that.
     */
    private Future<Void> copyGroup(StreamName stream) {
        GroupDefinition group = groups.get(stream);
        return group == null || !copied.contains(stream) || group.equals(applied.groups.get(stream))
                ? Future.succeededFuture()
                : target.putGroup(stream.scope(), Names.groupOf(stream.name()), group)
                        .onSuccess(done -> applied.groups.put(stream, group));
    }

    private Future<Void> retainIfGroupFailed(StreamName state) {
        if (!Names.isReaderGroupStream(state.name()) || !failures.hasFailed(state.toString())) {
            return Future.succeededFuture();
        }
        Future<GroupDefinition> outdated = target.contents().group(state.scope(), Names.groupOf(state.name()));
        return ifExists(
                        outdated,
                        group -> retained.addAll(group.settings().streams().keySet()))
                .recover(cause -> {
                    // Without its definition, the group may read any stream.
                    registry.followers.keySet().forEach(stream -> retained.add(stream.toString()));
                    return Future.succeededFuture();
                });
    }

    private Future<Void> applyMetadata(StreamName stream) {
        StreamMetadataSnapshot full = Objects.requireNonNull(metadata.get(stream));
        StreamMetadataSnapshot captured = retained.contains(stream.toString()) ? full.withoutTruncation() : full;
        if (Names.isInternalName(stream.name()) && !copied.contains(stream)) {
            return Future.succeededFuture();
        }
        return ifExists(
                captured.applyTo(target, stream, applied.metadata.get(stream)),
                done -> applied.metadata.put(stream, captured));
    }

    private Future<Void> verifyBeforeDeleting(String scope) {
        boolean deletes = targetOnly.stream()
                .anyMatch(stream -> stream.scope().equals(scope) && !registry.foreign.contains(stream));
        return deletes && !failures.hasFailed(scope) ? registry.continuity.verify(scope) : Future.succeededFuture();
    }

    private Future<Void> delete(StreamName stream) {
        if (registry.foreign.contains(stream)) {
            return Future.succeededFuture();
        }
        if (!registry.targetOnly.contains(stream)) {
            changed.add(stream.toString());
            return Future.succeededFuture();
        }
        registry.remove(stream);
        applied.metadata.remove(stream);
        applied.groups.remove(stream);
        return target.delete(stream).recover(cause -> {
            if (cause instanceof ConflictException) {
                registry.foreign.add(stream);
                return Future.succeededFuture();
            }
            return Future.failedFuture(cause);
        });
    }
}
