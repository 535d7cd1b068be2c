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
 * Which permission each procedure needs: those of Pravega 0.13, with its default that readers of a group need no more than to
 * read. What a procedure returns may be less than its permission allows: lists have only what the caller may see.
 */
final class Needs {
    private final Level readers;
    private final Map<String, Need> table;

    /** What the calls of a procedure need. */
    interface Need {
        /** A permission that the call needs and the caller lacks; empty if he may make it. */
        Optional<Permission> missing(Message request, Principal by);
    }

    /** @param readers see {@link io.headrace.security.Access#readersNeed} */
    Needs(Level readers) {
        this.readers = readers;
        this.table = table();
    }

    /** A procedure that anybody may call, so that clients find the controllers. */
    static boolean isOpen(String procedure) {
        return procedure.equals("getControllerServerList");
    }

    /** @throws IllegalStateException if it has no row */
    Need of(String procedure) {
        Need needs = table.get(procedure);
        if (needs == null) {
            throw new IllegalStateException("nobody has said who may call " + procedure);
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
                //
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
                //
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
                //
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
                //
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
                //
                row("mirrorStream", MirrorStep.class, request -> update(ROOT)),
                row("listProblems", ProblemsRequest.class, request -> update(ROOT)),
                row("getMirror", StreamInfo.class, request -> update(ROOT)),
                row("noteMirrorLags", MirrorLags.class, request -> update(ROOT)),
                row("mirrorReaderGroup", ReaderGroupConfiguration.class, request -> update(ROOT)),
                //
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

    /** An internal stream stands for what it belongs to; in Pravega it does so only for some procedures. */
    private static Resource stream(StreamInfo info) {
        return Resource.servedBy(info.getScope(), info.getStream());
    }

    /** Tables are asked for like streams. */
    private static Resource served(StreamInfo info) {
        return Resource.ofSegments(info.getScope(), info.getStream());
    }

    /** Clients create the stream that a reader group keeps its state in. */
    private Permission createStream(StreamInfo info) {
        return Names.isReaderGroupStream(info.getStream()) ? ofReader(info.getScope()) : update(scope(info.getScope()));
    }

    /** The name may be that of a stream or of a table, and the token is for what he may do with either. */
    private Optional<Permission> missingForToken(StreamInfo info, Principal by) {
        boolean hasAny = Stream.of(info.getStream(), Names.tableStream(info.getStream()))
                .anyMatch(stream -> by.levelOfSegments(info.getScope(), stream, readers) != Level.NONE);
        Level least = Names.isReaderGroupStream(info.getStream()) ? readers : Level.READ;
        return hasAny ? Optional.empty() : Optional.of(new Permission(served(info), least));
    }

    /** Unlike in Pravega its streams count, too: a group can keep their data from being deleted. */
    private Stream<Permission> ofGroup(ReaderGroupConfiguration group) {
        Stream<Permission> streams = Stream.concat(
                        group.getStartingStreamCutsList().stream(), group.getEndingStreamCutsList().stream())
                .map(cut -> read(stream(cut.getStreamInfo())));
        return Stream.concat(ofMember(group.getScope(), group.getReaderGroupName()), streams);
    }

    /** Unlike in Pravega the scope is not enough: its readers could take each other's groups away. */
    private Stream<Permission> ofMember(String scope, String group) {
        return Stream.of(ofReader(scope), new Permission(Resource.readerGroup(scope, group), readers));
    }

    private Permission ofReader(String scope) {
        return new Permission(scope(scope), readers);
    }

    /** Clients that do not say that they need no token get one with which they may write. */
    private static Permission withToken(Resource resource, StreamInfo info) {
        return info.getAccessOperation() == StreamInfo.AccessOperation.NONE ? read(resource) : update(resource);
    }
}
