/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static io.headrace.verticles.control.ControlFixtures.MISSING;
import static io.headrace.verticles.control.ControlFixtures.STREAM;
import static io.headrace.verticles.control.ControlFixtures.id;
import static io.headrace.verticles.control.ControlFixtures.seal;
import static io.headrace.verticles.control.ControlFixtures.withStream;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.control.CreateTxnRequest;
import io.headrace.codecs.control.CreateTxnResponse;
import io.headrace.codecs.control.ListCompletedTxnRequest;
import io.headrace.codecs.control.ListCompletedTxnResponse;
import io.headrace.codecs.control.PingTxnRequest;
import io.headrace.codecs.control.PingTxnStatus;
import io.headrace.codecs.control.StreamInfo;
import io.headrace.codecs.control.TxnId;
import io.headrace.codecs.control.TxnRequest;
import io.headrace.codecs.control.TxnResponse;
import io.headrace.codecs.control.TxnState;
import io.headrace.codecs.control.TxnStatus;
import io.vertx.core.Vertx;
import io.vertx.grpc.common.GrpcStatus;
import io.vertx.junit5.VertxExtension;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(VertxExtension.class)
final class TransactionProceduresTest {
    private static final TxnId UNKNOWN =
            TxnId.newBuilder().setHighBits(-1).setLowBits(99).build();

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
    void createsTransaction() {
        CreateTxnResponse created = begin();
        assertThat(created.getTxnId().getHighBits() >> 32).isZero();
        assertThat(created.getActiveSegmentsList())
                .extracting(range -> range.getSegmentId().getSegmentId())
                .containsExactly(id(0, 0), id(1, 0));
        assertThat(begin().getTxnId()).isNotEqualTo(created.getTxnId());
        for (long lease : new long[] {0, -1, 9_999, 600_001, Long.MAX_VALUE}) {
            controller.assertRejected(
                    GrpcStatus.INVALID_ARGUMENT,
                    "createTransaction",
                    request(STREAM, lease),
                    CreateTxnResponse.getDefaultInstance());
        }
        for (StreamInfo stream : List.of(MISSING, StreamInfo.getDefaultInstance())) {
            controller.assertRejected(
                    GrpcStatus.NOT_FOUND,
                    "createTransaction",
                    request(stream, 10_000),
                    CreateTxnResponse.getDefaultInstance());
        }
        seal(controller, STREAM);
        controller.assertRejected(
                GrpcStatus.INVALID_ARGUMENT,
                "createTransaction",
                request(STREAM, 10_000),
                CreateTxnResponse.getDefaultInstance());
    }

    @Test
    void commitsTransaction() {
        TxnId id = begin().getTxnId();
        assertThat(state(STREAM, id)).isEqualTo(TxnState.State.OPEN);
        assertThat(end("commitTransaction", STREAM, id)).isEqualTo(TxnStatus.Status.SUCCESS);
        awaitState(id, TxnState.State.COMMITTED);
        assertThat(end("commitTransaction", STREAM, id)).isEqualTo(TxnStatus.Status.SUCCESS);
        assertThat(end("abortTransaction", STREAM, id)).isEqualTo(TxnStatus.Status.FAILURE);
        assertThat(ping(STREAM, id, 10_000)).isEqualTo(PingTxnStatus.Status.COMMITTED);
        assertThat(completed(STREAM))
                .containsExactly(TxnResponse.newBuilder()
                        .setTxnId(id)
                        .setStatus(TxnResponse.Status.COMMITTED)
                        .build());
    }

    @Test
    void abortsTransaction() {
        TxnId id = begin().getTxnId();
        assertThat(end("abortTransaction", STREAM, id)).isEqualTo(TxnStatus.Status.SUCCESS);
        awaitState(id, TxnState.State.ABORTED);
        assertThat(end("abortTransaction", STREAM, id)).isEqualTo(TxnStatus.Status.SUCCESS);
        assertThat(end("commitTransaction", STREAM, id)).isEqualTo(TxnStatus.Status.FAILURE);
        assertThat(ping(STREAM, id, 10_000)).isEqualTo(PingTxnStatus.Status.ABORTED);
        assertThat(completed(STREAM)).extracting(TxnResponse::getStatus).containsExactly(TxnResponse.Status.ABORTED);
    }

    @Test
    void validatesLeaseOnPing() {
        TxnId id = begin().getTxnId();
        assertThat(ping(STREAM, id, 600_000)).isEqualTo(PingTxnStatus.Status.OK);
        assertThat(ping(STREAM, id, 600_001)).isEqualTo(PingTxnStatus.Status.LEASE_TOO_LARGE);
        assertThat(ping(STREAM, id, Long.MAX_VALUE)).isEqualTo(PingTxnStatus.Status.LEASE_TOO_LARGE);
        assertThat(state(STREAM, id)).isEqualTo(TxnState.State.OPEN);
    }

    @Test
    void handlesUnknownTransactions() {
        for (StreamInfo stream : List.of(STREAM, MISSING, StreamInfo.getDefaultInstance())) {
            for (TxnId id : List.of(UNKNOWN, TxnId.getDefaultInstance())) {
                assertThat(end("commitTransaction", stream, id)).isEqualTo(TxnStatus.Status.FAILURE);
                assertThat(end("abortTransaction", stream, id)).isEqualTo(TxnStatus.Status.FAILURE);
                assertThat(ping(stream, id, -1)).isEqualTo(PingTxnStatus.Status.UNKNOWN);
                assertThat(state(stream, id)).isEqualTo(TxnState.State.UNKNOWN);
            }
            assertThat(completed(stream)).isEmpty();
        }
    }

    private CreateTxnResponse begin() {
        return controller.callOk("createTransaction", request(STREAM, 60_000), CreateTxnResponse.getDefaultInstance());
    }

    private static CreateTxnRequest request(StreamInfo stream, long lease) {
        return CreateTxnRequest.newBuilder()
                .setStreamInfo(stream)
                .setLease(lease)
                .build();
    }

    private TxnStatus.Status end(String procedure, StreamInfo stream, TxnId id) {
        TxnRequest request = TxnRequest.newBuilder()
                .setStreamInfo(stream)
                .setTxnId(id)
                .setTimestamp(Long.MIN_VALUE)
                .build();
        return controller
                .callOk(procedure, request, TxnStatus.getDefaultInstance())
                .getStatus();
    }

    private TxnState.State state(StreamInfo stream, TxnId id) {
        TxnRequest request =
                TxnRequest.newBuilder().setStreamInfo(stream).setTxnId(id).build();
        return controller
                .callOk("checkTransactionState", request, TxnState.getDefaultInstance())
                .getState();
    }

    private void awaitState(TxnId id, TxnState.State expected) {
        eventually("state " + expected, () -> state(STREAM, id), expected::equals);
    }

    private PingTxnStatus.Status ping(StreamInfo stream, TxnId id, long lease) {
        PingTxnRequest request = PingTxnRequest.newBuilder()
                .setStreamInfo(stream)
                .setTxnId(id)
                .setLease(lease)
                .build();
        return controller
                .callOk("pingTransaction", request, PingTxnStatus.getDefaultInstance())
                .getStatus();
    }

    private List<TxnResponse> completed(StreamInfo stream) {
        return controller
                .callOk(
                        "listCompletedTransactions",
                        ListCompletedTxnRequest.newBuilder()
                                .setStreamInfo(stream)
                                .build(),
                        ListCompletedTxnResponse.getDefaultInstance())
                .getResponseList();
    }
}
