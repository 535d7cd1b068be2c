/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.control;

import static io.headrace.client.internal.control.StreamMetadataCalls.toProto;

import com.google.protobuf.Message;
import io.headrace.client.ConflictException;
import io.headrace.client.KeyRange;
import io.headrace.client.NotFoundException;
import io.headrace.client.RejectedException;
import io.headrace.client.SealedException;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.codecs.control.CreateStreamStatus;
import io.headrace.codecs.control.DeleteStreamStatus;
import io.headrace.codecs.control.ExistsResponse;
import io.headrace.codecs.control.ScaleRequest;
import io.headrace.codecs.control.ScaleResponse;
import io.headrace.codecs.control.ScaleStatusRequest;
import io.headrace.codecs.control.ScaleStatusResponse;
import io.headrace.codecs.control.StreamConfig;
import io.headrace.codecs.control.StreamEnsured;
import io.headrace.codecs.control.UpdateStreamStatus;
import io.headrace.codecs.name.SegmentName;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Controller calls for stream administration. Confined to the event loop. */
public final class AdminCalls {

    /**
     * A scaling operation that has started.
     *
     * @param epoch the epoch to pass to {@link #isScaled}
     */
    public record Scaling(int epoch, List<StreamSegment> newSegments) {
        public Scaling {
            newSegments = List.copyOf(newSegments);
        }
    }

    private final ControllerRpcClient controller;

    public AdminCalls(ControllerRpcClient controller) {
        this.controller = controller;
    }

    public Future<Boolean> create(StreamName stream, StreamConfiguration settings) {
        return controller
                .call(
                        "createStream",
                        StreamConfigConverter.toProto(stream, settings),
                        CreateStreamStatus.getDefaultInstance())
                .compose(reply -> switch (reply.getStatus()) {
                    case SUCCESS -> checkFormat(stream, settings).map(true);
                    case STREAM_EXISTS -> Future.succeededFuture(false);
                    case SCOPE_NOT_FOUND ->
                        Future.failedFuture(new NotFoundException("scope " + stream.scope() + " does not exist"));
                    case INVALID_STREAM_NAME ->
                        Future.failedFuture(new RejectedException("invalid stream name \"" + stream.name() + "\""));
                    default -> Future.failedFuture(ScopeCalls.unspecifiedFailure("create stream " + stream));
                });
    }

    public Future<Void> createOnAppend(StreamName stream) {
        return controller
                .call("createStreamOnAppend", toProto(stream), StreamEnsured.getDefaultInstance())
                // The scope is full. To a writer, a conflict would mean that it was fenced.
                .recover(cause -> Future.failedFuture(
                        cause instanceof ConflictException
                                ? new RejectedException(String.valueOf(cause.getMessage()))
                                : cause))
                .recover(cause -> Future.failedFuture(
                        GrpcStatusMapper.isUnimplemented(cause)
                                ? new NotFoundException("the server does not create streams on append; create stream "
                                        + stream + " explicitly")
                                : cause))
                .mapEmpty();
    }

    public Future<Void> update(StreamName stream, StreamConfiguration settings) {
        // To a server, the format values means "unchanged", because the Pravega client sends none.
        StreamConfiguration sent = settings.hasExplicitFormat() ? settings : settings.withFormat(StreamFormat.VALUES);
        return callUpdate("updateStream", StreamConfigConverter.toProto(stream, sent), stream)
                .compose(updated -> checkFormat(stream, settings));
    }

    /** Detects a server that has ignored the format, as Pravega and earlier versions do. */
    public Future<Void> checkFormat(StreamName stream, StreamConfiguration settings) {
        if (!settings.hasExplicitFormat() || settings.format() == StreamFormat.VALUES) {
            return Future.succeededFuture();
        }
        return new StreamMetadataCalls(controller)
                .format(stream)
                .compose(format -> format == settings.format()
                        ? Future.succeededFuture()
                        : Future.failedFuture(new RejectedException(
                                "the server does not support the format records, so stream " + stream
                                        + " has the format values; upgrade the server, then delete and recreate the stream",
                                new UnsupportedOperationException("format"))));
    }

    public Future<Void> truncate(StreamCut cut) {
        return callUpdate("truncateStream", toProto(cut.stream(), cut.offsets()), cut.stream())
                .recover(cause -> cause instanceof ConflictException
                        ? rejectionReason(cut).compose(reason -> Future.failedFuture(new ConflictException(reason)))
                        : Future.failedFuture(cause));
    }

    /** Determines why a truncation was rejected, since the controller's response does not include a reason. */
    private Future<String> rejectionReason(StreamCut cut) {
        StreamMetadataCalls streams = new StreamMetadataCalls(controller);
        return streams.head(cut.stream())
                .compose(head -> streams.segmentsBetween(cut.stream(), head, Map.of())
                        .map(retained -> rejectionReason(cut, head, retained)));
    }

    private static String rejectionReason(StreamCut cut, Map<Long, Long> head, List<Long> retained) {
        for (Map.Entry<Long, Long> entry : cut.offsets().entrySet()) {
            long id = entry.getKey();
            SegmentName segment =
                    SegmentName.of(cut.stream().scope(), cut.stream().name(), id);
            if (!retained.contains(id)) {
                return "cannot truncate stream " + cut.stream() + ": segment " + segment.qualified()
                        + " no longer exists, so the data before this cut is already deleted; use a later cut";
            }
            long startOffset = head.getOrDefault(id, 0L);
            if (entry.getValue() >= 0 && entry.getValue() < startOffset) {
                return "cannot truncate stream " + cut.stream() + ": segment " + segment.qualified()
                        + " already starts at offset " + startOffset + ", after the requested offset "
                        + entry.getValue()
                        + "; use a later cut";
            }
        }
        return "cannot truncate stream " + cut.stream()
                + ": the cut is out of range, or another truncation is in progress";
    }

    public Future<Void> seal(StreamName stream) {
        return callUpdate("sealStream", toProto(stream), stream);
    }

    private Future<Void> callUpdate(String method, Message request, StreamName stream) {
        return controller
                .call(method, request, UpdateStreamStatus.getDefaultInstance())
                .compose(reply -> switch (reply.getStatus()) {
                    case SUCCESS -> Future.succeededFuture();
                    case STREAM_NOT_FOUND, SCOPE_NOT_FOUND -> Future.failedFuture(streamNotFound(stream));
                    case STREAM_SEALED -> Future.failedFuture(new SealedException("stream " + stream + " is sealed"));
                    default ->
                        Future.failedFuture(
                                new ConflictException(method + ": controller rejected the request for stream " + stream
                                        + ": invalid stream state or arguments"));
                });
    }

    public Future<Boolean> delete(StreamName stream) {
        return controller
                .call("deleteStream", toProto(stream), DeleteStreamStatus.getDefaultInstance())
                .compose(reply -> switch (reply.getStatus()) {
                    case SUCCESS -> Future.succeededFuture(true);
                    case STREAM_NOT_FOUND -> Future.succeededFuture(false);
                    case STREAM_NOT_SEALED ->
                        Future.failedFuture(new ConflictException("stream " + stream + " is not sealed"));
                    default -> Future.failedFuture(ScopeCalls.unspecifiedFailure("delete stream " + stream));
                });
    }

    public Future<Boolean> exists(StreamName stream) {
        return controller
                .call("checkStreamExists", toProto(stream), ExistsResponse.getDefaultInstance())
                .map(ExistsResponse::getExists);
    }

    public Future<StreamConfiguration> configuration(StreamName stream) {
        return controller
                .call("getStreamConfiguration", toProto(stream), StreamConfig.getDefaultInstance())
                .map(StreamConfigConverter::fromProto)
                .recover(cause -> StreamMetadataCalls.translateNotFound(cause, stream));
    }

    /** Starts a scaling operation. Fails if the segments are not current or the new key ranges do not match them. */
    public Future<Scaling> scale(StreamName stream, Set<Long> segments, List<KeyRange> ranges) {
        ScaleRequest.Builder request = ScaleRequest.newBuilder()
                .setStreamInfo(toProto(stream))
                .addAllSealedSegments(segments)
                .setScaleTimestamp(System.currentTimeMillis());
        for (KeyRange range : ranges) {
            request.addNewKeyRanges(ScaleRequest.KeyRangeEntry.newBuilder()
                    .setStart(range.low())
                    .setEnd(range.high()));
        }
        return controller
                .call("scale", request.build(), ScaleResponse.getDefaultInstance())
                .compose(reply -> switch (reply.getStatus()) {
                    case STARTED ->
                        Future.succeededFuture(
                                new Scaling(reply.getEpoch(), StreamMetadataCalls.segments(reply.getSegmentsList())));
                    case PRECONDITION_FAILED ->
                        Future.failedFuture(new ConflictException("cannot scale stream " + stream + ": segments "
                                + segments + " are not current, or too few segments would remain"));
                    default ->
                        Future.failedFuture(new ConflictException("segments " + segments + " of stream " + stream
                                + " cannot currently be replaced by key ranges " + ranges));
                });
    }

    /** Checks whether a scaling operation has completed. */
    public Future<Boolean> isScaled(StreamName stream, int epoch) {
        ScaleStatusRequest request = ScaleStatusRequest.newBuilder()
                .setStreamInfo(toProto(stream))
                .setEpoch(epoch)
                .build();
        return controller
                .call("checkScale", request, ScaleStatusResponse.getDefaultInstance())
                .compose(reply -> switch (reply.getStatus()) {
                    case SUCCESS -> Future.succeededFuture(true);
                    case IN_PROGRESS -> Future.succeededFuture(false);
                    case INVALID_INPUT -> Future.failedFuture(streamNotFound(stream));
                    default -> Future.failedFuture(ScopeCalls.unspecifiedFailure("scale stream " + stream));
                });
    }

    private static NotFoundException streamNotFound(StreamName stream) {
        return new NotFoundException("stream " + stream + " does not exist");
    }
}
