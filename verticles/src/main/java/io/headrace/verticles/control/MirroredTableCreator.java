/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import io.headrace.codecs.control.KeyValueTableConfig;
import io.headrace.codecs.control.MirroredTableRequest;
import io.headrace.codecs.control.MirroredTableResponse;
import io.headrace.codecs.name.Names;
import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.verticles.host.PartitionRouter;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.grpc.common.GrpcStatus;
import java.util.List;
import java.util.UUID;

/**
 * Executes one request to create a table and claim it for a mirror. If the mirror took these steps itself and exited
 * between them, it could not tell the table from an application's, and would never delete or replace it. If this node
 * fails between them, the mirror claims the empty table when it retries. Replies may arrive on any thread.
 */
final class MirroredTableCreator {
    private final Procedure.Target streams;
    private final PartitionRouter<SegmentCommand, SegmentReply> segments;
    private final MirroredTableRequest request;
    private final CallResponder<MirroredTableResponse> responder;
    private final UUID mirror;

    MirroredTableCreator(
            Procedure.Target streams,
            PartitionRouter<SegmentCommand, SegmentReply> segments,
            MirroredTableRequest request,
            CallResponder<MirroredTableResponse> responder) {
        this.streams = streams;
        this.segments = segments;
        this.request = request;
        this.responder = responder;
        this.mirror = MirrorProcedures.parseId(request.getMirror());
    }

    void start() {
        if (request.hasTable()) {
            createTable(request.getTable());
        } else {
            createSegment(request.getSegment().getName(), request.getSegment().getKeyLength());
        }
    }

    private void createTable(KeyValueTableConfig table) {
        String scope = table.getScope();
        String name = table.getKvtName();
        streams.submit(
                new StreamCommand.CreateTable(scope, name, FromProto.table(table)),
                Procedure.replyTo(StreamReply.CreateTableStatus.class, responder, status -> {
                    switch (status) {
                        case SUCCESS -> claimTable(scope, name);
                        case TABLE_EXISTS -> responder.succeed(MirroredTableResponse::getDefaultInstance);
                        case SCOPE_NOT_FOUND ->
                            responder.fail(GrpcStatus.NOT_FOUND, "scope " + scope + " does not exist");
                        default ->
                            responder.fail(
                                    GrpcStatus.INVALID_ARGUMENT,
                                    "cannot create table " + scope + "/" + name + ": " + status);
                    }
                }));
    }

    private void claimTable(String scope, String table) {
        streams.submit(
                new StreamCommand.GetTableSegments(scope, table),
                Procedure.replyTo(StreamReply.Segments.class, responder, reply -> {
                    List<String> names = reply.segments().stream()
                            .map(segment -> SegmentName.of(scope, Names.tableStream(table), segment.id())
                                    .qualified())
                            .toList();
                    // The first segment decides who owns the table, so it is claimed only if all others could be.
                    respond(Future.all(names.stream().skip(1).map(this::claim).toList())
                            .compose(others -> claim(names.get(0))));
                }));
    }

    private void createSegment(String segment, int keyLength) {
        if (SegmentName.parse(segment).isEmpty()) {
            throw new IllegalArgumentException(
                    "table segment name must have the form SCOPE/NAME/NUMBER, got \"" + segment + "\"");
        }
        respond(submit(new SegmentCommand.CreateTable(segment, keyLength, 0))
                .compose(reply -> reply instanceof SegmentReply.Ok ? claim(segment) : Future.succeededFuture(reply)));
    }

    private Future<SegmentReply> claim(String segment) {
        return submit(new SegmentCommand.ClaimTable(segment, mirror));
    }

    private Future<SegmentReply> submit(SegmentCommand command) {
        Promise<SegmentReply> result = Promise.promise();
        segments.submit(command.segment(), command, new ReplyTo<SegmentReply>() {
            @Override
            public void reply(SegmentReply reply) {
                if (reply instanceof SegmentReply.Ok || reply instanceof SegmentReply.AlreadyExists) {
                    result.complete(reply);
                } else if (reply instanceof SegmentReply.BadArgument bad) {
                    result.fail(new IllegalArgumentException(bad.message()));
                } else {
                    result.fail("cannot create table segment " + command.segment() + ": " + reply);
                }
            }

            @Override
            public void lost(String reason) {
                result.fail(reason);
            }
        });
        return result.future();
    }

    private void respond(Future<?> result) {
        result.onSuccess(done -> responder.succeed(MirroredTableResponse::getDefaultInstance))
                .onFailure(cause -> responder.fail(
                        cause instanceof IllegalArgumentException
                                ? GrpcStatus.FAILED_PRECONDITION
                                : GrpcStatus.UNAVAILABLE,
                        String.valueOf(cause.getMessage())));
    }
}
