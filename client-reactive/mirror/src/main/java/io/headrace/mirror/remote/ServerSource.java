/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.remote;

import io.headrace.client.ConflictException;
import io.headrace.client.HeadraceException;
import io.headrace.client.NotFoundException;
import io.headrace.client.ScopeConfiguration;
import io.headrace.client.SealedException;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamIdentity;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableName;
import io.headrace.client.Transaction;
import io.headrace.client.TruncatedException;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.Page;
import io.headrace.client.internal.SegmentOperations;
import io.headrace.client.internal.control.AdminCalls;
import io.headrace.client.internal.control.GroupCalls;
import io.headrace.client.internal.control.GrpcStatusMapper;
import io.headrace.client.internal.control.ScopeCalls;
import io.headrace.client.internal.control.StreamMetadataCalls;
import io.headrace.client.internal.control.TableCalls;
import io.headrace.client.internal.control.TransactionCalls;
import io.headrace.client.internal.read.SegmentFetcher;
import io.headrace.client.internal.revision.RevisionLog;
import io.headrace.client.spi.SegmentBounds;
import io.headrace.client.spi.Successor;
import io.headrace.codecs.control.ProducerAttributesRequest;
import io.headrace.codecs.control.ProducerAttributesResponse;
import io.headrace.codecs.name.Names;
import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.wire.TableReply.TableSegmentInfo;
import io.headrace.codecs.wire.TableRequest.GetTableSegmentInfo;
import io.headrace.mirror.endpoint.AsyncRepeater;
import io.headrace.mirror.endpoint.GroupDefinition;
import io.headrace.mirror.endpoint.MirrorSource;
import io.headrace.mirror.endpoint.NamePageReader;
import io.headrace.mirror.endpoint.StreamEpoch;
import io.headrace.mirror.endpoint.TablePageReader;
import io.headrace.mirror.endpoint.TableSegmentState;
import io.netty.buffer.ByteBuf;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.UUID;
import java.util.function.Function;

/** A mirror source backed by a running Headrace or Pravega server or cluster. */
public final class ServerSource implements MirrorSource {
    /** The maximum number of bytes that a server returns per read. */
    private static final int MAX_READ_BYTES = 2 << 20;

    /** A table segment up to this length fits in one reply, with a margin for concurrent writes. */
    private static final long SMALL_TABLE_BYTES = 4L << 20;

    /** The attribute that holds a segment's creation time. */
    private static final UUID CREATION_TIME_ATTRIBUTE = new UUID(Long.MIN_VALUE, 0);

    private final LoopResources resources;
    private final ScopeCalls scopes;
    private final AdminCalls administration;
    private final GroupCalls groups;
    private final TableCalls tables;

    /** Whether the server has identified itself as Headrace, which limits the size of a page of entries. */
    private boolean limitsPageSize;

    private boolean listsGroupSegments = true;

    public ServerSource(LoopResources resources) {
        this.resources = resources;
        this.scopes = new ScopeCalls(resources.controller());
        this.administration = new AdminCalls(resources.controller());
        this.groups = new GroupCalls(resources.controller());
        this.tables = new TableCalls(resources.controller());
    }

    @Override
    public Future<Boolean> hasScope(String scope) {
        return scopes.exists(scope);
    }

    @Override
    public Future<Optional<UUID>> scopeId(String scope) {
        return scopes.id(scope)
                .recover(cause -> Future.failedFuture(
                        cause instanceof NotFoundException
                                ? new NotFoundException(cause.getMessage() + " on the source")
                                : cause));
    }

    @Override
    public Future<ScopeConfiguration> settings(String scope) {
        return scopes.settings(scope);
    }

    @Override
    public NamePageReader streams(String scope) {
        return new NamePageReader() {
            private String from = "";

            @Override
            public Future<List<String>> next() {
                return scopes.streams(scope, from).map(page -> {
                    from = page.next();
                    return page.items().stream().map(StreamName::name).toList();
                });
            }
        };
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
    public Future<StreamEpoch> oldestEpoch(StreamName stream) {
        return resources
                .streams()
                .retainedEpoch(stream, 0)
                .compose(retained -> retained.map(Future::succeededFuture).orElseGet(() -> firstSegments(stream)))
                .map(segments -> new StreamEpoch(StreamMetadataCalls.epochOf(segments), 0, segments));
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
        return SegmentOperations.bounds(resources, SegmentOperations.nameOf(stream, segment));
    }

    private static <T> Future<T> defaultIfNotFound(Future<T> result, T defaultValue) {
        return result.recover(cause ->
                cause instanceof NotFoundException ? Future.succeededFuture(defaultValue) : Future.failedFuture(cause));
    }

    @Override
    public Future<Long> creationTime(StreamName stream, long segment) {
        return creationTime(SegmentOperations.nameOf(stream, segment));
    }

    private Future<Long> creationTime(String segment) {
        return defaultIfNotFound(SegmentOperations.attribute(resources, segment, CREATION_TIME_ATTRIBUTE), 0L)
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
    public Future<Optional<Map<UUID, Long>>> producerAttributes(StreamName stream, long segment) {
        var request = ProducerAttributesRequest.newBuilder().setSegment(StreamMetadataCalls.toProto(stream, segment));
        Map<UUID, Long> found = new HashMap<>();
        return AsyncRepeater.until(() -> resources
                        .controller()
                        .call(
                                "listProducerAttributes",
                                request.build(),
                                ProducerAttributesResponse.getDefaultInstance())
                        .map(page -> {
                            page.getAttributesMap().forEach((id, value) -> found.put(UUID.fromString(id), value));
                            request.setFrom(page.getNext());
                            return page.getNext().isEmpty();
                        }))
                .map(Optional.of(found))
                .recover(cause -> GrpcStatusMapper.isUnimplemented(cause)
                        ? Future.succeededFuture(Optional.empty())
                        : Future.failedFuture(cause));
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
    public Future<List<String>> segments(TableName table) {
        return tables.segments(table)
                .map(segments -> segments.stream()
                        .sorted(Comparator.comparingDouble(StreamSegment::low))
                        .map(segment -> SegmentName.of(table.scope(), Names.tableStream(table.name()), segment.id())
                                .qualified())
                        .toList());
    }

    @Override
    public Future<Optional<List<String>>> tableSegments(String scope) {
        return tables.listStandaloneSegments(scope).map(listed -> {
            limitsPageSize |= listed.isPresent();
            listsGroupSegments =
                    listed.filter(TableCalls.StandaloneSegments::isUpgraded).isPresent();
            return listed.map(TableCalls.StandaloneSegments::names);
        });
    }

    @Override
    public boolean listsGroupSegments() {
        return listsGroupSegments;
    }

    @Override
    public Future<TableSegmentState> tableState(String segment) {
        return resources
                .stores()
                .call(segment, TableSegmentInfo.class, (id, token) -> new GetTableSegmentInfo(id, segment, token))
                .compose(info -> creationTime(segment)
                        .map(created ->
                                new TableSegmentState(info.keyLength(), created, info.length(), info.entryCount())));
    }

    @Override
    public TablePageReader entries(String segment, TableSegmentState state) {
        TableSegmentScanner scanner = new TableSegmentScanner(resources.stores(), segment, state.keyLength());
        return limitsPageSize || state.length() <= SMALL_TABLE_BYTES
                ? scanner::nextEntries
                : scanner::nextEntriesByLookup;
    }

    @Override
    public Future<Boolean> hasOpenTransactions(StreamName stream) {
        return hasTransaction(stream, Transaction.Status.OPEN, 0);
    }

    @Override
    public Future<Boolean> hasCommittingTransactions(StreamName stream) {
        return hasTransaction(stream, Transaction.Status.COMMITTING, 0);
    }

    private Future<Boolean> hasTransaction(StreamName stream, Transaction.Status status, long after) {
        return new TransactionCalls(resources.controller())
                .listOpen(stream, after)
                .compose(page -> {
                    boolean isFound = page.items().stream().anyMatch(open -> open.status() == status);
                    return isFound || page.next() <= after
                            ? Future.succeededFuture(isFound)
                            : hasTransaction(stream, status, page.next());
                })
                .recover(cause -> GrpcStatusMapper.isUnimplemented(cause)
                        ? Future.succeededFuture(false)
                        : Future.failedFuture(cause));
    }
}
