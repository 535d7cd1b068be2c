/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import static io.headrace.verticles.control.ControlFixtures.MISSING;
import static io.headrace.verticles.control.ControlFixtures.STREAM;
import static io.headrace.verticles.control.ControlFixtures.cut;
import static io.headrace.verticles.control.ControlFixtures.fixed;
import static io.headrace.verticles.control.ControlFixtures.id;
import static io.headrace.verticles.control.ControlFixtures.seal;
import static io.headrace.verticles.control.ControlFixtures.segment;
import static io.headrace.verticles.control.ControlFixtures.withStream;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.headrace.codecs.control.DelegationToken;
import io.headrace.codecs.control.GetEpochSegmentsRequest;
import io.headrace.codecs.control.GetSegmentsRequest;
import io.headrace.codecs.control.NodeUri;
import io.headrace.codecs.control.SegmentId;
import io.headrace.codecs.control.SegmentRange;
import io.headrace.codecs.control.SegmentRanges;
import io.headrace.codecs.control.SegmentValidityResponse;
import io.headrace.codecs.control.SegmentsAtTime;
import io.headrace.codecs.control.ServerRequest;
import io.headrace.codecs.control.ServerResponse;
import io.headrace.codecs.control.StreamCutRange;
import io.headrace.codecs.control.StreamCutRangeResponse;
import io.headrace.codecs.control.StreamCutValidityResponse;
import io.headrace.codecs.control.StreamInfo;
import io.headrace.codecs.control.SuccessorResponse;
import io.headrace.codecs.control.TimesOfCut;
import io.headrace.codecs.control.UpdateStreamStatus;
import io.vertx.core.Vertx;
import io.vertx.grpc.common.GrpcStatus;
import io.vertx.junit5.VertxExtension;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(VertxExtension.class)
final class SegmentProceduresTest {
    private TestController controller;

    @BeforeEach
    void setUp(Vertx vertx) {
        controller = withStream(vertx, 2);
    }

    @AfterEach
    void close() {
        controller.close();
    }

    @Test
    void returnsControllerAndStoreEndpoints() {
        ServerResponse servers = controller.callOk(
                "getControllerServerList", ServerRequest.getDefaultInstance(), ServerResponse.getDefaultInstance());
        assertThat(servers.getNodeURIList())
                .containsExactly(NodeUri.newBuilder()
                        .setEndpoint("here.test")
                        .setPort(controller.port)
                        .build());
        NodeUri store = NodeUri.newBuilder()
                .setEndpoint(TestController.STORE.host())
                .setPort(TestController.STORE.port())
                .build();
        for (SegmentId segment : List.of(segment(STREAM, 0), segment(MISSING, -1), SegmentId.getDefaultInstance())) {
            assertThat(controller.callOk("getURI", segment, NodeUri.getDefaultInstance()))
                    .isEqualTo(store);
        }
        for (StreamInfo stream : List.of(STREAM, MISSING, StreamInfo.getDefaultInstance())) {
            assertThat(controller
                            .callOk("getDelegationToken", stream, DelegationToken.getDefaultInstance())
                            .getDelegationToken())
                    .isEmpty();
        }
    }

    @Test
    void returnsCurrentSegments() {
        SegmentRanges ranges = ranges(STREAM);
        assertThat(ranges.getSegmentRangesList())
                .containsExactly(range(0, 0, 0.5), range(1, 0.5, 1))
                .first()
                .extracting(range -> range.getSegmentId().getStreamInfo())
                .isEqualTo(STREAM);
        assertThat(ranges.getDelegationToken()).isEmpty();
        assertNotFound("getCurrentSegments", MISSING, SegmentRanges.getDefaultInstance());
        assertNotFound("getCurrentSegments", StreamInfo.getDefaultInstance(), SegmentRanges.getDefaultInstance());
        seal(controller, STREAM);
        assertThat(ranges(STREAM).getSegmentRangesList()).isEmpty();
    }

    @Test
    void doesNotEchoUnknownRequestFields() {
        UnknownFieldSet unknown =
                UnknownFieldSet.newBuilder().mergeVarintField(1_000, 1).build();
        StreamInfo request = STREAM.toBuilder().setUnknownFields(unknown).build();
        assertThat(ranges(request)).isEqualTo(ranges(STREAM));
    }

    @Test
    void returnsEpochSegments() {
        GetEpochSegmentsRequest request =
                GetEpochSegmentsRequest.newBuilder().setStreamInfo(STREAM).build();
        assertThat(controller
                        .callOk("getEpochSegments", request, SegmentRanges.getDefaultInstance())
                        .getSegmentRangesCount())
                .isEqualTo(2);
        for (int epoch : new int[] {1, -1, Integer.MAX_VALUE}) {
            assertNotFound(
                    "getEpochSegments",
                    request.toBuilder().setEpoch(epoch).build(),
                    SegmentRanges.getDefaultInstance());
        }
        assertNotFound(
                "getEpochSegments",
                request.toBuilder().setStreamInfo(MISSING).build(),
                SegmentRanges.getDefaultInstance());
    }

    @Test
    void returnsStreamHead() {
        GetSegmentsRequest request =
                GetSegmentsRequest.newBuilder().setStreamInfo(STREAM).build();
        SegmentsAtTime head = controller.callOk("getSegments", request, SegmentsAtTime.getDefaultInstance());
        assertThat(head.getSegmentsList())
                .extracting(location -> location.getSegmentId().getSegmentId())
                .containsExactly(0L, 1L);
        assertThat(head.getSegmentsList())
                .extracting(SegmentsAtTime.SegmentLocation::getOffset)
                .containsOnly(0L);
        assertNotFound(
                "getSegments", request.toBuilder().setStreamInfo(MISSING).build(), SegmentsAtTime.getDefaultInstance());
    }

    @Test
    void returnsPositionsAtTimestamp() {
        GetSegmentsRequest request = GetSegmentsRequest.newBuilder()
                .setStreamInfo(STREAM)
                .setTimestamp(Long.MAX_VALUE)
                .build();
        assertThat(controller.callOk("getSegments", request, SegmentsAtTime.getDefaultInstance()))
                .isEqualTo(controller.callOk(
                        "getSegments",
                        request.toBuilder().clearTimestamp().build(),
                        SegmentsAtTime.getDefaultInstance()));
        assertThat(controller
                        .callOk("getTimesOfCut", cut(STREAM, Map.of(0L, 0L)), TimesOfCut.getDefaultInstance())
                        .getTimesMap())
                .as("timestamps of an empty stream")
                .isEmpty();
        for (long time : new long[] {1, Long.MAX_VALUE}) {
            assertNotFound(
                    "getSegments",
                    request.toBuilder()
                            .setStreamInfo(MISSING)
                            .setTimestamp(time)
                            .build(),
                    SegmentsAtTime.getDefaultInstance());
        }
        assertNotFound("getTimesOfCut", cut(MISSING, Map.of(0L, 0L)), TimesOfCut.getDefaultInstance());
    }

    @Test
    void returnsHeadOfScaledStreamOnlyWithoutTimestamp() {
        update(1);
        assertThat(segmentsAt(0)).containsExactly(0L, 1L);
        assertThat(segmentsAt(Long.MAX_VALUE)).containsExactly(id(2, 1));
    }

    private List<Long> segmentsAt(long millis) {
        GetSegmentsRequest request = GetSegmentsRequest.newBuilder()
                .setStreamInfo(STREAM)
                .setTimestamp(millis)
                .build();
        return controller.callOk("getSegments", request, SegmentsAtTime.getDefaultInstance()).getSegmentsList().stream()
                .map(location -> location.getSegmentId().getSegmentId())
                .toList();
    }

    /** Clients interpret a negative offset as a fully read segment. */
    @Test
    void clampsNegativeHeadOffsetToZero() {
        update(1);
        assertThat(controller
                        .callOk(
                                "truncateStream",
                                cut(STREAM, Map.of(id(2, 1), -1L)),
                                UpdateStreamStatus.getDefaultInstance())
                        .getStatus())
                .isEqualTo(UpdateStreamStatus.Status.SUCCESS);
        GetSegmentsRequest request =
                GetSegmentsRequest.newBuilder().setStreamInfo(STREAM).build();
        assertThat(controller
                        .callOk("getSegments", request, SegmentsAtTime.getDefaultInstance())
                        .getSegmentsList())
                .singleElement()
                .extracting(SegmentsAtTime.SegmentLocation::getOffset)
                .isEqualTo(0L);
    }

    @Test
    void returnsSuccessors() {
        update(3);
        for (String name : List.of("getSegmentsImmediatelyFollowing", "getSegmentsImmediatlyFollowing")) {
            SuccessorResponse after =
                    controller.callOk(name, segment(STREAM, 0), SuccessorResponse.getDefaultInstance());
            assertThat(after.getSegmentsList())
                    .extracting(entry -> entry.getSegment().getSegmentId().getSegmentId())
                    .containsExactly(id(2, 1), id(3, 1));
            assertThat(after.getSegments(1).getValueList()).containsExactly(0L, 1L);
            assertThat(controller
                            .callOk(name, segment(STREAM, id(2, 1)), SuccessorResponse.getDefaultInstance())
                            .getSegmentsList())
                    .isEmpty();
            for (long unknown : new long[] {17, -1, Long.MIN_VALUE}) {
                assertNotFound(name, segment(STREAM, unknown), SuccessorResponse.getDefaultInstance());
            }
            assertNotFound(name, segment(MISSING, 0), SuccessorResponse.getDefaultInstance());
        }
    }

    @Test
    void returnsSegmentsBetweenCuts() {
        update(1);
        Map<Long, Long> beginning = Map.of(0L, 0L, 1L, 0L);
        Map<Long, Long> end = Map.of(id(2, 1), 0L);
        assertThat(controller
                        .callOk(
                                "getSegmentsBetween",
                                between(STREAM, beginning, end),
                                StreamCutRangeResponse.getDefaultInstance())
                        .getSegmentsList())
                .extracting(SegmentId::getSegmentId)
                .containsExactlyInAnyOrder(0L, 1L, id(2, 1));
        for (StreamCutRange bad : List.of(
                between(STREAM, Map.of(), Map.of()),
                between(STREAM, end, beginning),
                between(STREAM, Map.of(99L, 0L), end),
                between(STREAM, beginning, Map.of(-7L, 0L)))) {
            controller.assertRejected(
                    GrpcStatus.INVALID_ARGUMENT,
                    "getSegmentsBetween",
                    bad,
                    StreamCutRangeResponse.getDefaultInstance());
        }
        assertNotFound(
                "getSegmentsBetween", between(MISSING, beginning, end), StreamCutRangeResponse.getDefaultInstance());
    }

    @Test
    void validatesSegmentsAndStreamCuts() {
        assertThat(isSegmentValid(0)).isTrue();
        assertThat(isSegmentValid(2)).isFalse();
        assertThat(isSegmentValid(-1)).isFalse();
        assertNotFound("isSegmentValid", segment(MISSING, 0), SegmentValidityResponse.getDefaultInstance());
        assertThat(isCutValid(Map.of(0L, 0L, 1L, 5L))).isTrue();
        assertThat(isCutValid(Map.of())).isFalse();
        assertThat(isCutValid(Map.of(0L, 0L))).isFalse();
        assertThat(isCutValid(Map.of(0L, 0L, 1L, 0L, 99L, 0L))).isFalse();
        assertNotFound("isStreamCutValid", cut(MISSING, Map.of()), StreamCutValidityResponse.getDefaultInstance());
        seal(controller, STREAM);
        assertThat(isSegmentValid(0)).isFalse();
    }

    private void update(int segments) {
        assertThat(controller
                        .callOk("updateStream", fixed(STREAM, segments), UpdateStreamStatus.getDefaultInstance())
                        .getStatus())
                .isEqualTo(UpdateStreamStatus.Status.SUCCESS);
    }

    private SegmentRanges ranges(StreamInfo stream) {
        return controller.callOk("getCurrentSegments", stream, SegmentRanges.getDefaultInstance());
    }

    private static SegmentRange range(long id, double low, double high) {
        return SegmentRange.newBuilder()
                .setSegmentId(segment(STREAM, id))
                .setMinKey(low)
                .setMaxKey(high)
                .build();
    }

    private static StreamCutRange between(StreamInfo stream, Map<Long, Long> from, Map<Long, Long> to) {
        return StreamCutRange.newBuilder()
                .setStreamInfo(stream)
                .putAllFrom(from)
                .putAllTo(to)
                .build();
    }

    private boolean isSegmentValid(long id) {
        return controller
                .callOk("isSegmentValid", segment(STREAM, id), SegmentValidityResponse.getDefaultInstance())
                .getResponse();
    }

    private boolean isCutValid(Map<Long, Long> offsets) {
        return controller
                .callOk("isStreamCutValid", cut(STREAM, offsets), StreamCutValidityResponse.getDefaultInstance())
                .getResponse();
    }

    private void assertNotFound(String procedure, Message request, Message response) {
        controller.assertRejected(GrpcStatus.NOT_FOUND, procedure, request, response);
    }
}
