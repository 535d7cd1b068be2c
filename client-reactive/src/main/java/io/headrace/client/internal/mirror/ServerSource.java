/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.mirror;

import io.headrace.client.ConflictException;
import io.headrace.client.HeadraceException;
import io.headrace.client.NotFoundException;
import io.headrace.client.SealedException;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamIdentity;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.Successor;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableName;
import io.headrace.client.TruncatedException;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.Page;
import io.headrace.client.internal.SegmentOperations;
import io.headrace.client.internal.control.AdminCalls;
import io.headrace.client.internal.control.GroupCalls;
import io.headrace.client.internal.control.ScopeCalls;
import io.headrace.client.internal.control.TableCalls;
import io.headrace.client.internal.read.SegmentFetcher;
import io.headrace.client.internal.revision.RevisionLog;
import io.headrace.client.spi.SegmentBounds;
import io.headrace.client.spi.mirror.GroupDefinition;
import io.headrace.client.spi.mirror.MirrorSource;
import io.headrace.codecs.name.Names;
import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.wire.TableReply.TableEntriesRead;
import io.headrace.codecs.wire.TableReply.TableSegmentInfo;
import io.headrace.codecs.wire.TableRequest.GetTableSegmentInfo;
import io.headrace.codecs.wire.TableRequest.IteratorArgs;
import io.headrace.codecs.wire.TableRequest.ReadTableEntries;
import io.headrace.codecs.wire.TableRequest.TableEntry;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.UUID;
import java.util.function.Function;

/** A mirror source backed by a running Headrace or Pravega server or cluster. */
public final class ServerSource implements MirrorSource {
    /** The maximum number of bytes that a server returns per read. */
    private static final int MAX_READ_BYTES = 2 << 20;

    private static final int ENTRIES_PER_PAGE = 256;

    /** The attribute that holds a segment's creation time. */
    private static final UUID CREATION_TIME_ATTRIBUTE = new UUID(Long.MIN_VALUE, 0);

    private final LoopResources resources;
    private final ScopeCalls scopes;
    private final AdminCalls administration;
    private final GroupCalls groups;
    private final TableCalls tables;

    public ServerSource(LoopResources resources) {
        this.resources = resources;
        this.scopes = new ScopeCalls(resources.controller());
        this.administration = new AdminCalls(resources.controller());
        this.groups = new GroupCalls(resources.controller());
        this.tables = new TableCalls(resources.controller());
    }

    @Override
    public Future<List<String>> streams(String scope) {
        return collectPages(from -> scopes.streams(scope, from), "", new ArrayList<>())
                .map(names -> names.stream().map(StreamName::name).toList());
    }

    private static <T> Future<List<T>> collectPages(
            Function<String, Future<Page<String, T>>> pages, String from, List<T> found) {
        return pages.apply(from).compose(page -> {
            found.addAll(page.items());
            return page.items().isEmpty() ? Future.succeededFuture(found) : collectPages(pages, page.next(), found);
        });
    }

    @Override
    public Future<StreamConfiguration> configuration(StreamName stream) {
        return administration.configuration(stream);
    }

    @Override
    public Future<StreamIdentity> identity(StreamName stream) {
        return resources.streams().identities().of(stream);
    }

    @Override
    public Future<List<StreamSegment>> firstSegments(StreamName stream) {
        return resources.streams().epochSegments(stream, 0);
    }

    @Override
    public Future<List<StreamSegment>> currentSegments(StreamName stream) {
        return resources.streams().currentSegments(stream);
    }

    @Override
    public Future<SortedMap<Long, Long>> head(StreamName stream) {
        return resources.streams().head(stream);
    }

    @Override
    public Future<List<Successor>> successors(StreamName stream, long segment) {
        return resources.streams().successors(stream, segment);
    }

    @Override
    public Future<Optional<SegmentBounds>> bounds(StreamName stream, long segment) {
        return defaultIfNotFound(
                SegmentOperations.info(resources, SegmentOperations.nameOf(stream, segment))
                        .map(info -> Optional.of(
                                new SegmentBounds(info.startOffset(), info.writeOffset(), info.isSealed()))),
                Optional.empty());
    }

    private static <T> Future<T> defaultIfNotFound(Future<T> result, T defaultValue) {
        return result.recover(cause ->
                cause instanceof NotFoundException ? Future.succeededFuture(defaultValue) : Future.failedFuture(cause));
    }

    @Override
    public Future<Long> creationTime(StreamName stream, long segment) {
        return defaultIfNotFound(
                        SegmentOperations.attribute(
                                resources, SegmentOperations.nameOf(stream, segment), CREATION_TIME_ATTRIBUTE),
                        0L)
                .map(millis -> Math.max(0, millis));
    }

    @Override
    public Future<ByteBuf> read(StreamName stream, long segment, long from, int maxBytes) {
        ReadSink sink = new ReadSink(stream + "/" + SegmentName.shortName(segment), from);
        int size = Math.min(maxBytes, MAX_READ_BYTES);
        SegmentFetcher fetcher =
                new SegmentFetcher(resources, SegmentOperations.nameOf(stream, segment), from, from + size, sink);
        fetcher.read(size);
        return sink.done.future().onComplete(ended -> fetcher.close());
    }

    private record ReadSink(String segment, long from, Promise<ByteBuf> done) implements SegmentFetcher.Sink {
        ReadSink(String segment, long from) {
            this(segment, from, Promise.promise());
        }

        @Override
        public void onBytes(ByteBuf bytes) {
            done.tryComplete(bytes);
        }

        @Override
        public void onEnd() {
            done.tryFail(new ConflictException("segment " + segment + " no longer extends to offset " + from));
        }

        @Override
        public void onTruncated(long startOffset) {
            done.tryFail(new TruncatedException("segment " + segment + " was truncated", startOffset));
        }

        @Override
        public void onFailed(HeadraceException cause) {
            done.tryFail(cause);
        }
    }

    @Override
    public Future<Long> mark(StreamName stream, long segment) {
        return SegmentOperations.attribute(resources, SegmentOperations.nameOf(stream, segment), RevisionLog.MARK);
    }

    @Override
    public Future<Void> seal(StreamName stream) {
        return administration
                .seal(stream)
                .recover(cause ->
                        cause instanceof SealedException ? Future.succeededFuture() : Future.failedFuture(cause));
    }

    @Override
    public Future<GroupDefinition> group(String scope, String group) {
        return groups.get(scope, group)
                .map(config -> new GroupDefinition(config.settings(), config.id(), config.generation()));
    }

    @Override
    public Future<List<TableName>> tables(String scope) {
        return collectPages(from -> tables.list(scope, from), "", new ArrayList<>());
    }

    @Override
    public Future<TableConfiguration> configuration(TableName table) {
        return tables.configuration(table);
    }

    @Override
    public Future<StreamIdentity> identity(TableName table) {
        return resources.streams().identities().of(table);
    }

    @Override
    public Future<List<Long>> segments(TableName table) {
        return tables.segments(table).map(segments -> segments.stream()
                .sorted(Comparator.comparingDouble(StreamSegment::low))
                .map(StreamSegment::id)
                .toList());
    }

    static String nameOf(TableName table, long segment) {
        return SegmentName.of(table.scope(), Names.tableStream(table.name()), segment)
                .qualified();
    }

    @Override
    public Future<Long> segmentVersion(TableName table, long segment) {
        String name = nameOf(table, segment);
        return resources
                .stores()
                .call(name, TableSegmentInfo.class, (id, token) -> new GetTableSegmentInfo(id, name, token))
                .map(TableSegmentInfo::length);
    }

    @Override
    public Future<List<TableEntry>> entries(TableName table, long segment, byte[] from) {
        String name = nameOf(table, segment);
        IteratorArgs args =
                new IteratorArgs(Unpooled.EMPTY_BUFFER, Unpooled.wrappedBuffer(from), Unpooled.EMPTY_BUFFER);
        return resources
                .stores()
                .call(
                        name,
                        TableEntriesRead.class,
                        (id, token) -> new ReadTableEntries(id, name, token, ENTRIES_PER_PAGE, args))
                .map(TableEntriesRead::entries);
    }
}
