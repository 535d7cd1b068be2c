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
final class RequiredPermissions {
    private final Level readerLevel;
    private final Map<String, Requirement> table;

    /** The permission requirement of one procedure. */
    interface Requirement {
        /** Returns a required permission that the caller lacks, or empty if the call is authorized. */
        Optional<Permission> findMissing(Message request, Principal caller);
    }

    /** @param readerLevel see {@link io.headrace.security.AccessService#requiredReaderLevel} */
    RequiredPermissions(Level readerLevel) {
        this.readerLevel = readerLevel;
        this.table = buildTable();
    }

    /** Returns whether a procedure needs no authentication. This applies only to controller discovery. */
    static boolean allowsAnonymous(String procedure) {
        return procedure.equals("getControllerServerList");
    }

    /** @throws IllegalStateException if no requirement is defined for the procedure */
    Requirement forProcedure(String procedure) {
        Requirement requirement = table.get(procedure);
        if (requirement == null) {
            throw new IllegalStateException("no required permission is defined for procedure " + procedure);
        }
        return requirement;
    }

    private record Rule(String procedure, Requirement requirement) {}

    private static <Q extends Message> Rule rule(String procedure, Class<Q> type, Function<Q, Permission> requirement) {
        return allOf(procedure, type, request -> Stream.of(requirement.apply(request)));
    }

    private static <Q extends Message> Rule allOf(
            String procedure, Class<Q> type, Function<Q, Stream<Permission>> requirement) {
        return new Rule(procedure, (request, caller) -> requirement
                .apply(type.cast(request))
                .filter(required -> !required.isGrantedTo(caller))
                .findFirst());
    }

    private Map<String, Requirement> buildTable() {
        Map<String, Requirement> rules = new HashMap<>();
        for (Rule rule : List.of(
                rule("createScope", ScopeInfo.class, request -> update(ROOT)),
                rule("deleteScope", ScopeInfo.class, request -> update(ROOT)),
                rule("deleteScopeRecursive", ScopeInfo.class, request -> update(ROOT)),
                rule("listScopes", ScopesRequest.class, request -> read(ROOT)),
                rule("checkScopeExists", ScopeInfo.class, request -> read(scope(request.getScope()))),
                rule(
                        "listStreamsInScope",
                        StreamsInScopeRequest.class,
                        request -> read(scope(request.getScope().getScope()))),
                rule(
                        "listStreamsInScopeForTag",
                        StreamsInScopeWithTagRequest.class,
                        request -> read(scope(request.getScope().getScope()))),
                rule(
                        "listKeyValueTablesInScope",
                        KVTablesInScopeRequest.class,
                        request -> read(scope(request.getScope().getScope()))),
                // Streams
                rule("createStream", StreamConfig.class, request -> createStream(request.getStreamInfo())),
                rule("updateStream", StreamConfig.class, request -> update(streamOrTable(request.getStreamInfo()))),
                rule("truncateStream", StreamCut.class, request -> update(stream(request.getStreamInfo()))),
                rule("sealStream", StreamInfo.class, request -> update(stream(request))),
                rule("deleteStream", StreamInfo.class, request -> update(stream(request))),
                rule("scale", ScaleRequest.class, request -> update(stream(request.getStreamInfo()))),
                rule("checkScale", ScaleStatusRequest.class, request -> read(stream(request.getStreamInfo()))),
                rule("checkStreamExists", StreamInfo.class, request -> read(stream(request))),
                rule("getStreamIdentity", StreamInfo.class, request -> read(stream(request))),
                rule("getStreamConfiguration", StreamInfo.class, request -> read(stream(request))),
                rule(
                        "noteTimestampFromWriter",
                        TimestampFromWriter.class,
                        request -> update(stream(request.getPosition().getStreamInfo()))),
                rule("removeWriter", RemoveWriterRequest.class, request -> update(stream(request.getStream()))),
                // Segments
                new Rule("getDelegationToken", (request, caller) -> missingForToken((StreamInfo) request, caller)),
                rule("getURI", SegmentId.class, request -> read(streamOrTable(request.getStreamInfo()))),
                rule(
                        "getCurrentSegments",
                        StreamInfo.class,
                        request -> tokenPermission(streamOrTable(request), request)),
                rule(
                        "getSegments",
                        GetSegmentsRequest.class,
                        request -> tokenPermission(stream(request.getStreamInfo()), request.getStreamInfo())),
                rule(
                        "getEpochSegments",
                        GetEpochSegmentsRequest.class,
                        request -> update(stream(request.getStreamInfo()))),
                rule(
                        "getSegmentsImmediatelyFollowing",
                        SegmentId.class,
                        request -> read(stream(request.getStreamInfo()))),
                rule(
                        "getSegmentsImmediatlyFollowing",
                        SegmentId.class,
                        request -> read(stream(request.getStreamInfo()))),
                rule("getSegmentsBetween", StreamCutRange.class, request -> read(stream(request.getStreamInfo()))),
                rule("isSegmentValid", SegmentId.class, request -> read(stream(request.getStreamInfo()))),
                rule("isStreamCutValid", StreamCut.class, request -> read(stream(request.getStreamInfo()))),
                rule("getTimesOfCut", StreamCut.class, request -> read(stream(request.getStreamInfo()))),
                rule("getEventsFrom", StreamCut.class, request -> read(stream(request.getStreamInfo()))),
                // Transactions
                rule("createTransaction", CreateTxnRequest.class, request -> update(stream(request.getStreamInfo()))),
                rule("commitTransaction", TxnRequest.class, request -> update(stream(request.getStreamInfo()))),
                rule("abortTransaction", TxnRequest.class, request -> update(stream(request.getStreamInfo()))),
                rule("pingTransaction", PingTxnRequest.class, request -> update(stream(request.getStreamInfo()))),
                rule("checkTransactionState", TxnRequest.class, request -> read(stream(request.getStreamInfo()))),
                rule(
                        "listCompletedTransactions",
                        ListCompletedTxnRequest.class,
                        request -> read(stream(request.getStreamInfo()))),
                rule(
                        "listOpenTransactions",
                        ListOpenTxnRequest.class,
                        request -> read(stream(request.getStreamInfo()))),
                rule("prepareTransaction", PrepareTxnRequest.class, request -> update(stream(request.getStreamInfo()))),
                rule("commitTransactions", CommitTxnsRequest.class, request -> update(stream(request.getStreamInfo()))),
                rule("abortTransactions", AbortTxnsRequest.class, request -> update(stream(request.getStreamInfo()))),
                // Reader groups
                allOf("createReaderGroup", ReaderGroupConfiguration.class, this::groupPermissions),
                allOf("updateReaderGroup", ReaderGroupConfiguration.class, this::groupPermissions),
                rule("getReaderGroupConfig", ReaderGroupInfo.class, request -> read(scope(request.getScope()))),
                allOf(
                        "deleteReaderGroup",
                        ReaderGroupInfo.class,
                        request -> memberPermissions(request.getScope(), request.getReaderGroup())),
                rule("listSubscribers", StreamInfo.class, request -> update(stream(request))),
                rule(
                        "updateSubscriberStreamCut",
                        SubscriberStreamCut.class,
                        request -> update(stream(request.getStreamCut().getStreamInfo()))),
                // Mirrors and diagnostics
                rule("mirrorStream", MirrorStep.class, request -> update(ROOT)),
                rule("listProblems", ProblemsRequest.class, request -> update(ROOT)),
                rule("getMirror", StreamInfo.class, request -> update(ROOT)),
                rule("noteMirrorLags", MirrorLags.class, request -> update(ROOT)),
                rule("mirrorReaderGroup", ReaderGroupConfiguration.class, request -> update(ROOT)),
                // Key-value tables
                rule("createKeyValueTable", KeyValueTableConfig.class, request -> update(scope(request.getScope()))),
                rule(
                        "getCurrentSegmentsKeyValueTable",
                        KeyValueTableInfo.class,
                        request -> read(Resource.table(request.getScope(), request.getKvtName()))),
                rule(
                        "getKeyValueTableConfiguration",
                        KeyValueTableInfo.class,
                        request -> read(Resource.table(request.getScope(), request.getKvtName()))),
                rule(
                        "getKeyValueTableIdentity",
                        KeyValueTableInfo.class,
                        request -> read(Resource.table(request.getScope(), request.getKvtName()))),
                rule(
                        "deleteKeyValueTable",
                        KeyValueTableInfo.class,
                        request -> update(Resource.table(request.getScope(), request.getKvtName()))))) {
            rules.put(rule.procedure(), rule.requirement());
        }
        return Map.copyOf(rules);
    }

    /** Maps an internal stream to its parent resource. Pravega does this only for some procedures. */
    private static Resource stream(StreamInfo info) {
        return Resource.resolveStream(info.getScope(), info.getStream());
    }

    /** Resolves a name that may also denote a table, because clients address tables like streams. */
    private static Resource streamOrTable(StreamInfo info) {
        return Resource.ofSegments(info.getScope(), info.getStream());
    }

    /** Requires only reader permission for reader group state streams, because clients create those themselves. */
    private Permission createStream(StreamInfo info) {
        return Names.isReaderGroupStream(info.getStream())
                ? readerPermission(info.getScope())
                : update(scope(info.getScope()));
    }

    /** The name may denote a stream or a table; the token covers the caller's permissions on both. */
    private Optional<Permission> missingForToken(StreamInfo info, Principal caller) {
        boolean hasAny = Stream.of(info.getStream(), Names.tableStream(info.getStream()))
                .anyMatch(stream -> caller.segmentAccessLevel(info.getScope(), stream, readerLevel) != Level.NONE);
        Level minLevel = Names.isReaderGroupStream(info.getStream()) ? readerLevel : Level.READ;
        return hasAny ? Optional.empty() : Optional.of(new Permission(streamOrTable(info), minLevel));
    }

    /**
     * Unlike Pravega, also requires read permission on the group's streams, because a group can prevent their data from
     * being deleted.
     */
    private Stream<Permission> groupPermissions(ReaderGroupConfiguration group) {
        Stream<Permission> streams = Stream.concat(
                        group.getStartingStreamCutsList().stream(), group.getEndingStreamCutsList().stream())
                .map(cut -> read(stream(cut.getStreamInfo())));
        return Stream.concat(memberPermissions(group.getScope(), group.getReaderGroupName()), streams);
    }

    /**
     * Unlike Pravega, also requires permission on the group itself. Otherwise readers in a scope could remove each
     * other's groups.
     */
    private Stream<Permission> memberPermissions(String scope, String group) {
        return Stream.of(readerPermission(scope), new Permission(Resource.readerGroup(scope, group), readerLevel));
    }

    private Permission readerPermission(String scope) {
        return new Permission(scope(scope), readerLevel);
    }

    /** Requires update permission unless the client opts out of a token, because the token allows writing. */
    private static Permission tokenPermission(Resource resource, StreamInfo info) {
        return info.getAccessOperation() == StreamInfo.AccessOperation.NONE ? read(resource) : update(resource);
    }
}
