/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.mirror;

import io.headrace.client.ConflictException;
import io.headrace.client.NotFoundException;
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
import io.headrace.client.internal.control.MirrorCalls;
import io.headrace.client.internal.control.ScopeCalls;
import io.headrace.client.internal.control.TableCalls;
import io.headrace.client.internal.format.Watermark;
import io.headrace.client.internal.group.GroupConfig;
import io.headrace.client.internal.read.WatermarkReader;
import io.headrace.client.internal.revision.RevisionLog;
import io.headrace.client.internal.wire.StoreConnectionPool;
import io.headrace.client.internal.wire.StoreConnectionPool.Purpose;
import io.headrace.client.internal.wire.StoreConnectionPool.RequestFactory;
import io.headrace.client.spi.mirror.ByteRange;
import io.headrace.client.spi.mirror.ByteRangeReader;
import io.headrace.client.spi.mirror.GroupDefinition;
import io.headrace.client.spi.mirror.Lag;
import io.headrace.client.spi.mirror.MirrorSource;
import io.headrace.client.spi.mirror.MirrorTarget;
import io.headrace.client.spi.mirror.StreamEpoch;
import io.headrace.client.spi.mirror.TablePageReader;
import io.headrace.codecs.name.Names;
import io.headrace.codecs.name.RoutingKeyHash;
import io.headrace.codecs.wire.EventFrames;
import io.headrace.codecs.wire.SegmentRequest.AttributeUpdate;
import io.headrace.codecs.wire.TableReply.TableEntriesUpdated;
import io.headrace.codecs.wire.TableReply.TableKeysRemoved;
import io.headrace.codecs.wire.TableRequest.RemoveTableKeys;
import io.headrace.codecs.wire.TableRequest.UpdateTableEntries;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** A mirror target backed by a running Headrace server or cluster. */
public final class ServerTarget implements MirrorTarget {
    private final LoopResources resources;
    private final UUID mirror;
    private final MirrorSource contents;
    private final MirrorCalls calls;
    private final ScopeCalls scopes;
    private final AdminCalls administration;
    private final GroupCalls groups;
    private final TableCalls tables;

    /** The active copiers, keyed by stream and segment name. */
    private final Map<StreamName, Map<String, SegmentCopier>> copiers = new HashMap<>();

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
        this.tables = new TableCalls(resources.controller());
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
                                + ")"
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
            return new LargeRangeCopier(resources, segment, writerIdFor(segment), range, reader).run();
        }
        return copiers.computeIfAbsent(stream, name -> new HashMap<>())
                .computeIfAbsent(segment, name -> new SegmentCopier(resources, name, writerIdFor(name)))
                .append(range, reader)
                .map(range.to())
                .onFailure(cause -> disconnect(stream));
    }

    /**
     * Returns the deterministic writer ID for a segment. Its upper 64 bits match the mirror ID, which lets the target
     * recognize the writer. Each segment needs a distinct ID because appends do not carry the segment name.
     */
    private UUID writerIdFor(String segment) {
        return new UUID(
                mirror.getMostSignificantBits(),
                RoutingKeyHash.attributeId(segment).getLeastSignificantBits());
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
        String name = SegmentOperations.nameOf(stream, segment);
        return SegmentOperations.attribute(resources, name, RevisionLog.MARK)
                .compose(previous -> previous == offset
                        ? Future.succeededFuture(true)
                        : SegmentOperations.updateAttribute(resources, name, RevisionLog.MARK, offset, previous))
                .compose(done -> done
                        ? Future.succeededFuture()
                        : Future.failedFuture(new UnavailableException(
                                "compaction mark of segment " + name + " was modified concurrently")));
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
    public Future<Void> release(StreamName stream) {
        disconnect(stream);
        Future<Optional<Watermark>> last = Names.isInternalName(stream.name())
                ? Future.succeededFuture(Optional.empty())
                : WatermarkReader.last(resources, stream);
        return last.compose(mark -> mark.isEmpty()
                        ? Future.succeededFuture()
                        : calls.recordWatermark(stream, mark.get()).mapEmpty())
                .compose(noted -> calls.release(stream))
                .mapEmpty();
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

    /** Creates a table and records ownership by storing the mirror ID as an attribute of its first segment. */
    @Override
    public Future<Void> createTable(TableName table, TableConfiguration settings) {
        return tables.create(table, settings)
                .compose(isNew -> contents.configuration(table).compose(existing -> {
                    if (!existing.equals(settings)) {
                        return deleteTable(table).compose(deleted -> createTable(table, settings));
                    }
                    return (isNew ? Future.succeededFuture(true) : isOwnedOrEmpty(table))
                            .compose(isOwned -> isOwned ? claim(table, 1) : Future.failedFuture(notOwnedError(table)));
                }));
    }

    private static ConflictException notOwnedError(TableName table) {
        return new ConflictException(
                "target table " + table + " is not owned by this mirror: it was released or created independently");
    }

    private Future<Long> owner(TableName table) {
        return firstSegment(table).compose(segment -> SegmentOperations.attribute(resources, segment, mirror));
    }

    private Future<String> firstSegment(TableName table) {
        return contents.segments(table).map(segments -> ServerSource.nameOf(table, segments.get(0)));
    }

    /**
     * Returns whether the table can be claimed. An empty table may be left over from a process that exited before
     * claiming it.
     */
    private Future<Boolean> isOwnedOrEmpty(TableName table) {
        return owner(table)
                .compose(owner -> owner == 1
                        ? Future.succeededFuture(true)
                        : contents.segments(table)
                                .compose(segments -> Future.all(segments.stream()
                                        .map(segment -> contents.entries(table, segment, new byte[0]))
                                        .toList()))
                                .map(pages -> pages.list().stream().allMatch(List.of()::equals)));
    }

    private Future<Void> claim(TableName table, long value) {
        return owner(table)
                .compose(previous -> previous == value
                        ? Future.succeededFuture()
                        : firstSegment(table)
                                .compose(segment ->
                                        SegmentOperations.updateAttribute(resources, segment, mirror, value, previous))
                                .mapEmpty());
    }

    @Override
    public Future<Void> deleteTable(TableName table) {
        return owner(table)
                .compose(owner ->
                        owner == 1 ? tables.delete(table).mapEmpty() : Future.failedFuture(notOwnedError(table)));
    }

    @Override
    public Future<Void> release(TableName table) {
        return owner(table)
                .compose(owner -> owner == 1 ? claim(table, AttributeUpdate.NO_VALUE) : Future.succeededFuture());
    }

    @Override
    public Future<Boolean> copy(TableName table, long segment, TablePageReader entries) {
        String name = ServerSource.nameOf(table, segment);
        return new TableSegmentCopier(
                        entries,
                        key -> contents.entries(table, segment, key),
                        changedEntries -> updateTable(
                                name,
                                TableEntriesUpdated.class,
                                (id, token) -> new UpdateTableEntries(id, name, token, changedEntries, -1)),
                        staleKeys -> updateTable(
                                name,
                                TableKeysRemoved.class,
                                (id, token) -> new RemoveTableKeys(id, name, token, staleKeys, -1)))
                .run();
    }

    private Future<Void> updateTable(String segment, Class<?> expected, RequestFactory request) {
        return resources
                .stores()
                .request(segment, Purpose.TABLE_UPDATE, request)
                .compose(reply -> expected.isInstance(reply)
                        ? Future.succeededFuture()
                        : Future.failedFuture(StoreConnectionPool.toError(segment, reply)));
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
