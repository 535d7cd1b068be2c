/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import static io.headrace.verticles.control.Procedure.command;
import static io.headrace.verticles.control.Procedure.local;

import io.headrace.codecs.control.DelegationToken;
import io.headrace.codecs.control.GetEpochSegmentsRequest;
import io.headrace.codecs.control.GetSegmentsRequest;
import io.headrace.codecs.control.NodeUri;
import io.headrace.codecs.control.SegmentId;
import io.headrace.codecs.control.SegmentRanges;
import io.headrace.codecs.control.SegmentValidityResponse;
import io.headrace.codecs.control.SegmentsAtTime;
import io.headrace.codecs.control.ServerRequest;
import io.headrace.codecs.control.ServerResponse;
import io.headrace.codecs.control.StreamCut;
import io.headrace.codecs.control.StreamCutRange;
import io.headrace.codecs.control.StreamCutRangeResponse;
import io.headrace.codecs.control.StreamCutValidityResponse;
import io.headrace.codecs.control.StreamInfo;
import io.headrace.codecs.control.SuccessorResponse;
import io.headrace.codecs.control.TimesOfCut;
import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.node.Endpoint;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.vertx.grpc.common.GrpcStatus;
import java.util.List;
import java.util.function.Supplier;

/** Procedures that look up segments and the nodes that serve them. */
final class SegmentProcedures {
    private SegmentProcedures() {}

    /**
     * Returns all segment procedures.
     *
     * @param controllers supplies the endpoints of all controllers
     * @param directory locates the segment store that owns a segment
     * @param tokenIssuer issues delegation tokens for segment stores
     */
    static List<Procedure<?, ?>> all(
            Procedure.Target target,
            Supplier<List<Endpoint>> controllers,
            EndpointDirectory directory,
            DelegationTokenIssuer tokenIssuer) {
        StreamInfo info = StreamInfo.getDefaultInstance();
        SegmentId segment = SegmentId.getDefaultInstance();
        SegmentRanges ranges = SegmentRanges.getDefaultInstance();
        return List.of(
                local(
                        "getControllerServerList",
                        ServerRequest.getDefaultInstance(),
                        ServerResponse.getDefaultInstance(),
                        request -> toServerResponse(controllers.get())),
                new Procedure<>(
                        "getURI",
                        segment,
                        NodeUri.getDefaultInstance(),
                        (request, caller, responder) -> locateStore(directory, request, responder)),
                new Procedure<>(
                        "getDelegationToken", info, DelegationToken.getDefaultInstance(), tokenIssuer::issueToken),
                command(
                        target,
                        "getCurrentSegments",
                        info,
                        ranges,
                        request -> new StreamCommand.GetCurrentSegments(FromProto.stream(request)),
                        StreamReply.Segments.class,
                        (request, reply) -> ToProto.ranges(request, reply.segments())),
                command(
                        target,
                        "getEpochSegments",
                        GetEpochSegmentsRequest.getDefaultInstance(),
                        ranges,
                        request -> new StreamCommand.GetEpochSegments(
                                FromProto.stream(request.getStreamInfo()), request.getEpoch()),
                        StreamReply.Segments.class,
                        (request, reply) -> ToProto.ranges(request.getStreamInfo(), reply.segments())),
                command(
                        target,
                        "getSegments",
                        GetSegmentsRequest.getDefaultInstance(),
                        SegmentsAtTime.getDefaultInstance(),
                        SegmentProcedures::toCutCommand,
                        StreamReply.Cut.class,
                        (request, reply) -> ToProto.head(request.getStreamInfo(), reply.cut())),
                command(
                        target,
                        "getTimesOfCut",
                        StreamCut.getDefaultInstance(),
                        TimesOfCut.getDefaultInstance(),
                        request -> new StreamCommand.GetTimesOfCut(
                                FromProto.stream(request.getStreamInfo()), FromProto.cut(request)),
                        StreamReply.Times.class,
                        (request, reply) -> TimesOfCut.newBuilder()
                                .putAllTimes(reply.millis())
                                .build()),
                command(
                        target,
                        "getEventsFrom",
                        StreamCut.getDefaultInstance(),
                        StreamCut.getDefaultInstance(),
                        request -> new StreamCommand.GetEventsFrom(
                                FromProto.stream(request.getStreamInfo()), FromProto.cut(request)),
                        StreamReply.Cut.class,
                        (request, reply) -> StreamCut.newBuilder()
                                .putAllCut(reply.cut().offsets())
                                .build()),
                successors(target, "getSegmentsImmediatelyFollowing"),
                // Older clients use this misspelled name.
                successors(target, "getSegmentsImmediatlyFollowing"),
                command(
                        target,
                        "getSegmentsBetween",
                        StreamCutRange.getDefaultInstance(),
                        StreamCutRangeResponse.getDefaultInstance(),
                        request -> new StreamCommand.GetSegmentsBetween(
                                FromProto.stream(request.getStreamInfo()),
                                io.headrace.engine.streams.api.StreamCut.of(request.getFromMap()),
                                io.headrace.engine.streams.api.StreamCut.of(request.getToMap())),
                        StreamReply.Segments.class,
                        SegmentProcedures::toRangeResponse),
                command(
                        target,
                        "isSegmentValid",
                        segment,
                        SegmentValidityResponse.getDefaultInstance(),
                        request -> new StreamCommand.IsSegmentValid(
                                FromProto.stream(request.getStreamInfo()), request.getSegmentId()),
                        StreamReply.Valid.class,
                        (request, reply) -> SegmentValidityResponse.newBuilder()
                                .setResponse(reply.valid())
                                .build()),
                command(
                        target,
                        "isStreamCutValid",
                        StreamCut.getDefaultInstance(),
                        StreamCutValidityResponse.getDefaultInstance(),
                        request -> new StreamCommand.IsStreamCutValid(
                                FromProto.stream(request.getStreamInfo()), FromProto.cut(request)),
                        StreamReply.Valid.class,
                        (request, reply) -> StreamCutValidityResponse.newBuilder()
                                .setResponse(reply.valid())
                                .build()));
    }

    /**
     * Pravega ignores the timestamp, and its client sends 0. Released Headrace clients use it to read from a time, and
     * would silently start at the head if it were ignored here.
     */
    private static StreamCommand toCutCommand(GetSegmentsRequest request) {
        StreamName stream = FromProto.stream(request.getStreamInfo());
        return request.getTimestamp() > 0
                ? new StreamCommand.GetCutAtTime(stream, request.getTimestamp())
                : new StreamCommand.GetHead(stream);
    }

    private static Procedure<SegmentId, SuccessorResponse> successors(Procedure.Target target, String name) {
        return command(
                target,
                name,
                SegmentId.getDefaultInstance(),
                SuccessorResponse.getDefaultInstance(),
                request -> new StreamCommand.GetSuccessors(
                        FromProto.stream(request.getStreamInfo()), request.getSegmentId()),
                StreamReply.Successors.class,
                (request, reply) -> ToProto.successors(request.getStreamInfo(), reply));
    }

    private static StreamCutRangeResponse toRangeResponse(StreamCutRange request, StreamReply.Segments reply) {
        StreamCutRangeResponse.Builder response = StreamCutRangeResponse.newBuilder();
        reply.segments()
                .forEach(segment -> response.addSegments(ToProto.segmentId(request.getStreamInfo(), segment.id())));
        return response.build();
    }

    private static void locateStore(EndpointDirectory directory, SegmentId request, CallResponder<NodeUri> responder) {
        StreamInfo stream = request.getStreamInfo();
        String scope = stream.getScope().isEmpty() ? "" : stream.getScope() + "/";
        // The segment need not exist, and its epoch does not affect its location.
        String segment = scope + stream.getStream() + "/" + SegmentName.numberOf(request.getSegmentId());
        directory
                .storeOf(segment)
                .thenAccept(found -> found.ifPresentOrElse(
                        store -> responder.succeed(() -> toNodeUri(store)),
                        () -> responder.fail(
                                GrpcStatus.UNAVAILABLE,
                                "no segment store currently owns " + segment + "; retry later")));
    }

    /** Builds the controller list response. */
    static ServerResponse toServerResponse(List<Endpoint> controllers) {
        return ServerResponse.newBuilder()
                .addAllNodeURI(
                        controllers.stream().map(SegmentProcedures::toNodeUri).toList())
                .build();
    }

    static NodeUri toNodeUri(Endpoint endpoint) {
        return NodeUri.newBuilder()
                .setEndpoint(endpoint.host())
                .setPort(endpoint.port())
                .build();
    }
}
