/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import static io.headrace.verticles.control.Procedure.command;

import io.headrace.codecs.control.AbortTxnsRequest;
import io.headrace.codecs.control.AbortTxnsResponse;
import io.headrace.codecs.control.CommitTxnsRequest;
import io.headrace.codecs.control.CommitTxnsResponse;
import io.headrace.codecs.control.CreateTxnRequest;
import io.headrace.codecs.control.CreateTxnResponse;
import io.headrace.codecs.control.ListCompletedTxnRequest;
import io.headrace.codecs.control.ListCompletedTxnResponse;
import io.headrace.codecs.control.ListOpenTxnRequest;
import io.headrace.codecs.control.ListOpenTxnResponse;
import io.headrace.codecs.control.OpenTxn;
import io.headrace.codecs.control.PingTxnRequest;
import io.headrace.codecs.control.PingTxnStatus;
import io.headrace.codecs.control.PrepareTxnRequest;
import io.headrace.codecs.control.PrepareTxnResponse;
import io.headrace.codecs.control.TxnRequest;
import io.headrace.codecs.control.TxnResponse;
import io.headrace.codecs.control.TxnState;
import io.headrace.codecs.control.TxnStatus;
import io.headrace.engine.streams.api.Preparation;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import java.util.List;

/** Procedures for transactions. */
final class TransactionProcedures {
    private TransactionProcedures() {}

    static List<Procedure<?, ?>> all(Procedure.Target target) {
        TxnRequest transaction = TxnRequest.getDefaultInstance();
        TxnStatus outcome = TxnStatus.getDefaultInstance();
        return List.of(
                command(
                        target,
                        "createTransaction",
                        CreateTxnRequest.getDefaultInstance(),
                        CreateTxnResponse.getDefaultInstance(),
                        request -> new StreamCommand.CreateTransaction(
                                FromProto.stream(request.getStreamInfo()), request.getLease()),
                        StreamReply.TransactionCreated.class,
                        TransactionProcedures::toCreateResponse),
                command(
                        target,
                        "commitTransaction",
                        transaction,
                        outcome,
                        request -> new StreamCommand.CommitTransaction(
                                FromProto.stream(request.getStreamInfo()),
                                FromProto.transaction(request.getTxnId()),
                                request.getWriterId(),
                                request.getTimestamp()),
                        StreamReply.TransactionStatus.class,
                        (request, status) -> toStatus(status)),
                command(
                        target,
                        "abortTransaction",
                        transaction,
                        outcome,
                        request -> new StreamCommand.AbortTransaction(
                                FromProto.stream(request.getStreamInfo()), FromProto.transaction(request.getTxnId())),
                        StreamReply.TransactionStatus.class,
                        (request, status) -> toStatus(status)),
                command(
                        target,
                        "pingTransaction",
                        PingTxnRequest.getDefaultInstance(),
                        PingTxnStatus.getDefaultInstance(),
                        request -> new StreamCommand.PingTransaction(
                                FromProto.stream(request.getStreamInfo()),
                                FromProto.transaction(request.getTxnId()),
                                request.getLease()),
                        StreamReply.PingStatus.class,
                        (request, status) -> PingTxnStatus.newBuilder()
                                .setStatus(PingTxnStatus.Status.valueOf(status.name()))
                                .build()),
                command(
                        target,
                        "checkTransactionState",
                        transaction,
                        TxnState.getDefaultInstance(),
                        request -> new StreamCommand.GetTransactionState(
                                FromProto.stream(request.getStreamInfo()), FromProto.transaction(request.getTxnId())),
                        StreamReply.TransactionState.class,
                        (request, state) -> TxnState.newBuilder()
                                .setState(TxnState.State.valueOf(state.name()))
                                .build()),
                command(
                        target,
                        "listCompletedTransactions",
                        ListCompletedTxnRequest.getDefaultInstance(),
                        ListCompletedTxnResponse.getDefaultInstance(),
                        request ->
                                new StreamCommand.ListCompletedTransactions(FromProto.stream(request.getStreamInfo())),
                        StreamReply.CompletedTransactions.class,
                        (request, reply) -> toListCompletedResponse(reply)),
                command(
                        target,
                        "listOpenTransactions",
                        ListOpenTxnRequest.getDefaultInstance(),
                        ListOpenTxnResponse.getDefaultInstance(),
                        request -> new StreamCommand.ListOpenTransactions(
                                FromProto.stream(request.getStreamInfo()), request.getAfter()),
                        StreamReply.OpenTransactions.class,
                        (request, reply) -> toListOpenResponse(reply)),
                command(
                        target,
                        "prepareTransaction",
                        PrepareTxnRequest.getDefaultInstance(),
                        PrepareTxnResponse.getDefaultInstance(),
                        request -> new StreamCommand.PrepareTransaction(
                                FromProto.stream(request.getStreamInfo()),
                                FromProto.transaction(request.getTxnId()),
                                new Preparation(request.getOwner(), request.getNumber()),
                                request.getWriterId(),
                                request.getTimestamp()),
                        StreamReply.Accepted.class,
                        (request, reply) -> PrepareTxnResponse.getDefaultInstance()),
                command(
                        target,
                        "commitTransactions",
                        CommitTxnsRequest.getDefaultInstance(),
                        CommitTxnsResponse.getDefaultInstance(),
                        request -> new StreamCommand.CommitTransactions(
                                FromProto.stream(request.getStreamInfo()),
                                request.getTxnIdList().stream()
                                        .map(FromProto::transaction)
                                        .toList(),
                                new Preparation(request.getOwner(), request.getNumber())),
                        StreamReply.TransactionsCommitted.class,
                        (request, reply) -> CommitTxnsResponse.newBuilder()
                                .setCommitted(reply.committed())
                                .build()),
                command(
                        target,
                        "abortTransactions",
                        AbortTxnsRequest.getDefaultInstance(),
                        AbortTxnsResponse.getDefaultInstance(),
                        request -> new StreamCommand.AbortTransactions(
                                FromProto.stream(request.getStreamInfo()), request.getOwner()),
                        StreamReply.TransactionsAborted.class,
                        (request, reply) -> AbortTxnsResponse.newBuilder()
                                .setLeft(reply.remaining())
                                .build()));
    }

    private static TxnStatus toStatus(StreamReply.TransactionStatus status) {
        return TxnStatus.newBuilder()
                .setStatus(TxnStatus.Status.valueOf(status.name()))
                .build();
    }

    private static CreateTxnResponse toCreateResponse(CreateTxnRequest request, StreamReply.TransactionCreated reply) {
        CreateTxnResponse.Builder response =
                CreateTxnResponse.newBuilder().setTxnId(ToProto.transaction(reply.transaction()));
        reply.segments()
                .forEach(segment -> response.addActiveSegments(ToProto.range(request.getStreamInfo(), segment)));
        return response.build();
    }

    private static ListOpenTxnResponse toListOpenResponse(StreamReply.OpenTransactions reply) {
        ListOpenTxnResponse.Builder response = ListOpenTxnResponse.newBuilder();
        for (StreamReply.OpenTransaction transaction : reply.transactions()) {
            OpenTxn.Builder open = response.addTxnBuilder()
                    .setTxnId(ToProto.transaction(transaction.id()))
                    .setState(TxnState.State.valueOf(transaction.state().name()))
                    .setAgeMillis(reply.nowMillis() - transaction.createdMillis())
                    .setLeaseMillis(Math.max(0, transaction.leaseExpiryMillis() - reply.nowMillis()));
            Preparation preparation = transaction.preparation();
            if (preparation != null) {
                open.setOwner(preparation.owner()).setNumber(preparation.number());
            }
        }
        return response.build();
    }

    private static ListCompletedTxnResponse toListCompletedResponse(StreamReply.CompletedTransactions reply) {
        ListCompletedTxnResponse.Builder response = ListCompletedTxnResponse.newBuilder();
        reply.transactions()
                .forEach((id, committed) -> response.addResponseBuilder()
                        .setTxnId(ToProto.transaction(id))
                        .setStatus(committed ? TxnResponse.Status.COMMITTED : TxnResponse.Status.ABORTED));
        return response.build();
    }
}
