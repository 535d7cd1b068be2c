/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.remote;

import io.headrace.client.ConflictException;
import io.headrace.client.NotFoundException;
import io.headrace.client.ScopeConfiguration;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableName;
import io.headrace.client.UnavailableException;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.SegmentOperations;
import io.headrace.client.internal.control.AdminCalls;
import io.headrace.client.internal.control.GroupCalls;
import io.headrace.client.internal.control.ScopeCalls;
import io.headrace.client.internal.format.Watermark;
import io.headrace.client.internal.group.GroupConfig;
import io.headrace.client.internal.read.WatermarkReader;
import io.headrace.client.internal.revision.RevisionLog;
import io.headrace.codecs.name.Names;
import io.headrace.codecs.wire.AttributeLifetime;
import io.headrace.codecs.wire.EventFrames;
import io.headrace.mirror.BoundedFanOut;
import io.headrace.mirror.endpoint.ByteRange;
import io.headrace.mirror.endpoint.ByteRangeReader;
import io.headrace.mirror.endpoint.GroupDefinition;
import io.headrace.mirror.endpoint.Lag;
import io.headrace.mirror.endpoint.MirrorSource;
import io.headrace.mirror.endpoint.MirrorTarget;
import io.headrace.mirror.endpoint.StreamEpoch;
import io.headrace.mirror.endpoint.TablePageReader;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** A mirror target backed by a running Headrace server or cluster. */
public final class ServerTarget implements MirrorTarget {
    /** The segment attribute that {@link #keepOpen} sets to 1 or 0. */
    private static final UUID KEEP_OPEN = UUID.fromString("5c1e0f0b-7a43-4d1c-9b52-6e8d3f27a914");

    /** The value that removes an attribute. */
    private static final long ABSENT = Long.MIN_VALUE;

    /** The number of streams whose copiers stay open. Each takes memory here and on the server. */
    private static final int MAX_OPEN_STREAMS = 1_000;

    private final LoopResources resources;
    private final UUID mirror;
    private final MirrorSource contents;
    private final MirrorCalls calls;
    private final ScopeCalls scopes;
    private final AdminCalls administration;
    private final GroupCalls groups;
    private final TargetTableManager tables;
    private final Map<String, UUID> origins = new HashMap<>();

    /** The open copiers, keyed by stream and segment name. The least recently used stream is first. */
    private final Map<StreamName, Map<String, SegmentCopier>> copiers = new LinkedHashMap<>(16, 0.75f, true);

    /**
     * Creates a target.
     *
     * @param mirror the ID that identifies this mirror to the server
     */
    public ServerTarget(LoopResources resources, UUID mirror) {
        this.resources = resources;
        this.mirror = mirror;
        this.contents = new ServerSource(resources);
        this.calls = new MirrorCalls(resources.controller(), mirror);
        this.scopes = new ScopeCalls(resources.controller());
        this.administration = new AdminCalls(resources.controller());
        this.groups = new GroupCalls(resources.controller());
        this.tables = new TargetTableManager(resources, mirror, contents);
    }

    @Override
    public MirrorSource contents() {
        return contents;
    }

    @Override
    public Future<Void> createScope(String scope) {
        return scopes.create(scope).mapEmpty();
    }

    @Override
    public Future<Void> configureScope(String scope, ScopeConfiguration settings) {
        return calls.configureScope(scope, settings);
    }

    @Override
    public Future<Boolean> releaseScope(String scope, boolean isRecovery) {
        return calls.releaseScope(scope, isRecovery);
    }

    @Override
    public Optional<UUID> origin(String scope) {
        return Optional.ofNullable(origins.get(scope));
    }

    @Override
    public void setOrigin(String scope, UUID id) {
        origins.put(scope, id);
    }

    @Override
    public Future<Optional<Integer>> epoch(StreamName stream) {
        return calls.state(stream)
                .compose(state -> state.mirror().equals(Optional.of(mirror))
                        ? Future.succeededFuture(Optional.of(state.epoch()))
                        : Future.<Optional<Integer>>failedFuture(notOwnedError(stream, state.mirror())))
                .recover(cause -> cause instanceof NotFoundException
                        ? Future.succeededFuture(Optional.empty())
                        : Future.failedFuture(cause));
    }

    private static ConflictException notOwnedError(StreamName stream, Optional<UUID> mirror) {
        return new ConflictException(
                mirror.isPresent()
                        ? "target stream " + stream + " is mirrored from a different source (mirror ID " + mirror.get()
                                + "); if only the source's address has changed, add --id " + mirror.get()
                        : "target stream " + stream
                                + " exists but is not mirrored: it was released or created independently; to"
                                + " finish an interrupted release, run \"headrace mirror release --source-lost\"");
    }

    @Override
    public Future<Void> createStream(StreamName stream, StreamConfiguration settings, List<StreamEpoch> history) {
        return calls.begin(stream, settings, history).mapEmpty();
    }

    @Override
    public Future<Void> configure(StreamName stream, StreamConfiguration settings) {
        return calls.configure(stream, settings).mapEmpty();
    }

    @Override
    public Future<Void> advance(StreamName stream, StreamEpoch next) {
        disconnect(stream);
        return calls.advance(stream, next).mapEmpty();
    }

    @Override
    public Future<Void> skip(StreamName stream, long segment, long to) {
        return calls.skip(stream, segment, to).mapEmpty();
    }

    @Override
    public Future<Long> append(StreamName stream, ByteRange range, ByteRangeReader reader) {
        String segment = SegmentOperations.nameOf(stream, range.segment());
        if (range.bytes() > EventFrames.MAX_EVENT) {
            return new LargeRangeCopier(
                            resources, segment, AttributeLifetime.mirrorWriter(mirror, segment), range, reader)
                    .run();
        }
        if (copiers.size() >= MAX_OPEN_STREAMS && !copiers.containsKey(stream)) {
            copiers.entrySet().stream()
                    .filter(open -> open.getValue().values().stream().noneMatch(SegmentCopier::isBusy))
                    .findFirst()
                    .ifPresent(idle -> disconnect(idle.getKey()));
        }
        return copiers.computeIfAbsent(stream, name -> new HashMap<>())
                .computeIfAbsent(
                        segment,
                        name -> new SegmentCopier(resources, name, AttributeLifetime.mirrorWriter(mirror, name)))
                .append(range, reader)
                .map(range.to())
                .onFailure(cause -> disconnect(stream));
    }

    /** Closes a stream's copiers when its segments are replaced or their state is unknown after a failure. */
    private void disconnect(StreamName stream) {
        Map<String, SegmentCopier> removed = copiers.remove(stream);
        if (removed != null) {
            removed.values().forEach(SegmentCopier::close);
        }
    }

    @Override
    public Future<Void> setMark(StreamName stream, long segment, long offset) {
        return setAttribute(SegmentOperations.nameOf(stream, segment), RevisionLog.MARK, offset);
    }

    @Override
    public Future<Void> setProducerAttributes(StreamName stream, long segment, Map<UUID, Long> attributes) {
        String name = SegmentOperations.nameOf(stream, segment);
        return contents.producerAttributes(stream, segment).compose(existing -> {
            Map<UUID, Long> changes = new HashMap<>(attributes);
            existing.orElse(Map.of()).forEach((id, value) -> {
                if (!changes.remove(id, value)) {
                    changes.putIfAbsent(id, ABSENT);
                }
            });
            return BoundedFanOut.forEach(
                    changes.entrySet(), change -> setAttribute(name, change.getKey(), change.getValue()));
        });
    }

    @Override
    public Future<Void> deleteSegment(StreamName stream, long segment) {
        return calls.deleteSegment(SegmentOperations.nameOf(stream, segment))
                .recover(cause ->
                        cause instanceof NotFoundException ? Future.succeededFuture() : Future.failedFuture(cause));
    }

    @Override
    public Future<Void> keepOpen(StreamName stream, long segment, boolean isKeptOpen) {
        return setAttribute(SegmentOperations.nameOf(stream, segment), KEEP_OPEN, isKeptOpen ? 1 : 0);
    }

    @Override
    public Future<Boolean> isKeptOpen(StreamName stream, long segment) {
        return SegmentOperations.attribute(resources, SegmentOperations.nameOf(stream, segment), KEEP_OPEN)
                .map(value -> value == 1);
    }

    private Future<Void> setAttribute(String segment, UUID attribute, long value) {
        return SegmentOperations.attribute(resources, segment, attribute)
                .compose(previous -> previous == value
                        ? Future.succeededFuture(true)
                        : calls.updateAttribute(segment, attribute, value, previous))
                .compose(done -> done
                        ? Future.succeededFuture()
                        : Future.failedFuture(new UnavailableException(
                                "attribute " + attribute + " of segment " + segment + " was modified concurrently")));
    }

    @Override
    public Future<Void> sealSegment(StreamName stream, long segment) {
        disconnect(stream);
        return calls.sealSegment(SegmentOperations.nameOf(stream, segment));
    }

    @Override
    public Future<Void> truncate(StreamName stream, Map<Long, Long> cut) {
        return calls.truncate(new StreamCut(stream, cut)).mapEmpty();
    }

    @Override
    public Future<Void> seal(StreamName stream) {
        disconnect(stream);
        return calls.seal(stream).mapEmpty();
    }

    @Override
    public Future<Void> release(StreamName stream, boolean isRecovery) {
        disconnect(stream);
        Future<Optional<Watermark>> last = Names.isInternalName(stream.name())
                ? Future.succeededFuture(Optional.empty())
                : WatermarkReader.last(resources, stream);
        return last.compose(mark -> mark.isEmpty()
                        ? Future.succeededFuture()
                        : calls.recordWatermark(stream, mark.get()).mapEmpty())
                .compose(noted -> isRecovery && !Names.isInternalName(stream.name())
                        ? openLengths(stream).compose(lengths -> calls.recover(stream, lengths))
                        : calls.release(stream))
                .mapEmpty();
    }

    private Future<Map<Long, Long>> openLengths(StreamName stream) {
        Map<Long, Long> lengths = new HashMap<>();
        return contents.currentSegments(stream)
                .compose(segments -> BoundedFanOut.forEach(
                        segments,
                        segment -> contents.bounds(stream, segment.id()).map(found -> {
                            found.filter(bounds -> !bounds.isSealed())
                                    .ifPresent(bounds -> lengths.put(segment.id(), bounds.end()));
                            return null;
                        })))
                .map(lengths);
    }

    @Override
    public Future<Void> delete(StreamName stream) {
        disconnect(stream);
        return epoch(stream)
                .compose(currentEpoch -> currentEpoch.isPresent() && Names.isReaderGroupStream(stream.name())
                        ? deleteGroup(stream.scope(), Names.groupOf(stream.name()))
                                .compose(done -> epoch(stream))
                        : Future.succeededFuture(currentEpoch))
                .compose(currentEpoch -> currentEpoch.isPresent()
                        ? seal(stream)
                                .compose(done -> administration.delete(stream))
                                .mapEmpty()
                        : Future.succeededFuture());
    }

    @Override
    public Future<Void> putGroup(String scope, String group, GroupDefinition definition) {
        GroupConfig config = new GroupConfig(definition.settings(), definition.id(), definition.generation());
        return calls.mirrorGroup(scope, group, config).mapEmpty();
    }

    /** Deletes a reader group, which may also delete its state stream. */
    private Future<Void> deleteGroup(String scope, String group) {
        return groups.get(scope, group)
                .compose(config -> groups.delete(scope, group, config))
                .<Void>mapEmpty()
                .recover(cause ->
                        cause instanceof NotFoundException ? Future.succeededFuture() : Future.failedFuture(cause));
    }

    @Override
    public Future<Void> createTable(TableName table, TableConfiguration settings) {
        return tables.create(table, settings);
    }

    @Override
    public Future<Void> deleteTable(TableName table) {
        return tables.delete(table);
    }

    @Override
    public Future<Void> createTableSegment(String segment, int keyLength) {
        return tables.createSegment(segment, keyLength);
    }

    @Override
    public Future<Void> deleteTableSegment(String segment) {
        return calls.deleteTableSegment(segment);
    }

    @Override
    public Future<Boolean> ownsTableSegment(String segment) {
        return tables.isOwned(segment);
    }

    @Override
    public Future<Boolean> releaseTableSegment(String segment) {
        return tables.releaseSegment(segment);
    }

    @Override
    public Future<Boolean> copy(String segment, TablePageReader entries) {
        return contents.tableState(segment)
                .compose(state -> new TableSegmentCopier(resources.stores(), segment, mirror, state).run(entries));
    }

    @Override
    public Future<Void> reportLags(List<Lag> lags) {
        return calls.reportLags(lags);
    }

    @Override
    public Future<Void> complete() {
        return Future.succeededFuture();
    }
}
