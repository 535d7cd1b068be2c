/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.verticles.host.Partitions;
import io.headrace.verticles.quota.StreamQuota;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.ext.web.RoutingContext;

/** Sends commands to stream partitions on behalf of HTTP requests. Futures complete on the caller's context. */
final class StreamPartitions {
    private final Vertx vertx;
    private final Partitions<StreamCommand, StreamReply> streams;

    StreamPartitions(Vertx vertx, Partitions<StreamCommand, StreamReply> streams) {
        this.vertx = vertx;
        this.streams = streams;
    }

    /** Submits a command. Fails with {@link ProblemException} if the reply is not of the expected type. */
    <R extends StreamReply> Future<R> ask(StreamCommand command, Class<R> expected) {
        Promise<StreamReply> answered = Promise.promise();
        streams.submit(command.scope(), command, replyTo(answered));
        return answered.future().map(reply -> checked(reply, expected));
    }

    /** Fails if creating the stream would exceed the caller's quota. */
    Future<Void> checkQuota(RoutingContext context, StreamName stream) {
        var loop = vertx.getOrCreateContext();
        Promise<Void> allowed = Promise.promise();
        StreamQuota.check(streams, Login.access(context), Login.of(context), stream)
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
    Future<StreamReply.NamePage> scopes(int partition, String after, int limit) {
        if (partition >= streams.count()) {
            throw ProblemException.badRequest("continuationToken was not issued by this server");
        }
        Promise<StreamReply> answered = Promise.promise();
        streams.submit(partition, new StreamCommand.ListScopes(after, limit), replyTo(answered));
        return answered.future().map(reply -> checked(reply, StreamReply.NamePage.class));
    }

    private ReplyTo<StreamReply> replyTo(Promise<StreamReply> answered) {
        var context = vertx.getOrCreateContext();
        return new ReplyTo<>() {
            @Override
            public void reply(StreamReply reply) {
                context.runOnContext(nothing -> answered.complete(reply));
            }

            @Override
            public void lost(String reason) {
                context.runOnContext(nothing -> answered.fail(new ProblemException(503, reason)));
            }
        };
    }

    private static <R extends StreamReply> R checked(StreamReply reply, Class<R> expected) {
        if (expected.isInstance(reply)) {
            return expected.cast(reply);
        }
        if (reply instanceof StreamReply.Failed failed) {
            throw new ProblemException(status(failed.code()), failed.message());
        }
        throw new ProblemException(500, "unexpected reply " + reply);
    }

    private static int status(StreamReply.Code code) {
        return switch (code) {
            case NOT_FOUND -> 404;
            case ALREADY_EXISTS -> 409;
            case INVALID_ARGUMENT -> 400;
            case FAILED_PRECONDITION -> 412;
            case RESOURCE_EXHAUSTED -> 429;
            case DEADLINE_EXCEEDED -> 504;
            case INTERNAL -> 500;
        };
    }
}
