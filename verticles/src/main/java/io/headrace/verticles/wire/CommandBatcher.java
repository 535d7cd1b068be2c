/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.verticles.host.CommandBatch;
import io.headrace.verticles.host.HostedPartition;
import io.headrace.verticles.host.PartitionRouter;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Batches the commands of one connection, so that each partition receives one task per socket read. */
final class CommandBatcher {
    private static final ReplyTo<SegmentReply> IGNORE_REPLY = ReplyTo.none();

    private record Batch(
            HostedPartition<SegmentCommand, SegmentReply> owner, CommandBatch<SegmentCommand, SegmentReply> commands) {}

    private final PartitionRouter<SegmentCommand, SegmentReply> partitions;

    /** Searched linearly, because a socket read rarely involves more than two partitions. */
    private final List<Batch> batches = new ArrayList<>(2);

    private final BitSet used = new BitSet();

    CommandBatcher(PartitionRouter<SegmentCommand, SegmentReply> partitions) {
        this.partitions = partitions;
    }

    /** Returns the partition with the given index if it is local, otherwise null. */
    @Nullable
    HostedPartition<SegmentCommand, SegmentReply> owner(int partition) {
        return partitions.getLocal(partition);
    }

    /** Adds a command for {@code owner}, which is the partition with index {@code partition}. */
    void add(
            int partition,
            HostedPartition<SegmentCommand, SegmentReply> owner,
            SegmentCommand command,
            ReplyTo<SegmentReply> replyTo) {
        used.set(partition);
        for (int i = batches.size() - 1; i >= 0; i--) {
            Batch batch = batches.get(i);
            if (batch.owner == owner) {
                batch.commands.add(command, replyTo);
                return;
            }
        }
        Batch batch = new Batch(owner, new CommandBatch<>());
        batch.commands.add(command, replyTo);
        batches.add(batch);
    }

    /**
     * Returns the indices of the partitions used by this connection that have left this process since the last call.
     */
    BitSet pollMovedPartitions() {
        BitSet moved = new BitSet();
        for (int partition = used.nextSetBit(0); partition >= 0; partition = used.nextSetBit(partition + 1)) {
            if (partitions.getOpen(partition) == null) {
                moved.set(partition);
            }
        }
        used.andNot(moved);
        return moved;
    }

    /** Returns whether this connection has used a partition that is now suspended. */
    boolean usesSuspendedPartition() {
        for (int partition = used.nextSetBit(0); partition >= 0; partition = used.nextSetBit(partition + 1)) {
            HostedPartition<SegmentCommand, SegmentReply> open = partitions.getOpen(partition);
            if (open != null && open.isSuspended()) {
                return true;
            }
        }
        return false;
    }

    /** Submits the collected batches to their partitions. */
    void flush() {
        for (int i = 0; i < batches.size(); i++) {
            Batch batch = batches.get(i);
            batch.owner.submit(batch.commands);
        }
        batches.clear();
    }

    /**
     * Submits the pending batches, then notifies every partition used by the connection that the connection has closed.
     */
    void disconnect(long connection) {
        flush();
        used.stream().forEach(partition -> {
            HostedPartition<SegmentCommand, SegmentReply> owner = partitions.getOpen(partition);
            if (owner != null) {
                owner.submit(new SegmentCommand.Disconnected(connection), IGNORE_REPLY);
            }
        });
        used.clear();
    }
}
