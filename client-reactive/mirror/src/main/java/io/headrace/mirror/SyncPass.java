/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.ConflictException;
import io.headrace.client.NotFoundException;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.TableName;
import io.headrace.client.spi.mirror.GroupDefinition;
import io.headrace.client.spi.mirror.MirrorSource;
import io.headrace.client.spi.mirror.MirrorTarget;
import io.headrace.codecs.name.Names;
import io.headrace.codecs.name.SegmentName;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * One sync pass, which brings the target up to date with the source as of the start of the pass. Stream data is copied
 * continuously. Metadata is captured from the source before the data it refers to, and applied to the target after that
 * data:
 *
 * <ol>
 *   <li>Capture each stream's head, mark and configuration.
 *   <li>Capture the bounds of the internal streams, which hold reader group state and watermarks.
 *   <li>List streams and tables, and start mirroring new ones.
 *   <li>Wait for the target to catch up with the source's current data, then apply the captured state in reverse order.
 *   <li>Delete streams and tables that were missing from the source in both this pass and the previous one.
 * </ol>
 *
 * <p>As a result, no position on the target points beyond its data or into truncated data. Confined to the event loop.
 */
final class SyncPass {
    private record CapturedMetadata(Map<Long, Long> head, Optional<Long> mark, StreamConfiguration settings) {}

    /** Metadata already applied to the target, used to skip redundant updates. */
    static final class AppliedMetadata {
        private final Map<StreamName, CapturedMetadata> metadata = new HashMap<>();
        private final Map<StreamName, GroupDefinition> groups = new HashMap<>();
    }

    private final MirrorRegistry registry;
    private final MirrorSource source;
    private final MirrorTarget target;
    private final AppliedMetadata applied;
    private final Map<StreamName, CapturedMetadata> metadata = new HashMap<>();
    private final Map<StreamName, SourceSnapshot> snapshots = new HashMap<>();
    private final Map<StreamName, GroupDefinition> groups = new HashMap<>();
    private final Set<StreamName> copied = new HashSet<>();
    private final Set<Object> targetOnly = new HashSet<>();
    private final Set<String> changedTables = new TreeSet<>();

    SyncPass(MirrorRegistry registry, AppliedMetadata applied) {
        this.registry = registry;
        this.source = registry.source;
        this.target = registry.target;
        this.applied = applied;
    }

    /** Runs the pass and returns the names of the tables that changed. */
    Future<Set<String>> run(List<String> scopes) {
        return BoundedFanOut.forEach(registry.streams(), this::captureMetadata)
                .compose(done -> BoundedFanOut.forEach(registry.internalStreams.values(), this::captureInternalStream))
                .compose(done -> BoundedFanOut.forEach(scopes, scope -> registry.discover(scope, targetOnly)))
                .compose(listed -> Future.all(registry.followers.values().stream()
                        .map(StreamFollower::awaitCaughtUp)
                        .toList()))
                .compose(all -> BoundedFanOut.forEach(snapshots.keySet(), this::copyInternalStream))
                .compose(all -> BoundedFanOut.forEach(groups.keySet(), this::copyGroup))
                .compose(done -> BoundedFanOut.forEach(metadata.keySet(), this::applyMetadata))
                .compose(done -> BoundedFanOut.forEach(registry.tables.values(), this::syncTable))
                .compose(done -> BoundedFanOut.forEach(targetOnly, this::delete))
                .compose(done -> target.complete())
                .map(done -> {
                    registry.targetOnly.clear();
                    registry.targetOnly.addAll(targetOnly);
                    return changedTables;
                });
    }

    /** Passes the result to a consumer, unless the requested resource has been deleted. */
    private static <T> Future<Void> ifExists(Future<T> result, Consumer<T> consumer) {
        return result.<Void>map(found -> {
                    consumer.accept(found);
                    return null;
                })
                .recover(cause ->
                        cause instanceof NotFoundException ? Future.succeededFuture() : Future.failedFuture(cause));
    }

    /**
     * Captures a stream's metadata. Reads the compaction mark after the head, because writers advance the mark before
     * truncating.
     */
    private Future<Void> captureMetadata(StreamMirror mirror) {
        StreamName stream = mirror.stream();
        return ifExists(
                source.head(stream).compose(head -> source.configuration(stream)
                        .compose(settings -> mirror.mark().map(mark -> new CapturedMetadata(head, mark, settings)))),
                captured -> metadata.put(stream, captured));
    }

    private Future<Void> captureInternalStream(StreamMirror mirror) {
        StreamName stream = mirror.stream();
        Future<Void> snapshot = ifExists(mirror.pollSource(), found -> snapshots.put(stream, found));
        return Names.isReaderGroupStream(stream.name())
                ? snapshot.compose(done -> ifExists(
                        source.group(stream.scope(), Names.groupOf(stream.name())), group -> groups.put(stream, group)))
                : snapshot;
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

    private Future<Void> applyMetadata(StreamName stream) {
        CapturedMetadata captured = metadata.get(stream);
        CapturedMetadata last = applied.metadata.get(stream);
        if (captured == null || captured.equals(last)) {
            return Future.succeededFuture();
        }
        boolean isConfigured = last != null && last.settings().equals(captured.settings());
        boolean isUntruncated = captured.head().entrySet().stream()
                .allMatch(entry -> SegmentName.epochOf(entry.getKey()) == 0 && entry.getValue() == 0);
        return ifExists(
                unless(isConfigured, () -> target.configure(stream, captured.settings()))
                        .compose(done -> unless(
                                captured.mark().isEmpty(),
                                () -> applyMark(stream, captured.mark().get())))
                        .compose(done -> unless(isUntruncated, () -> target.truncate(stream, captured.head()))),
                done -> applied.metadata.put(stream, captured));
    }

    private static Future<Void> unless(boolean isDone, Supplier<Future<Void>> call) {
        return isDone ? Future.succeededFuture() : call.get();
    }

    private Future<Void> applyMark(StreamName stream, long mark) {
        return target.contents()
                .currentSegments(stream)
                .compose(segments -> unless(
                        segments.size() != 1,
                        () -> target.setMark(stream, segments.get(0).id(), mark)));
    }

    private Future<Void> syncTable(TableMirror table) {
        return table.sync().map(differed -> {
            if (differed) {
                changedTables.add(table.table().toString());
            }
            return null;
        });
    }

    private Future<Void> delete(Object item) {
        if (!registry.targetOnly.contains(item) || registry.foreign.contains(item)) {
            return Future.succeededFuture();
        }
        Future<Void> deleted = item instanceof StreamName stream ? delete(stream) : delete((TableName) item);
        return deleted.recover(cause -> {
            if (cause instanceof ConflictException) {
                registry.foreign.add(item);
                return Future.succeededFuture();
            }
            return Future.failedFuture(cause);
        });
    }

    private Future<Void> delete(TableName table) {
        registry.tables.remove(table);
        return target.deleteTable(table);
    }

    private Future<Void> delete(StreamName stream) {
        registry.remove(stream);
        applied.metadata.remove(stream);
        applied.groups.remove(stream);
        return target.delete(stream);
    }
}
