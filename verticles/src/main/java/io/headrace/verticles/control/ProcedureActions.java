/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import static io.headrace.security.Operation.ADMINISTER;
import static io.headrace.security.Operation.APPEND_STREAM;
import static io.headrace.security.Operation.CONFIGURE_SCOPE;
import static io.headrace.security.Operation.CONNECT;
import static io.headrace.security.Operation.CREATE_GROUP;
import static io.headrace.security.Operation.CREATE_SCOPE;
import static io.headrace.security.Operation.CREATE_TABLE;
import static io.headrace.security.Operation.DELETE_GROUP;
import static io.headrace.security.Operation.DELETE_SCOPE;
import static io.headrace.security.Operation.DELETE_SCOPE_RECURSIVE;
import static io.headrace.security.Operation.DELETE_STREAM;
import static io.headrace.security.Operation.DELETE_TABLE;
import static io.headrace.security.Operation.DESCRIBE_GROUP;
import static io.headrace.security.Operation.GET_STORE_TOKEN;
import static io.headrace.security.Operation.JOIN_GROUP;
import static io.headrace.security.Operation.LIST_SCOPES;
import static io.headrace.security.Operation.LIST_SUBSCRIBERS;
import static io.headrace.security.Operation.LOCATE_SEGMENTS;
import static io.headrace.security.Operation.MIRROR_GROUP;
import static io.headrace.security.Operation.MIRROR_STREAM;
import static io.headrace.security.Operation.READ_SCOPE;
import static io.headrace.security.Operation.READ_STREAM;
import static io.headrace.security.Operation.READ_TABLE;
import static io.headrace.security.Operation.SCALE_STREAM;
import static io.headrace.security.Operation.SEAL_STREAM;
import static io.headrace.security.Operation.TRUNCATE_STREAM;
import static io.headrace.security.Operation.UPDATE_GROUP;
import static io.headrace.security.Operation.UPDATE_STREAM;
import static io.headrace.security.Operation.WRITE_STREAM;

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
import io.headrace.codecs.control.MirrorScopeStep;
import io.headrace.codecs.control.MirrorSegmentStep;
import io.headrace.codecs.control.MirrorStep;
import io.headrace.codecs.control.MirroredTableRequest;
import io.headrace.codecs.control.OpenStreamRequest;
import io.headrace.codecs.control.PingTxnRequest;
import io.headrace.codecs.control.PrepareTxnRequest;
import io.headrace.codecs.control.ProblemsRequest;
import io.headrace.codecs.control.ProducerAttributesRequest;
import io.headrace.codecs.control.ReaderGroupConfiguration;
import io.headrace.codecs.control.ReaderGroupInfo;
import io.headrace.codecs.control.RemoveWriterRequest;
import io.headrace.codecs.control.ScaleRequest;
import io.headrace.codecs.control.ScaleStatusRequest;
import io.headrace.codecs.control.ScopeConfig;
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
import io.headrace.codecs.control.TableSegmentsRequest;
import io.headrace.codecs.control.TimestampFromWriter;
import io.headrace.codecs.control.TxnRequest;
import io.headrace.codecs.name.SegmentName;
import io.headrace.security.Action;
import io.headrace.security.Operation;
import io.headrace.security.Resource;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;

/** Maps each gRPC call to its action. A procedure without an entry cannot be registered. */
final class ProcedureActions {
    private static final Map<String, Function<Message, Action>> ACTIONS = Map.ofEntries(
            entry("getControllerServerList", Message.class, request -> CONNECT.onServer()),
            entry("getDelegationToken", StreamInfo.class, request -> on(GET_STORE_TOKEN, request)),
            entry("createScope", ScopeInfo.class, request -> CREATE_SCOPE.on(request.getScope())),
            entry("deleteScope", ScopeInfo.class, request -> DELETE_SCOPE.on(request.getScope())),
            entry("deleteScopeRecursive", ScopeInfo.class, request -> DELETE_SCOPE_RECURSIVE.on(request.getScope())),
            entry("configureScope", ScopeConfig.class, request -> CONFIGURE_SCOPE.on(request.getScope())),
            entry("describeScope", ScopeInfo.class, request -> READ_SCOPE.on(request.getScope())),
            // AppendStreamCreator authorizes and audits the creation itself, if there is one.
            entry("createStreamOnAppend", StreamInfo.class, request -> on(APPEND_STREAM, request)),
            entry("openStream", OpenStreamRequest.class, request -> on(LOCATE_SEGMENTS, request.getStreamInfo())),
            entry("listScopes", ScopesRequest.class, request -> LIST_SCOPES.onServer()),
            entry("checkScopeExists", ScopeInfo.class, request -> READ_SCOPE.on(request.getScope())),
            entry(
                    "listStreamsInScope",
                    StreamsInScopeRequest.class,
                    request -> READ_SCOPE.on(request.getScope().getScope())),
            entry(
                    "listStreamsInScopeForTag",
                    StreamsInScopeWithTagRequest.class,
                    request -> READ_SCOPE.on(request.getScope().getScope())),
            entry(
                    "listKeyValueTablesInScope",
                    KVTablesInScopeRequest.class,
                    request -> READ_SCOPE.on(request.getScope().getScope())),
            entry(
                    "createStream",
                    StreamConfig.class,
                    request -> Action.createStream(
                            request.getStreamInfo().getScope(),
                            request.getStreamInfo().getStream())),
            entry("updateStream", StreamConfig.class, request -> on(UPDATE_STREAM, request.getStreamInfo())),
            entry("truncateStream", StreamCut.class, request -> on(TRUNCATE_STREAM, request.getStreamInfo())),
            entry("sealStream", StreamInfo.class, request -> on(SEAL_STREAM, request)),
            entry("deleteStream", StreamInfo.class, request -> on(DELETE_STREAM, request)),
            entry("scale", ScaleRequest.class, request -> on(SCALE_STREAM, request.getStreamInfo())),
            entry("checkScale", ScaleStatusRequest.class, request -> on(READ_STREAM, request.getStreamInfo())),
            entry("checkStreamExists", StreamInfo.class, request -> on(LOCATE_SEGMENTS, request)),
            entry("getStreamIdentity", StreamInfo.class, request -> on(LOCATE_SEGMENTS, request)),
            entry("getFinalCut", StreamInfo.class, request -> on(LOCATE_SEGMENTS, request)),
            entry("getStreamConfiguration", StreamInfo.class, request -> on(LOCATE_SEGMENTS, request)),
            entry(
                    "noteTimestampFromWriter",
                    TimestampFromWriter.class,
                    request -> on(WRITE_STREAM, request.getPosition().getStreamInfo())),
            entry("removeWriter", RemoveWriterRequest.class, request -> on(WRITE_STREAM, request.getStream())),
            entry("getURI", SegmentId.class, request -> on(LOCATE_SEGMENTS, request.getStreamInfo())),
            entry("getCurrentSegments", StreamInfo.class, request -> on(LOCATE_SEGMENTS, request)),
            entry("getSegments", GetSegmentsRequest.class, request -> on(LOCATE_SEGMENTS, request.getStreamInfo())),
            entry(
                    "getEpochSegments",
                    GetEpochSegmentsRequest.class,
                    request -> on(WRITE_STREAM, request.getStreamInfo())),
            entry(
                    "getSegmentsImmediatelyFollowing",
                    SegmentId.class,
                    request -> on(LOCATE_SEGMENTS, request.getStreamInfo())),
            entry(
                    "getSegmentsImmediatlyFollowing",
                    SegmentId.class,
                    request -> on(LOCATE_SEGMENTS, request.getStreamInfo())),
            entry("getSegmentsBetween", StreamCutRange.class, request -> on(LOCATE_SEGMENTS, request.getStreamInfo())),
            entry("isSegmentValid", SegmentId.class, request -> on(LOCATE_SEGMENTS, request.getStreamInfo())),
            entry("isStreamCutValid", StreamCut.class, request -> on(READ_STREAM, request.getStreamInfo())),
            entry(
                    "getRetainedEpoch",
                    GetEpochSegmentsRequest.class,
                    request -> on(LOCATE_SEGMENTS, request.getStreamInfo())),
            entry(
                    "listProducerAttributes",
                    ProducerAttributesRequest.class,
                    request -> on(READ_STREAM, request.getSegment().getStreamInfo())),
            entry("getTimesOfCut", StreamCut.class, request -> on(READ_STREAM, request.getStreamInfo())),
            entry("getEventsFrom", StreamCut.class, request -> on(READ_STREAM, request.getStreamInfo())),
            entry("createTransaction", CreateTxnRequest.class, request -> on(WRITE_STREAM, request.getStreamInfo())),
            entry("commitTransaction", TxnRequest.class, request -> on(WRITE_STREAM, request.getStreamInfo())),
            entry("abortTransaction", TxnRequest.class, request -> on(WRITE_STREAM, request.getStreamInfo())),
            entry("pingTransaction", PingTxnRequest.class, request -> on(WRITE_STREAM, request.getStreamInfo())),
            entry("checkTransactionState", TxnRequest.class, request -> on(READ_STREAM, request.getStreamInfo())),
            entry(
                    "listCompletedTransactions",
                    ListCompletedTxnRequest.class,
                    request -> on(READ_STREAM, request.getStreamInfo())),
            entry(
                    "listOpenTransactions",
                    ListOpenTxnRequest.class,
                    request -> on(READ_STREAM, request.getStreamInfo())),
            entry("prepareTransaction", PrepareTxnRequest.class, request -> on(WRITE_STREAM, request.getStreamInfo())),
            entry("commitTransactions", CommitTxnsRequest.class, request -> on(WRITE_STREAM, request.getStreamInfo())),
            entry("abortTransactions", AbortTxnsRequest.class, request -> on(WRITE_STREAM, request.getStreamInfo())),
            entry("createReaderGroup", ReaderGroupConfiguration.class, request -> on(CREATE_GROUP, request)),
            entry("updateReaderGroup", ReaderGroupConfiguration.class, request -> on(UPDATE_GROUP, request)),
            entry(
                    "getReaderGroupConfig",
                    ReaderGroupInfo.class,
                    request -> DESCRIBE_GROUP.on(request.getScope(), request.getReaderGroup())),
            entry(
                    "deleteReaderGroup",
                    ReaderGroupInfo.class,
                    request -> DELETE_GROUP.on(request.getScope(), request.getReaderGroup())),
            entry("listSubscribers", StreamInfo.class, request -> on(LIST_SUBSCRIBERS, request)),
            entry("updateSubscriberStreamCut", SubscriberStreamCut.class, ProcedureActions::releaseData),
            entry("mirrorStream", MirrorStep.class, request -> on(MIRROR_STREAM, request.getStreamInfo())),
            entry("mirrorScope", MirrorScopeStep.class, request -> ADMINISTER.onServer()),
            entry("mirrorSegment", MirrorSegmentStep.class, ProcedureActions::mirrorSegment),
            entry("createMirroredTable", MirroredTableRequest.class, ProcedureActions::createMirroredTable),
            entry("listTableSegments", TableSegmentsRequest.class, request -> READ_SCOPE.on(request.getScope())),
            entry("listProblems", ProblemsRequest.class, request -> ADMINISTER.onServer()),
            entry("getMirror", StreamInfo.class, request -> ADMINISTER.onServer()),
            entry("noteMirrorLags", MirrorLags.class, request -> ADMINISTER.onServer()),
            entry("mirrorReaderGroup", ReaderGroupConfiguration.class, request -> on(MIRROR_GROUP, request)),
            entry(
                    "createKeyValueTable",
                    KeyValueTableConfig.class,
                    request -> CREATE_TABLE.on(request.getScope(), request.getKvtName())),
            entry(
                    "getCurrentSegmentsKeyValueTable",
                    KeyValueTableInfo.class,
                    request -> READ_TABLE.on(request.getScope(), request.getKvtName())),
            entry(
                    "getKeyValueTableConfiguration",
                    KeyValueTableInfo.class,
                    request -> READ_TABLE.on(request.getScope(), request.getKvtName())),
            entry(
                    "getKeyValueTableIdentity",
                    KeyValueTableInfo.class,
                    request -> READ_TABLE.on(request.getScope(), request.getKvtName())),
            entry(
                    "deleteKeyValueTable",
                    KeyValueTableInfo.class,
                    request -> DELETE_TABLE.on(request.getScope(), request.getKvtName())));

    private ProcedureActions() {}

    /** @throws IllegalStateException if no action is defined for the procedure */
    static Action of(String procedure, Message request) {
        Function<Message, Action> mapping = ACTIONS.get(procedure);
        if (mapping == null) {
            throw new IllegalStateException("no action is defined for procedure " + procedure);
        }
        return mapping.apply(request);
    }

    /** Returns whether an action also affects the streams that its group reads now, which the request does not name. */
    static boolean affectsCurrentStreams(Action action) {
        return action.operation() == UPDATE_GROUP || action.operation() == DELETE_GROUP;
    }

    private static <Q extends Message> Map.Entry<String, Function<Message, Action>> entry(
            String procedure, Class<Q> type, Function<Q, Action> mapping) {
        return Map.entry(procedure, request -> mapping.apply(type.cast(request)));
    }

    private static Action on(Operation operation, StreamInfo stream) {
        return operation.on(stream.getScope(), stream.getStream());
    }

    private static Action on(Operation operation, ReaderGroupConfiguration group) {
        List<Resource> streams = Stream.concat(
                        group.getStartingStreamCutsList().stream(), group.getEndingStreamCutsList().stream())
                .map(StreamCut::getStreamInfo)
                .map(stream -> Resource.ofSegments(stream.getScope(), stream.getStream()))
                .toList();
        return operation.on(group.getScope(), group.getReaderGroupName()).withStreams(streams);
    }

    /** A member can already move its group, so releasing the group's data needs no further permission. */
    private static Action releaseData(SubscriberStreamCut request) {
        String[] group = request.getSubscriber().split("/", 2);
        StreamInfo stream = request.getStreamCut().getStreamInfo();
        return JOIN_GROUP
                .on(group[0], group.length > 1 ? group[1] : "")
                .withStreams(List.of(Resource.ofSegments(stream.getScope(), stream.getStream())));
    }

    /** A mark changes with every watermark, so attribute updates are treated like data and are not audited. */
    private static Action mirrorSegment(MirrorSegmentStep step) {
        return step.hasAttribute() ? ADMINISTER.onServer() : mirrorInto(step.getSegment());
    }

    private static Action createMirroredTable(MirroredTableRequest request) {
        return request.hasTable()
                ? MIRROR_STREAM.on(
                        request.getTable().getScope(), request.getTable().getKvtName())
                : mirrorInto(request.getSegment().getName());
    }

    private static Action mirrorInto(String segment) {
        SegmentName name = SegmentName.parse(segment).orElseGet(() -> SegmentName.of("", segment, 0));
        return MIRROR_STREAM.on(name.scope(), name.stream());
    }
}
