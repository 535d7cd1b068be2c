/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.quota;

import io.headrace.codecs.name.Names;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.security.Access;
import io.headrace.security.Principal;
import io.headrace.verticles.host.Partitions;
import io.vertx.core.Future;
import io.vertx.core.Promise;

/** Enforces the per-scope stream quota when a principal creates a stream. */
public final class StreamQuota {
    private StreamQuota() {}

    /**
     * Checks whether a principal may create a stream. Requests for an existing stream are allowed, because applications
     * issue them at every startup.
     *
     * @return the rejection reason, or an empty string if allowed. Completes on any thread, and fails if the scope's
     *     partition does not reply
     */
    public static Future<String> check(
            Partitions<StreamCommand, StreamReply> partitions, Access access, Principal by, StreamName stream) {
        long most = access.quotaOf(by.id()).streams();
        if (most == Long.MAX_VALUE) {
            return Future.succeededFuture("");
        }
        String refusal =
                "stream quota exceeded for " + by.id() + " in scope " + stream.scope() + " (limit: " + most + ")";
        return count(partitions, stream.scope(), "", 0, most)
                .compose(count -> count < most ? Future.succeededFuture(true) : exists(partitions, stream))
                .map(isAllowed -> isAllowed ? "" : refusal);
    }

    private static Future<Boolean> exists(Partitions<StreamCommand, StreamReply> partitions, StreamName stream) {
        return ask(partitions, new StreamCommand.CheckStreamExists(stream))
                .map(reply -> reply instanceof StreamReply.Exists found && found.exists());
    }

    private static Future<StreamReply> ask(Partitions<StreamCommand, StreamReply> partitions, StreamCommand command) {
        Promise<StreamReply> answered = Promise.promise();
        partitions.submit(command.scope(), command, new ReplyTo<>() {
            @Override
            public void reply(StreamReply reply) {
                answered.complete(reply);
            }

            @Override
            public void lost(String reason) {
                answered.fail(reason);
            }
        });
        return answered.future();
    }

    /** Counts user streams only, excluding the internal streams for reader groups and watermarks. */
    private static Future<Long> count(
            Partitions<StreamCommand, StreamReply> partitions, String scope, String token, long before, long most) {
        return ask(partitions, new StreamCommand.ListStreams(scope, token, StreamCommand.MAX_PAGE))
                .compose(reply -> {
                    if (!(reply instanceof StreamReply.NamePage page)
                            || page.names().isEmpty()) {
                        return Future.succeededFuture(before);
                    }
                    long sum = before
                            + page.names().stream().filter(Names::isUserName).count();
                    return sum >= most
                            ? Future.succeededFuture(sum)
                            : count(partitions, scope, page.token(), sum, most);
                });
    }
}
