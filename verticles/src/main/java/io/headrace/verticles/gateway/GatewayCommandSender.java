/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.formats.ProblemException;
import io.headrace.verticles.host.FeatureLevel;
import io.headrace.verticles.host.PartitionRouter;
import io.headrace.verticles.quota.StreamQuota;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.ext.web.RoutingContext;

/** Sends commands to stream partitions on behalf of HTTP requests. Futures complete on the caller's context. */
final class GatewayCommandSender {
    private final Vertx vertx;
    private final PartitionRouter<StreamCommand, StreamReply> streams;

    GatewayCommandSender(Vertx vertx, PartitionRouter<StreamCommand, StreamReply> streams) {
        this.vertx = vertx;
        this.streams = streams;
    }

    /** Submits a command. Fails with {@link ProblemException} if the reply is not of the expected type. */
    <R extends StreamReply> Future<R> submit(StreamCommand command, Class<R> expected) {
        Promise<StreamReply> promise = Promise.promise();
        streams.submit(command.scope(), command, replyTo(promise));
        return promise.future().map(reply -> checkReply(reply, expected));
    }

    /** Fails if creating the stream would exceed the caller's quota. */
    Future<Void> checkQuota(RoutingContext context, StreamName stream) {
        var loop = vertx.getOrCreateContext();
        Promise<Void> allowed = Promise.promise();
        StreamQuota.check(streams, HttpAuthHandler.access(context), HttpAuthHandler.principalOf(context), stream)
                .onComplete(checked -> loop.runOnContext(nothing -> {
                    if (checked.failed()) {
                        allowed.fail(new ProblemException(
                                503, String.valueOf(checked.cause().getMessage())));
                    } else if (checked.result().isEmpty()) {
                        allowed.complete();
                    } else {
                        allowed.fail(new ProblemException(403, checked.result()));
                    }
                }));
        return allowed.future();
    }

    /** Returns the number of partitions. Each scope belongs to exactly one. */
    int count() {
        return streams.count();
    }

    /** Lists the scopes of a partition that sort after the given name. */
    Future<StreamReply.NamePage> listScopes(int partition, String after, int limit) {
        if (partition < 0 || partition >= streams.count()) {
            throw ProblemException.badRequest("continuationToken was not issued by this server");
        }
        Promise<StreamReply> promise = Promise.promise();
        streams.submit(partition, new StreamCommand.ListScopes(after, limit), replyTo(promise));
        return promise.future().map(reply -> checkReply(reply, StreamReply.NamePage.class));
    }

    FeatureLevel featureLevel() {
        return streams.featureLevel();
    }

    int partitionOf(String scope) {
        return streams.indexOf(scope);
    }

    Future<StreamReply.Deletions> listDeletions(int partition, StreamCommand.ListDeletions command) {
        Promise<StreamReply> promise = Promise.promise();
        streams.submit(partition, command, replyTo(promise));
        return promise.future().map(reply -> checkReply(reply, StreamReply.Deletions.class));
    }

    private ReplyTo<StreamReply> replyTo(Promise<StreamReply> promise) {
        var context = vertx.getOrCreateContext();
        return new ReplyTo<>() {
            @Override
            public void reply(StreamReply reply) {
                context.runOnContext(nothing -> promise.complete(reply));
            }

            @Override
            public void lost(String reason) {
                context.runOnContext(nothing -> promise.fail(new ProblemException(503, reason)));
            }
        };
    }

    private static <R extends StreamReply> R checkReply(StreamReply reply, Class<R> expected) {
        if (expected.isInstance(reply)) {
            return expected.cast(reply);
        }
        if (reply instanceof StreamReply.Failed failed) {
            throw new ProblemException(httpStatus(failed.code()), failed.message());
        }
        throw new ProblemException(500, "unexpected reply " + reply);
    }

    private static int httpStatus(StreamReply.Code code) {
        return switch (code) {
            case NOT_FOUND -> 404;
            case ALREADY_EXISTS -> 409;
            case INVALID_ARGUMENT -> 400;
            case OUT_OF_RANGE -> 410;
            case FAILED_PRECONDITION -> 412;
            case RESOURCE_EXHAUSTED -> 429;
            case DEADLINE_EXCEEDED -> 504;
            case INTERNAL -> 500;
        };
    }
}
