/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import io.headrace.codecs.control.GetEpochSegmentsRequest;
import io.headrace.codecs.control.ProducerAttributesRequest;
import io.headrace.codecs.control.ProducerAttributesResponse;
import io.headrace.codecs.control.RetainedEpoch;
import io.headrace.codecs.control.StreamInfo;
import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.verticles.host.PartitionRouter;
import io.vertx.grpc.common.GrpcStatus;
import java.util.List;
import java.util.Objects;
import java.util.UUID;

/** Procedures that return the state with which idle readers and producers resume. */
final class HistoryProcedures {
    private HistoryProcedures() {}

    static List<Procedure<?, ?>> all(Procedure.Target target, PartitionRouter<SegmentCommand, SegmentReply> segments) {
        var epochs = Procedure.command(
                target,
                "getRetainedEpoch",
                GetEpochSegmentsRequest.getDefaultInstance(),
                RetainedEpoch.getDefaultInstance(),
                request -> new StreamCommand.GetRetainedEpoch(
                        FromProto.stream(request.getStreamInfo()), request.getEpoch()),
                StreamReply.Segments.class,
                (request, reply) -> RetainedEpoch.newBuilder()
                        .addAllSegments(ToProto.ranges(request.getStreamInfo(), reply.segments())
                                .getSegmentRangesList())
                        .build());
        var attributes = new Procedure<>(
                "listProducerAttributes",
                ProducerAttributesRequest.getDefaultInstance(),
                ProducerAttributesResponse.getDefaultInstance(),
                (request, caller, responder) -> listAttributes(segments, request, responder));
        return List.of(epochs, attributes);
    }

    private static void listAttributes(
            PartitionRouter<SegmentCommand, SegmentReply> segments,
            ProducerAttributesRequest request,
            CallResponder<ProducerAttributesResponse> responder) {
        StreamInfo stream = request.getSegment().getStreamInfo();
        // The names are authorized separately, so they must not combine into the name of another stream's segment.
        if (stream.getScope().isEmpty() || (stream.getScope() + stream.getStream()).contains("/")) {
            throw new IllegalArgumentException("invalid stream name " + stream.getScope() + "/" + stream.getStream());
        }
        String segment = SegmentName.of(
                        stream.getScope(),
                        stream.getStream(),
                        request.getSegment().getSegmentId())
                .qualified();
        UUID from = request.getFrom().isEmpty() ? new UUID(0, 0) : UUID.fromString(request.getFrom());
        segments.submit(segment, new SegmentCommand.ListProducerAttributes(segment, from), new ReplyTo<SegmentReply>() {
            @Override
            public void reply(SegmentReply reply) {
                if (reply instanceof SegmentReply.Attributes page) {
                    responder.succeed(() -> toResponse(page));
                } else {
                    responder.fail(GrpcStatus.NOT_FOUND, "stream segment " + segment + " does not exist");
                }
            }

            @Override
            public void lost(String reason) {
                responder.fail(GrpcStatus.UNAVAILABLE, reason);
            }
        });
    }

    private static ProducerAttributesResponse toResponse(SegmentReply.Attributes page) {
        ProducerAttributesResponse.Builder response =
                ProducerAttributesResponse.newBuilder().setNext(Objects.toString(page.next(), ""));
        page.attributes()
                .forEach(attribute -> response.putAttributes(attribute.id().toString(), attribute.value()));
        return response.build();
    }
}
