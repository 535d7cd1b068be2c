/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.quota;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.security.AccessService;
import io.headrace.security.Principal;
import io.headrace.verticles.host.PartitionRouter;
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
            PartitionRouter<StreamCommand, StreamReply> partitions,
            AccessService access,
            Principal caller,
            StreamName stream) {
        long maxStreams = access.quotaOf(caller.id()).streams();
        if (maxStreams == Long.MAX_VALUE) {
            return Future.succeededFuture("");
        }
        String rejection = "stream quota exceeded for " + caller.id() + " in scope " + stream.scope() + " (limit: "
                + maxStreams + ")";
        return submit(partitions, new StreamCommand.DescribeScope(stream.scope()))
                .map(reply -> reply instanceof StreamReply.ScopeDescription scope ? scope.streams() : 0L)
                .compose(count -> count < maxStreams ? Future.succeededFuture(true) : exists(partitions, stream))
                .map(isAllowed -> isAllowed ? "" : rejection);
    }

    static Future<Boolean> exists(PartitionRouter<StreamCommand, StreamReply> partitions, StreamName stream) {
        return submit(partitions, new StreamCommand.CheckStreamExists(stream))
                .map(reply -> reply instanceof StreamReply.Exists found && found.exists());
    }

    /** Submits a command. Completes on any thread, and fails if the partition does not reply. */
    public static Future<StreamReply> submit(
            PartitionRouter<StreamCommand, StreamReply> partitions, StreamCommand command) {
        Promise<StreamReply> promise = Promise.promise();
        partitions.submit(command.scope(), command, new ReplyTo<>() {
            @Override
            public void reply(StreamReply reply) {
                promise.complete(reply);
            }

            @Override
            public void lost(String reason) {
                promise.fail(reason);
            }
        });
        return promise.future();
    }
}
