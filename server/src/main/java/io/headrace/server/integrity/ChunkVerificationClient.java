/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.integrity;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.formats.ProblemException;
import io.headrace.verticles.host.PartitionRouter;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;

/** Sends verification and damage commands to segments partitions on any node. Thread-safe. */
public final class ChunkVerificationClient {
    private final PartitionRouter<SegmentCommand, SegmentReply> partitions;
    private final List<String> names;

    /**
     * Creates a client.
     *
     * @param names the names of all segments partitions, ordered by index
     */
    public ChunkVerificationClient(PartitionRouter<SegmentCommand, SegmentReply> partitions, List<String> names) {
        this.partitions = partitions;
        this.names = List.copyOf(names);
    }

    List<String> partitions() {
        return names;
    }

    Future<SegmentReply.Verified> verify(String partition, long segmentId, long offset) {
        return submit(index(partition), new SegmentCommand.Verify(segmentId, offset), SegmentReply.Verified.class);
    }

    Future<SegmentReply.DamageList> listDamage(String partition) {
        return submit(index(partition), new SegmentCommand.ListDamage(), SegmentReply.DamageList.class);
    }

    Future<SegmentReply.Listed> list(String partition, long segmentId) {
        return submit(index(partition), new SegmentCommand.ListSegment(segmentId), SegmentReply.Listed.class);
    }

    private int index(String partition) {
        int index = names.indexOf(partition);
        if (index < 0) {
            throw new ProblemException(404, "segments partition " + partition + " does not exist");
        }
        return index;
    }

    <T> Future<T> submit(SegmentCommand command, Class<T> expected) {
        return submit(partitions.indexOf(command.segment()), command, expected);
    }

    private <T> Future<T> submit(int partition, SegmentCommand command, Class<T> expected) {
        Promise<T> result = Promise.promise();
        partitions.submit(partition, command, new ReplyTo<SegmentReply>() {
            @Override
            public void reply(SegmentReply reply) {
                if (expected.isInstance(reply)) {
                    result.tryComplete(expected.cast(reply));
                } else if (reply instanceof SegmentReply.BadArgument bad) {
                    result.tryFail(new ProblemException(409, bad.message()));
                } else {
                    result.tryFail(new ProblemException(404, "segment " + command.segment() + " does not exist"));
                }
            }

            @Override
            public void lost(String reason) {
                result.tryFail(new ProblemException(503, reason));
            }
        });
        return result.future();
    }
}
