/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import static io.headrace.security.Permission.read;
import static io.headrace.security.Permission.update;
import static io.headrace.security.Resource.ROOT;
import static io.headrace.security.Resource.scope;

import com.google.protobuf.Message;
import io.headrace.codecs.control.AbortTxnsRequest;
import io.headrace.codecs.control.CommitTxnsRequest;
import io.headrace.codecs.control.CreateTxnRequest;
import io.headrace.codecs.control.GetEpochSegmentsRequest;
import io.headrace.codecs.control.GetSegmentsRequest;
import io.headrace.codecs.control.KVTablesInScopeRequest;
import io.headrace.codecs.control.KeyValueTableConfig;
import io.headrace.codecs.control.KeyValueTableInfo;
import io.headrace.codecs.control.ListCompletedTxnRequest;
import io.headrace.codecs.control.ListOpenTxnRequest;
import io.headrace.codecs.control.MirrorLags;
import io.headrace.codecs.control.MirrorStep;
import io.headrace.codecs.control.PingTxnRequest;
import io.headrace.codecs.control.PrepareTxnRequest;
import io.headrace.codecs.control.ProblemsRequest;
import io.headrace.codecs.control.ReaderGroupConfiguration;
import io.headrace.codecs.control.ReaderGroupInfo;
import io.headrace.codecs.control.RemoveWriterRequest;
import io.headrace.codecs.control.ScaleRequest;
import io.headrace.codecs.control.ScaleStatusRequest;
import io.headrace.codecs.control.ScopeInfo;
import io.headrace.codecs.control.ScopesRequest;
import io.headrace.codecs.control.SegmentId;
import io.headrace.codecs.control.StreamConfig;
import io.headrace.codecs.control.StreamCut;
import io.headrace.codecs.control.StreamCutRange;
import io.headrace.codecs.control.StreamInfo;
import io.headrace.codecs.control.StreamsInScopeRequest;
import io.headrace.codecs.control.StreamsInScopeWithTagRequest;
import io.headrace.codecs.control.SubscriberStreamCut;
import io.headrace.codecs.control.TimestampFromWriter;
import io.headrace.codecs.control.TxnRequest;
import io.headrace.codecs.name.Names;
import io.headrace.security.Level;
import io.headrace.security.Permission;
import io.headrace.security.Principal;
import io.headrace.security.Resource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Defines the permissions that each procedure requires. They follow Pravega 0.13, including its default that reader
 * group members need only read permission. Results may be restricted further: listings contain only the resources
 * visible to the caller.
 */
final class Needs {
    private final Level readers;
    private final Map<String, Need> table;

    /** The permission requirement of one procedure. */
    interface Need {
        /** Returns a required permission that the caller lacks, or empty if the call is authorized. */
        Optional<Permission> missing(Message request, Principal by);
    }

    /** @param readers see {@link io.headrace.security.Access#readersNeed} */
    Needs(Level readers) {
        this.readers = readers;
        this.table = table();
    }

    /** Returns whether a procedure needs no authentication. This applies only to controller discovery. */
    static boolean isOpen(String procedure) {
        return procedure.equals("getControllerServerList");
    }

    /** @throws IllegalStateException if no requirement is defined for the procedure */
    Need of(String procedure) {
        Need needs = table.get(procedure);
        if (needs == null) {
            throw new IllegalStateException("no required permission is defined for procedure " + procedure);
        }
        return needs;
    }

    private record Row(String procedure, Need needs) {}

    private static <Q extends Message> Row row(String procedure, Class<Q> type, Function<Q, Permission> needs) {
        return allOf(procedure, type, request -> Stream.of(needs.apply(request)));
    }

    private static <Q extends Message> Row allOf(
            String procedure, Class<Q> type, Function<Q, Stream<Permission>> needs) {
        return new Row(procedure, (request, by) -> needs.apply(type.cast(request))
                .filter(needed -> !needed.isOf(by))
                .findFirst());
    }

    private Map<String, Need> table() {
        Map<String, Need> rows = new HashMap<>();
        for (Row row : List.of(
                row("createScope", ScopeInfo.class, request -> update(ROOT)),
                row("deleteScope", ScopeInfo.class, request -> update(ROOT)),
                row("deleteScopeRecursive", ScopeInfo.class, request -> update(ROOT)),
                row("listScopes", ScopesRequest.class, request -> read(ROOT)),
                row("checkScopeExists", ScopeInfo.class, request -> read(scope(request.getScope()))),
                row(
                        "listStreamsInScope",
                        StreamsInScopeRequest.class,
                        request -> read(scope(request.getScope().getScope()))),
                row(
                        "listStreamsInScopeForTag",
                        StreamsInScopeWithTagRequest.class,
                        request -> read(scope(request.getScope().getScope()))),
                row(
                        "listKeyValueTablesInScope",
                        KVTablesInScopeRequest.class,
                        request -> read(scope(request.getScope().getScope()))),
                // Streams
                row("createStream", StreamConfig.class, request -> createStream(request.getStreamInfo())),
                row("updateStream", StreamConfig.class, request -> update(served(request.getStreamInfo()))),
                row("truncateStream", StreamCut.class, request -> update(stream(request.getStreamInfo()))),
                row("sealStream", StreamInfo.class, request -> update(stream(request))),
                row("deleteStream", StreamInfo.class, request -> update(stream(request))),
                row("scale", ScaleRequest.class, request -> update(stream(request.getStreamInfo()))),
                row("checkScale", ScaleStatusRequest.class, request -> read(stream(request.getStreamInfo()))),
                row("checkStreamExists", StreamInfo.class, request -> read(stream(request))),
                row("getStreamConfiguration", StreamInfo.class, request -> read(stream(request))),
                row(
                        "noteTimestampFromWriter",
                        TimestampFromWriter.class,
                        request -> update(stream(request.getPosition().getStreamInfo()))),
                row("removeWriter", RemoveWriterRequest.class, request -> update(stream(request.getStream()))),
                // Segments
                new Row("getDelegationToken", (request, by) -> missingForToken((StreamInfo) request, by)),
                row("getURI", SegmentId.class, request -> read(served(request.getStreamInfo()))),
                row("getCurrentSegments", StreamInfo.class, request -> withToken(served(request), request)),
                row(
                        "getSegments",
                        GetSegmentsRequest.class,
                        request -> withToken(stream(request.getStreamInfo()), request.getStreamInfo())),
                row(
                        "getEpochSegments",
                        GetEpochSegmentsRequest.class,
                        request -> update(stream(request.getStreamInfo()))),
                row(
                        "getSegmentsImmediatelyFollowing",
                        SegmentId.class,
                        request -> read(stream(request.getStreamInfo()))),
                row(
                        "getSegmentsImmediatlyFollowing",
                        SegmentId.class,
                        request -> read(stream(request.getStreamInfo()))),
                row("getSegmentsBetween", StreamCutRange.class, request -> read(stream(request.getStreamInfo()))),
                row("isSegmentValid", SegmentId.class, request -> read(stream(request.getStreamInfo()))),
                row("isStreamCutValid", StreamCut.class, request -> read(stream(request.getStreamInfo()))),
                row("getTimesOfCut", StreamCut.class, request -> read(stream(request.getStreamInfo()))),
                row("getEventsFrom", StreamCut.class, request -> read(stream(request.getStreamInfo()))),
                // Transactions
                row("createTransaction", CreateTxnRequest.class, request -> update(stream(request.getStreamInfo()))),
                row("commitTransaction", TxnRequest.class, request -> update(stream(request.getStreamInfo()))),
                row("abortTransaction", TxnRequest.class, request -> update(stream(request.getStreamInfo()))),
                row("pingTransaction", PingTxnRequest.class, request -> update(stream(request.getStreamInfo()))),
                row("checkTransactionState", TxnRequest.class, request -> read(stream(request.getStreamInfo()))),
                row(
                        "listCompletedTransactions",
                        ListCompletedTxnRequest.class,
                        request -> read(stream(request.getStreamInfo()))),
                row("listOpenTransactions", ListOpenTxnRequest.class, request -> read(stream(request.getStreamInfo()))),
                row("prepareTransaction", PrepareTxnRequest.class, request -> update(stream(request.getStreamInfo()))),
                row("commitTransactions", CommitTxnsRequest.class, request -> update(stream(request.getStreamInfo()))),
                row("abortTransactions", AbortTxnsRequest.class, request -> update(stream(request.getStreamInfo()))),
                // Reader groups
                allOf("createReaderGroup", ReaderGroupConfiguration.class, this::ofGroup),
                allOf("updateReaderGroup", ReaderGroupConfiguration.class, this::ofGroup),
                row("getReaderGroupConfig", ReaderGroupInfo.class, request -> read(scope(request.getScope()))),
                allOf(
                        "deleteReaderGroup",
                        ReaderGroupInfo.class,
                        request -> ofMember(request.getScope(), request.getReaderGroup())),
                row("listSubscribers", StreamInfo.class, request -> update(stream(request))),
                row(
                        "updateSubscriberStreamCut",
                        SubscriberStreamCut.class,
                        request -> update(stream(request.getStreamCut().getStreamInfo()))),
                // Mirrors and diagnostics
                row("mirrorStream", MirrorStep.class, request -> update(ROOT)),
                row("listProblems", ProblemsRequest.class, request -> update(ROOT)),
                row("getMirror", StreamInfo.class, request -> update(ROOT)),
                row("noteMirrorLags", MirrorLags.class, request -> update(ROOT)),
                row("mirrorReaderGroup", ReaderGroupConfiguration.class, request -> update(ROOT)),
                // Key-value tables
                row("createKeyValueTable", KeyValueTableConfig.class, request -> update(scope(request.getScope()))),
                row(
                        "getCurrentSegmentsKeyValueTable",
                        KeyValueTableInfo.class,
                        request -> read(Resource.table(request.getScope(), request.getKvtName()))),
                row(
                        "getKeyValueTableConfiguration",
                        KeyValueTableInfo.class,
                        request -> read(Resource.table(request.getScope(), request.getKvtName()))),
                row(
                        "deleteKeyValueTable",
                        KeyValueTableInfo.class,
                        request -> update(Resource.table(request.getScope(), request.getKvtName()))))) {
            rows.put(row.procedure(), row.needs());
        }
        return Map.copyOf(rows);
    }

    /** Maps an internal stream to its parent resource. Pravega does this only for some procedures. */
    private static Resource stream(StreamInfo info) {
        return Resource.servedBy(info.getScope(), info.getStream());
    }

    /** Resolves a name that may also denote a table, because clients address tables like streams. */
    private static Resource served(StreamInfo info) {
        return Resource.ofSegments(info.getScope(), info.getStream());
    }

    /** Requires only reader permission for reader group state streams, because clients create those themselves. */
    private Permission createStream(StreamInfo info) {
        return Names.isReaderGroupStream(info.getStream()) ? ofReader(info.getScope()) : update(scope(info.getScope()));
    }

    /** The name may denote a stream or a table; the token covers the caller's permissions on both. */
    private Optional<Permission> missingForToken(StreamInfo info, Principal by) {
        boolean hasAny = Stream.of(info.getStream(), Names.tableStream(info.getStream()))
                .anyMatch(stream -> by.levelOfSegments(info.getScope(), stream, readers) != Level.NONE);
        Level least = Names.isReaderGroupStream(info.getStream()) ? readers : Level.READ;
        return hasAny ? Optional.empty() : Optional.of(new Permission(served(info), least));
    }

    /**
     * Unlike Pravega, also requires read permission on the group's streams, because a group can prevent their data from
     * being deleted.
     */
    private Stream<Permission> ofGroup(ReaderGroupConfiguration group) {
        Stream<Permission> streams = Stream.concat(
                        group.getStartingStreamCutsList().stream(), group.getEndingStreamCutsList().stream())
                .map(cut -> read(stream(cut.getStreamInfo())));
        return Stream.concat(ofMember(group.getScope(), group.getReaderGroupName()), streams);
    }

    /**
     * Unlike Pravega, also requires permission on the group itself. Otherwise readers in a scope could remove each
     * other's groups.
     */
    private Stream<Permission> ofMember(String scope, String group) {
        return Stream.of(ofReader(scope), new Permission(Resource.readerGroup(scope, group), readers));
    }

    private Permission ofReader(String scope) {
        return new Permission(scope(scope), readers);
    }

    /** Requires update permission unless the client opts out of a token, because the token allows writing. */
    private static Permission withToken(Resource resource, StreamInfo info) {
        return info.getAccessOperation() == StreamInfo.AccessOperation.NONE ? read(resource) : update(resource);
    }
}
