/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.control;

import io.headrace.client.ConflictException;
import io.headrace.client.NotFoundException;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.TruncatedException;
import io.headrace.client.spi.ReadFrontier;
import io.headrace.client.spi.Successor;
import io.headrace.codecs.control.DelegationToken;
import io.headrace.codecs.control.GetEpochSegmentsRequest;
import io.headrace.codecs.control.GetSegmentsRequest;
import io.headrace.codecs.control.NodeUri;
import io.headrace.codecs.control.OpenStreamRequest;
import io.headrace.codecs.control.OpenedStream;
import io.headrace.codecs.control.RetainedEpoch;
import io.headrace.codecs.control.SegmentId;
import io.headrace.codecs.control.SegmentRange;
import io.headrace.codecs.control.SegmentRanges;
import io.headrace.codecs.control.SegmentsAtTime;
import io.headrace.codecs.control.StreamConfig;
import io.headrace.codecs.control.StreamCutRange;
import io.headrace.codecs.control.StreamCutRangeResponse;
import io.headrace.codecs.control.StreamInfo;
import io.headrace.codecs.control.SuccessorResponse;
import io.headrace.codecs.control.TimesOfCut;
import io.headrace.codecs.control.TimestampFromWriter;
import io.headrace.codecs.control.TimestampResponse;
import io.headrace.codecs.name.SegmentName;
import io.vertx.core.Future;
import io.vertx.core.net.HostAndPort;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Controller calls that provide stream metadata to writers and readers. Confined to the event loop. */
public final class StreamMetadataCalls {
    /** Uses the misspelled method name for compatibility with Pravega servers before 0.13. */
    private static final String SUCCESSORS_METHOD = "getSegmentsImmediatlyFollowing";

    private final ControllerRpcClient controller;
    private final IdentityCalls identities = new IdentityCalls(this);
    private final LineageCalls lineages = new LineageCalls(this);

    public StreamMetadataCalls(ControllerRpcClient controller) {
        this.controller = controller;
    }

    /** Fetches the currently writable segments. The result is empty if the stream is sealed. */
    public Future<List<StreamSegment>> currentSegments(StreamName stream) {
        return controller
                .call("getCurrentSegments", toProto(stream), SegmentRanges.getDefaultInstance())
                .map(ranges -> segments(ranges.getSegmentRangesList()))
                .recover(cause -> translateNotFound(cause, stream));
    }

    /** Fetches a stream's format. Servers that do not know formats store only values. */
    public Future<StreamFormat> format(StreamName stream) {
        return config(stream).map(StreamConfigConverter::formatOf);
    }

    /** Fetches the message with a stream's format and lineage, which have their defaults if the server lacks this call. */
    public Future<StreamConfig> config(StreamName stream) {
        return controller
                .call("getStreamConfiguration", toProto(stream), StreamConfig.getDefaultInstance())
                .recover(cause -> GrpcStatusMapper.isUnimplemented(cause)
                        ? Future.succeededFuture(StreamConfig.getDefaultInstance())
                        : translateNotFound(cause, stream));
    }

    /**
     * Fetches all that a writer needs. The result is empty if the server lacks this call.
     *
     * @param create whether the server should try to create a missing stream
     */
    public Future<Optional<OpenedStream>> open(StreamName stream, boolean create) {
        OpenStreamRequest request = OpenStreamRequest.newBuilder()
                .setStreamInfo(toProto(stream).toBuilder().setAccessOperation(StreamInfo.AccessOperation.READ_WRITE))
                .setCreate(create)
                .build();
        return controller
                .call("openStream", request, OpenedStream.getDefaultInstance())
                .map(Optional::of)
                .recover(cause -> GrpcStatusMapper.isUnimplemented(cause)
                        ? Future.succeededFuture(Optional.empty())
                        : translateNotFound(cause, stream));
    }

    /** Fetches the segments of an epoch. */
    public Future<List<StreamSegment>> epochSegments(StreamName stream, int epoch) {
        GetEpochSegmentsRequest request = GetEpochSegmentsRequest.newBuilder()
                .setStreamInfo(toProto(stream))
                .setEpoch(epoch)
                .build();
        return controller
                .call("getEpochSegments", request, SegmentRanges.getDefaultInstance())
                .map(ranges -> segments(ranges.getSegmentRangesList()))
                .recover(cause -> translateNotFound(cause, stream));
    }

    /**
     * Fetches the segments of an epoch under their own IDs or, if it has expired, those of the oldest retained epoch. The
     * result is empty if the server lacks this call, in which case its epochs never expire.
     */
    public Future<Optional<List<StreamSegment>>> retainedEpoch(StreamName stream, int epoch) {
        GetEpochSegmentsRequest request = GetEpochSegmentsRequest.newBuilder()
                .setStreamInfo(toProto(stream))
                .setEpoch(epoch)
                .build();
        return controller
                .call("getRetainedEpoch", request, RetainedEpoch.getDefaultInstance())
                .map(found -> Optional.of(segments(found.getSegmentsList())))
                .recover(cause -> GrpcStatusMapper.isUnimplemented(cause)
                        ? Future.succeededFuture(Optional.empty())
                        : translateNotFound(cause, stream));
    }

    /** Returns the number of the epoch that consists of the given segments. */
    public static int epochOf(List<StreamSegment> segments) {
        return segments.stream()
                .mapToInt(segment -> SegmentName.epochOf(segment.id()))
                .max()
                .orElseThrow();
    }

    /** Applies {@link ReadFrontier#skipExpired} to a position. One in a deleted stream of the same name is left unchanged. */
    public Future<Map<Long, Long>> skipExpired(StreamName stream, Map<Long, Long> position) {
        return retainedEpoch(stream, 0).compose(oldest -> {
            if (oldest.isEmpty() || epochOf(oldest.get()) == 0) {
                return Future.succeededFuture(position);
            }
            ReadFrontier frontier = new ReadFrontier(segment -> successors(stream, segment), Map.of());
            List<Long> ids = oldest.get().stream().map(StreamSegment::id).toList();
            return identities
                    .of(stream)
                    .compose(identity -> position.keySet().stream().anyMatch(identity::isFormerSegment)
                            ? Future.succeededFuture(position)
                            : frontier.skipExpired(position, ids));
        });
    }

    /** Fetches the offsets of the oldest retained data, keyed by segment ID. */
    public Future<SortedMap<Long, Long>> head(StreamName stream) {
        return offsetsAt(stream, 0);
    }

    /**
     * Fetches the offsets of the first data written at or after {@code millis}, keyed by segment ID. A time of 0
     * selects the oldest retained data.
     */
    public Future<SortedMap<Long, Long>> offsetsAt(StreamName stream, long millis) {
        GetSegmentsRequest request = GetSegmentsRequest.newBuilder()
                .setStreamInfo(toProto(stream))
                .setTimestamp(millis)
                .build();
        return controller
                .call("getSegments", request, SegmentsAtTime.getDefaultInstance())
                .<SortedMap<Long, Long>>map(offsets -> offsets.getSegmentsList().stream()
                        .collect(Collectors.toMap(
                                location -> location.getSegmentId().getSegmentId(),
                                SegmentsAtTime.SegmentLocation::getOffset,
                                Math::max,
                                TreeMap::new)))
                .recover(cause -> translateNotFound(cause, stream));
    }

    /** Fetches the write time in milliseconds of the byte at each offset, keyed by segment ID. */
    public Future<Map<Long, Long>> writeTimes(StreamName stream, Map<Long, Long> offsets) {
        return controller
                .call("getTimesOfCut", toProto(stream, offsets), TimesOfCut.getDefaultInstance())
                .map(TimesOfCut::getTimesMap)
                .recover(cause -> translateNotFound(cause, stream));
    }

    /**
     * Fetches event boundaries at or shortly after the given offsets, keyed by segment ID. Deleted segments are
     * omitted.
     */
    public Future<Map<Long, Long>> eventBoundaries(StreamName stream, Map<Long, Long> offsets) {
        return controller
                .call(
                        "getEventsFrom",
                        toProto(stream, offsets),
                        io.headrace.codecs.control.StreamCut.getDefaultInstance())
                .map(io.headrace.codecs.control.StreamCut::getCutMap)
                .recover(cause -> translateNotFound(cause, stream));
    }

    /**
     * Fetches the IDs of all segments with data between two cuts. An empty {@code from} denotes the head, and an empty
     * {@code to} the current tail.
     */
    public Future<List<Long>> segmentsBetween(StreamName stream, Map<Long, Long> from, Map<Long, Long> to) {
        StreamCutRange request = StreamCutRange.newBuilder()
                .setStreamInfo(toProto(stream))
                .putAllFrom(from)
                .putAllTo(to)
                .build();
        return controller
                .call("getSegmentsBetween", request, StreamCutRangeResponse.getDefaultInstance())
                .map(response -> response.getSegmentsList().stream()
                        .map(SegmentId::getSegmentId)
                        .toList())
                .recover(cause -> translateNotFound(cause, stream));
    }

    /**
     * Fetches the successors of a sealed segment. The result is empty if the stream is sealed. Fails as
     * {@link IdentityCalls#verify} does if the segment's stream was deleted, and with
     * {@link TruncatedException} if the segment has expired.
     */
    public Future<List<Successor>> successors(StreamName stream, long segmentId) {
        return controller
                .call(SUCCESSORS_METHOD, toProto(stream, segmentId), SuccessorResponse.getDefaultInstance())
                .map(response -> response.getSegmentsList().stream()
                        .map(entry -> new Successor(segment(entry.getSegment()), entry.getValueList()))
                        .toList())
                .transform(result -> {
                    // Pravega answers for an unknown segment as it does for the last segment of a sealed stream.
                    boolean mayBeUnknown = result.failed()
                            ? result.cause() instanceof NotFoundException
                            : result.result().isEmpty() && !identities.hasReceivedId();
                    Future<Void> verified =
                            mayBeUnknown ? identities.verify(stream, segmentId) : Future.succeededFuture();
                    return verified.compose(exists -> result.failed()
                            ? Future.failedFuture(result.cause())
                            : Future.succeededFuture(result.result()));
                });
    }

    /** Looks up the segment store that owns a stream or table segment. */
    public Future<HostAndPort> ownerOf(SegmentName segment) {
        SegmentId id = SegmentId.newBuilder()
                .setStreamInfo(StreamInfo.newBuilder().setScope(segment.scope()).setStream(segment.stream()))
                .setSegmentId(segment.id())
                .build();
        return controller
                .lookUp("getURI", id, NodeUri.getDefaultInstance())
                .map(node -> HostAndPort.create(node.getEndpoint(), node.getPort()));
    }

    /**
     * Fetches a delegation token that grants access to a segment within this client's permissions. The token is empty
     * if segment stores do not require one.
     */
    public Future<String> token(SegmentName segment) {
        StreamInfo stream = StreamInfo.newBuilder()
                .setScope(segment.scope())
                .setStream(segment.stream())
                .setAccessOperation(StreamInfo.AccessOperation.READ_WRITE)
                .build();
        return controller
                .lookUp("getDelegationToken", stream, DelegationToken.getDefaultInstance())
                .map(DelegationToken::getDelegationToken);
    }

    /**
     * Reports that a writer has written all events up to {@code millis}. {@code position} holds the end offsets of its
     * segments at that time.
     */
    public Future<Void> noteTime(StreamName stream, String writer, long millis, Map<Long, Long> position) {
        TimestampFromWriter request = TimestampFromWriter.newBuilder()
                .setWriter(writer)
                .setPosition(toProto(stream, position))
                .setTimestamp(millis)
                .build();
        return controller
                .call("noteTimestampFromWriter", request, TimestampResponse.getDefaultInstance())
                .recover(cause -> translateNotFound(cause, stream))
                .compose(reply -> switch (reply.getResult()) {
                    case SUCCESS -> Future.succeededFuture();
                    case INVALID_TIME ->
                        Future.failedFuture(new ConflictException(
                                "writer " + writer + " has already reported a timestamp later than " + millis));
                    case INVALID_POSITION ->
                        Future.failedFuture(
                                new ConflictException("writer " + writer + " has already reported a later position"));
                    default ->
                        Future.failedFuture(ScopeCalls.unspecifiedFailure("record the timestamp of writer " + writer));
                });
    }

    public LineageCalls lineages() {
        return lineages;
    }

    public IdentityCalls identities() {
        return identities;
    }

    public ControllerRpcClient controller() {
        return controller;
    }

    /**
     * Builds a stream reference that requests no delegation token, since that would require more than read permission.
     * Tokens are fetched separately by {@link #token}.
     */
    public static StreamInfo toProto(StreamName stream) {
        return StreamInfo.newBuilder()
                .setScope(stream.scope())
                .setStream(stream.name())
                .setAccessOperation(StreamInfo.AccessOperation.NONE)
                .build();
    }

    public static io.headrace.codecs.control.StreamCut toProto(StreamName stream, Map<Long, Long> offsets) {
        return io.headrace.codecs.control.StreamCut.newBuilder()
                .setStreamInfo(toProto(stream))
                .putAllCut(offsets)
                .build();
    }

    public static SegmentId toProto(StreamName stream, long segmentId) {
        return SegmentId.newBuilder()
                .setStreamInfo(toProto(stream))
                .setSegmentId(segmentId)
                .build();
    }

    public static List<StreamSegment> segments(List<SegmentRange> ranges) {
        return ranges.stream().map(StreamMetadataCalls::segment).toList();
    }

    private static StreamSegment segment(SegmentRange range) {
        return new StreamSegment(range.getSegmentId().getSegmentId(), range.getMinKey(), range.getMaxKey());
    }

    public static <T> Future<T> translateNotFound(Throwable cause, StreamName stream) {
        return Future.failedFuture(
                cause instanceof NotFoundException
                        ? new NotFoundException("stream " + stream + " does not exist", cause)
                        : cause);
    }
}
