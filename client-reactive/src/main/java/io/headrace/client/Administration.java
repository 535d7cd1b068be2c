/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.admin.ScopeDescription;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.Page;
import io.headrace.client.internal.SegmentOperations;
import io.headrace.client.internal.control.AdminCalls;
import io.headrace.client.internal.control.ScopeCalls;
import io.headrace.client.internal.control.TableCalls;
import io.headrace.client.internal.control.TransactionCalls;
import io.headrace.client.spi.Successor;
import io.headrace.codecs.name.NameRange;
import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.wire.SegmentReply.StreamSegmentInfo;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Manages scopes, streams and key-value tables. Thread-safe.
 *
 * <p>Operations start on subscription and deliver their results on an event loop. While no controller is reachable,
 * they are retried until {@link ClientOptions#deadline} expires. Failures are signalled as {@link HeadraceException}s.
 */
public final class Administration {
    private static final Duration SCALE_POLL_INTERVAL = Duration.ofMillis(50);

    private final LoopResources resources;
    private final ScopeCalls scopes;
    private final AdminCalls streams;
    private final TableCalls tables;

    Administration(LoopResources resources) {
        this.resources = resources;
        this.scopes = new ScopeCalls(resources.controller());
        this.streams = new AdminCalls(resources.controller());
        this.tables = new TableCalls(resources.controller());
    }

    /**
     * Creates a scope. Emits false if it already exists, which can also happen when a successful request is retried
     * after a connection loss.
     */
    public Single<Boolean> createScope(String scope) {
        return resources.loop().single(() -> scopes.create(scope));
    }

    /** Emits true if the scope exists. */
    public Single<Boolean> scopeExists(String scope) {
        return resources.loop().single(() -> scopes.exists(scope));
    }

    /**
     * Replaces a scope's settings. Existing streams keep their configuration. Fails with {@link NotFoundException} if the scope
     * does not exist, or with {@link RejectedException} if the settings are inconsistent or the server is Pravega.
     */
    public Completable configureScope(String scope, ScopeConfiguration settings) {
        return resources.loop().completable(() -> scopes.configure(scope, settings));
    }

    /** Emits a scope's settings and its number of streams. Can fail as {@link #configureScope} does. */
    public Single<ScopeDescription> describeScope(String scope) {
        return resources.loop().single(() -> scopes.describe(scope));
    }

    /** Lists the names of all scopes, including system scopes. */
    public Flowable<String> scopes() {
        return Page.all(resources.loop(), "", scopes::list);
    }

    /**
     * Deletes an empty scope. Emits false if it does not exist, which can also happen when a successful request is
     * retried after a connection loss. Fails with {@link ConflictException} if the scope is not empty.
     */
    public Single<Boolean> deleteScope(String scope) {
        return resources.loop().single(() -> scopes.delete(scope, false));
    }

    /**
     * Deletes a scope and all its contents. Emits true even if the scope does not exist. Fails with
     * {@link RejectedException} if a stream in the scope has prepared transactions.
     */
    public Single<Boolean> deleteScopeRecursively(String scope) {
        return resources.loop().single(() -> scopes.delete(scope, true));
    }

    /**
     * Lists the streams in a scope, including internal streams, whose names start with an underscore. Fails with
     * {@link NotFoundException} if the scope does not exist.
     */
    public Flowable<StreamName> streams(String scope) {
        return Page.all(resources.loop(), "", from -> scopes.streams(scope, from));
    }

    /**
     * Lists the streams whose names start with a case-sensitive prefix, which may be empty. Internal streams are listed only if
     * the prefix starts with an underscore. Fails with {@link NotFoundException} if the scope does not exist. With Pravega,
     * this fetches all names in the scope.
     */
    public Flowable<StreamName> streamsWithPrefix(String scope, String prefix) {
        NameRange range = NameRange.of(prefix);
        return Page.all(resources.loop(), "", from -> scopes.streamsWithPrefix(scope, prefix, from))
                .filter(stream -> range.contains(stream.name()));
    }

    /** Lists the streams in a scope that have the given tag. */
    public Flowable<StreamName> streamsWithTag(String scope, String tag) {
        return Page.all(resources.loop(), "", from -> scopes.streamsWithTag(scope, tag, from));
    }

    /**
     * Creates a key-value table. Emits false if it already exists, regardless of its configuration. This can also
     * happen when a successful request is retried after a connection loss. Fails with {@link NotFoundException} if the
     * scope does not exist.
     */
    public Single<Boolean> createTable(TableName table, TableConfiguration settings) {
        return resources.loop().single(() -> tables.create(table, settings));
    }

    /** Emits a table's configuration. Fails with {@link NotFoundException} if the table does not exist. */
    public Single<TableConfiguration> configuration(TableName table) {
        return resources.loop().single(() -> tables.configuration(table));
    }

    /** Emits a table's identity. Fails with {@link NotFoundException} if the table does not exist. */
    public Single<StreamIdentity> identity(TableName table) {
        return resources.loop().single(() -> resources.streams().identities().of(table));
    }

    /** Lists the key-value tables in a scope. */
    public Flowable<TableName> tables(String scope) {
        return Page.all(resources.loop(), "", from -> tables.list(scope, from));
    }

    /**
     * Lists the qualified names of a scope's table segments that belong to no key-value table. Pravega's Python, Go, Node.js
     * and Rust clients keep their reader groups in such segments. The server asks all its partitions, so do not poll this
     * method. Fails with {@link RejectedException} unless all nodes run Headrace 0.5.0 or later.
     */
    public Flowable<String> tableSegments(String scope) {
        return resources
                .loop()
                .single(() -> tables.listStandaloneSegments(scope))
                .flattenAsFlowable(listed -> listed.filter(TableCalls.StandaloneSegments::isUpgraded)
                        .orElseThrow(() -> new RejectedException("cannot list the table segments of scope " + scope
                                + ": this requires Headrace 0.5.0 or later on all nodes"))
                        .names());
    }

    /**
     * Deletes a key-value table and all its entries. Emits false if it does not exist, which can also happen when a
     * successful request is retried after a connection loss.
     */
    public Single<Boolean> deleteTable(TableName table) {
        return resources.loop().single(() -> tables.delete(table));
    }

    /**
     * Creates a stream. Emits false if it already exists, regardless of its configuration. This can also happen when a
     * successful request is retried after a connection loss. Fails with {@link NotFoundException} if the scope does not
     * exist.
     */
    public Single<Boolean> createStream(StreamName stream, StreamConfiguration settings) {
        return resources.loop().single(() -> streams.create(stream, settings));
    }

    /**
     * Creates a stream as its first write would, unless it exists. Writers call this themselves. Fails with
     * {@link NotFoundException} unless the scope has {@link ScopeConfiguration#createOnAppend}, or with
     * {@link RejectedException} if a permission, a quota or the scope's limit prevents the creation.
     */
    public Completable createStreamOnAppend(StreamName stream) {
        return resources.loop().completable(() -> streams.createOnAppend(stream));
    }

    /** Emits true if the stream exists. */
    public Single<Boolean> streamExists(StreamName stream) {
        return resources.loop().single(() -> streams.exists(stream));
    }

    /** Emits a stream's configuration. Fails with {@link NotFoundException} if the stream does not exist. */
    public Single<StreamConfiguration> configuration(StreamName stream) {
        return resources.loop().single(() -> streams.configuration(stream));
    }

    /**
     * Emits a stream's identity, which distinguishes it from deleted streams of the same name. Fails with
     * {@link NotFoundException} if the stream does not exist.
     */
    public Single<StreamIdentity> identity(StreamName stream) {
        return resources.loop().single(() -> resources.streams().identities().of(stream));
    }

    /**
     * Replaces a stream's configuration. The stream is scaled if its segment count does not satisfy the new scaling
     * policy. Fails with {@link NotFoundException} if the stream does not exist.
     *
     * <p>The format never changes. A stream of records remains one, and requesting {@link StreamFormat#RECORDS} for a
     * stream of values fails with {@link RejectedException}.
     */
    public Completable updateStream(StreamName stream, StreamConfiguration settings) {
        return resources.loop().completable(() -> streams.update(stream, settings));
    }

    /**
     * Emits the segments that are open for writing, ordered by key range. The list is empty if the stream is sealed.
     * Fails with {@link NotFoundException} if the stream does not exist.
     */
    public Single<List<StreamSegment>> currentSegments(StreamName stream) {
        return resources.loop().single(() -> resources.streams().currentSegments(stream));
    }

    /**
     * Emits the segments of an epoch, the period between two scaling operations. If the epoch has expired from the
     * stream's history, the list contains only the segments that outlasted it, and may be empty.
     *
     * @param epoch the epoch number, as encoded in {@link StreamSegment#id}
     */
    public Single<List<StreamSegment>> segments(StreamName stream, int epoch) {
        return resources
                .loop()
                .single(() -> resources
                        .streams()
                        .epochSegments(stream, epoch)
                        .recover(cause -> cause instanceof TruncatedException
                                ? remainingSegments(stream, epoch)
                                : Future.failedFuture(cause)));
    }

    private Future<List<StreamSegment>> remainingSegments(StreamName stream, int epoch) {
        return resources
                .streams()
                .retainedEpoch(stream, epoch)
                .map(oldest -> oldest.orElse(List.of()).stream()
                        .filter(segment -> SegmentName.epochOf(segment.id()) <= epoch)
                        .toList());
    }

    /**
     * Emits a cut from which reading can continue although the given one has expired from the stream's history, which
     * happens about 14 days after its data is truncated. The result equals the cut if it has not expired. Otherwise events
     * were missed, and the result must be read with {@link ReaderOptions#withSkipTruncated}, because it precedes the head.
     */
    public Single<StreamCut> skipExpired(StreamCut cut) {
        return resources
                .loop()
                .single(() -> resources
                        .streams()
                        .skipExpired(cut.stream(), cut.offsets())
                        .map(offsets -> new StreamCut(cut.stream(), offsets).withHistory(cut.history())));
    }

    /**
     * Emits the current length of a segment in bytes, including truncated data. Fails with {@link NotFoundException} if
     * the segment has {@linkplain #skipExpired expired} or its stream was deleted.
     *
     * @param segment the segment ID
     */
    public Single<Long> segmentLength(StreamName stream, long segment) {
        return resources
                .loop()
                .single(() -> SegmentOperations.info(resources, SegmentOperations.nameOf(stream, segment))
                        .map(StreamSegmentInfo::writeOffset));
    }

    /**
     * Emits the successors of a fully read segment, or an empty list at the end of a sealed stream. To preserve per-key
     * order, read all predecessors of a successor before reading the successor. Fails with {@link NotFoundException} if
     * the segment's stream was deleted, or with its subclass {@link RecreatedException} if another has taken its name.
     * Fails with {@link TruncatedException} if the segment has {@linkplain #skipExpired expired}.
     *
     * @param segment the segment ID
     */
    public Single<List<Successor>> successors(StreamName stream, long segment) {
        return resources.loop().single(() -> resources.streams().successors(stream, segment));
    }

    /**
     * Aligns arbitrary offsets to event boundaries, for use as the bounds of a {@link SegmentRange}. For each segment,
     * the result holds the first indexed boundary at or after the given offset, or the current segment length if no
     * such boundary is indexed. Deleted segments are omitted.
     *
     * <p>The distance between indexed boundaries is at most 16 MiB, 1/500 of the segment length or one second of
     * writes, whichever is largest. Requires a Headrace server; fails with {@link RejectedException} otherwise.
     *
     * @param offsets byte offsets, keyed by segment ID
     */
    public Single<Map<Long, Long>> eventsFrom(StreamName stream, Map<Long, Long> offsets) {
        return resources.loop().single(() -> resources.streams().eventBoundaries(stream, offsets));
    }

    /**
     * Scales a stream manually by replacing some of its segments. Completes when the new segments accept writes. Fails
     * with {@link ConflictException} if the segments are not current or the stream would fall below its minimum segment
     * count.
     *
     * @param segments the IDs of the current segments to seal and replace
     * @param ranges the key ranges of the new segments, which must cover exactly the same keys as the replaced segments
     */
    public Completable scale(StreamName stream, Set<Long> segments, List<KeyRange> ranges) {
        return resources
                .loop()
                .completable(() -> streams.scale(stream, segments, ranges).compose(scaling -> {
                    Promise<Void> scaled = Promise.promise();
                    long deadlineNanos =
                            System.nanoTime() + resources.options().deadline().toNanos();
                    awaitScaled(stream, scaling.epoch(), deadlineNanos, scaled);
                    return scaled.future();
                }));
    }

    private void awaitScaled(StreamName stream, int epoch, long deadlineNanos, Promise<Void> scaled) {
        streams.isScaled(stream, epoch)
                .onComplete(
                        isScaled -> {
                            if (isScaled) {
                                scaled.complete();
                            } else if (System.nanoTime() - deadlineNanos > 0) {
                                scaled.fail(new UnavailableException(
                                        "timed out waiting for stream " + stream + " to scale"));
                            } else {
                                resources
                                        .loop()
                                        .schedule(
                                                SCALE_POLL_INTERVAL,
                                                () -> awaitScaled(stream, epoch, deadlineNanos, scaled));
                            }
                        },
                        scaled::fail);
    }

    /**
     * Emits the stream cut at the oldest retained data. Fails with {@link NotFoundException} if the stream does not
     * exist.
     */
    public Single<StreamCut> head(StreamName stream) {
        return resources
                .loop()
                .single(() -> resources
                        .streams()
                        .lineages()
                        .issue(stream, () -> resources.streams().head(stream)));
    }

    /** Emits the stream cut at the current end of the stream. The cut is final if the stream is sealed. */
    public Single<StreamCut> tail(StreamName stream) {
        return resources
                .loop()
                .single(() -> resources
                        .streams()
                        .lineages()
                        .issue(stream, () -> SegmentOperations.tailOffsets(resources, stream)));
    }

    /**
     * Emits the write time of the first byte after each offset in a cut, keyed by segment ID, with a precision of one
     * second. Segments with no data after the offset are omitted. For older data the time is a lower bound; see
     * {@link ReadFrom#time}.
     *
     * @param cut offsets in any of the stream's segments, which may belong to different epochs
     */
    public Single<Map<Long, Instant>> timesOf(StreamCut cut) {
        return resources
                .loop()
                .single(() -> resources.streams().writeTimes(cut.stream(), cut.offsets()))
                .map(times -> {
                    Map<Long, Instant> instants = new TreeMap<>();
                    times.forEach((id, millis) -> instants.put(id, Instant.ofEpochMilli(millis)));
                    return instants;
                });
    }

    /**
     * Deletes all data before the cut. Fails with {@link ConflictException} if the cut is outside the retained data or
     * another truncation is in progress, and with {@link LostPositionException} if it follows lost events.
     */
    public Completable truncate(StreamCut cut) {
        return resources
                .loop()
                .completable(() ->
                        resources.streams().lineages().checkAll(List.of(cut)).compose(valid -> streams.truncate(cut)));
    }

    /**
     * Seals a stream so that it rejects further writes. Succeeds if it is already sealed. Fails with
     * {@link NotFoundException} if the stream does not exist, or with {@link RejectedException} if it has prepared
     * transactions.
     */
    public Completable sealStream(StreamName stream) {
        return resources.loop().completable(() -> streams.seal(stream));
    }

    /**
     * Deletes a sealed stream. Emits false if it does not exist, which can also happen when a successful request is
     * retried after a connection loss. Fails with {@link ConflictException} if the stream is not sealed.
     */
    public Single<Boolean> deleteStream(StreamName stream) {
        return resources.loop().single(() -> streams.delete(stream));
    }

    /**
     * Emits the outcomes of the 500 most recently completed transactions that the server still retains, keyed by transaction
     * ID. If there are 500, older ones may be omitted; query those with {@link Transaction#status}.
     */
    public Single<SortedMap<UUID, Transaction.Status>> completedTransactions(StreamName stream) {
        return resources.loop().single(() -> new TransactionCalls(resources.controller()).listCompleted(stream));
    }
}
