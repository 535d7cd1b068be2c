/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.host;

import io.headrace.codecs.name.Slots;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.tables.TableCommand;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Routes commands to the local or remote partition that owns a name. One router covers all partitions of one kind.
 * Thread-safe.
 */
public final class PartitionRouter<C, R> {
    private static final int COMMAND_OVERHEAD_BYTES = 512;

    /** The transport to partitions in other processes. */
    @FunctionalInterface
    public interface RemoteTransport<C, R> {
        /**
         * Sends a command to the current owner of a partition.
         *
         * @param replyTo receives the reply, on any thread
         */
        void submit(int partition, C command, ReplyTo<? super R> replyTo);

        /** Wraps a reply handler so that a command for a local partition is forwarded if the partition moves. */
        default ReplyTo<? super R> withForwarding(int partition, C command, ReplyTo<? super R> replyTo) {
            return replyTo;
        }
    }

    private final ToIntFunction<String> slotOf;
    private final int[] table;
    private final AtomicReferenceArray<@Nullable HostedPartition<C, R>> local;
    private volatile RemoteTransport<C, R> remote =
            (partition, command, replyTo) -> replyTo.lost("partition " + partition + " is not in this process");

    private volatile Supplier<FeatureLevel> featureLevel = () -> FeatureLevel.LATEST;

    private PartitionRouter(ToIntFunction<String> slotOf, int[] table) {
        if (table.length != Slots.COUNT) {
            throw new IllegalArgumentException("slot table must have " + Slots.COUNT + " entries, got " + table.length);
        }
        int partitions = 0;
        for (int partition : table) {
            if (partition < 0 || partition >= Slots.COUNT) {
                throw new IllegalArgumentException(
                        "partition index must be between 0 and " + (Slots.COUNT - 1) + ", got " + partition);
            }
            partitions = Math.max(partitions, partition + 1);
        }
        this.slotOf = slotOf;
        this.table = table.clone();
        this.local = new AtomicReferenceArray<>(partitions);
    }

    /** Creates a router for {@code segments} partitions, keyed by the name of any kind of segment. */
    public static PartitionRouter<SegmentCommand, SegmentReply> ofSegments(int[] table) {
        return new PartitionRouter<>(Slots::of, table);
    }

    /** Creates a router for {@code streams} partitions, keyed by scope name. */
    public static <C, R> PartitionRouter<C, R> ofScopes(int[] table) {
        return new PartitionRouter<>(Slots::ofScope, table);
    }

    /** Returns the slot table for a new cluster, which assigns each partition an equal, contiguous slot range. */
    public static int[] evenTable(int partitions) {
        if (partitions < 1 || partitions > Slots.COUNT) {
            throw new IllegalArgumentException(
                    "partition count must be between 1 and " + Slots.COUNT + ", got " + partitions);
        }
        int[] table = new int[Slots.COUNT];
        for (int slot = 0; slot < table.length; slot++) {
            table[slot] = slot * partitions / table.length;
        }
        return table;
    }

    /** Estimates the memory that a queued segment command holds, in bytes. */
    public static long estimateBytes(SegmentCommand command) {
        long data = 0;
        if (command instanceof SegmentCommand.Append append) {
            data = append.data().readableBytes();
        } else if (command instanceof SegmentCommand.AppendAt append) {
            data = append.data().readableBytes();
        } else if (command instanceof SegmentCommand.TableOperation onTable
                && onTable.command() instanceof TableCommand.Put put) {
            data = entryBytes(put);
        } else if (command instanceof SegmentCommand.UpdateTableOnce update
                && update.change() instanceof TableCommand.Put put) {
            data = entryBytes(put);
        } else if (command instanceof SegmentCommand.WorkflowCall called) {
            return estimateBytes(called.command());
        }
        return data + COMMAND_OVERHEAD_BYTES;
    }

    private static long entryBytes(TableCommand.Put put) {
        return put.entries().stream()
                .mapToLong(entry -> COMMAND_OVERHEAD_BYTES
                        + entry.key().readableBytes()
                        + entry.value().readableBytes())
                .sum();
    }

    /** Estimates the memory that a queued stream command holds, in bytes. Stream commands carry no payload. */
    public static long estimateBytes(StreamCommand command) {
        return COMMAND_OVERHEAD_BYTES;
    }

    /** Returns the number of partitions in the cluster. */
    public int count() {
        return local.length();
    }

    /** Returns the index of the partition that owns {@code name}, from 0 to {@link #count()} - 1. */
    public int indexOf(String name) {
        return table[slotOf.applyAsInt(name)];
    }

    /** Returns one name that each partition owns, for callers that can address a partition only by name. */
    public List<String> routingNames() {
        Map<Integer, String> names = new TreeMap<>();
        long partitions = Arrays.stream(table).distinct().count();
        for (int i = 0; names.size() < partitions; i++) {
            String name = Integer.toString(i);
            names.putIfAbsent(indexOf(name), name);
        }
        return List.copyOf(names.values());
    }

    /** Registers partition {@code index} as local, or unregisters it if {@code partition} is null. */
    public void setLocal(int index, @Nullable HostedPartition<C, R> partition) {
        local.set(index, partition);
    }

    /** Returns partition {@code index} if it is local, otherwise null. */
    public @Nullable HostedPartition<C, R> getLocal(int index) {
        HostedPartition<C, R> partition = local.get(index);
        return partition != null && partition.isActive() ? partition : null;
    }

    /** Returns partition {@code index} if this process has its state, even if it is suspended. Otherwise returns null. */
    public @Nullable HostedPartition<C, R> getOpen(int index) {
        HostedPartition<C, R> partition = local.get(index);
        return partition != null && (partition.isActive() || partition.isSuspended()) ? partition : null;
    }

    /**
     * Sets the transport for remote partitions. Without a transport, commands for remote partitions are reported as
     * lost.
     */
    public void setRemoteTransport(RemoteTransport<C, R> transport) {
        remote = transport;
    }

    /** Sets the source of {@link #featureLevel}, which must be thread-safe and must not block. */
    public void setFeatureLevel(Supplier<FeatureLevel> level) {
        featureLevel = level;
    }

    /** Returns the level that every node supports. It is the latest, except during a rolling upgrade. */
    public FeatureLevel featureLevel() {
        return featureLevel.get();
    }

    /** Submits a command to the local or remote partition that owns {@code name}. */
    public void submit(String name, C command, ReplyTo<? super R> replyTo) {
        submit(indexOf(name), command, replyTo);
    }

    /** Submits a command to partition {@code index}, whether local or remote. */
    public void submit(int index, C command, ReplyTo<? super R> replyTo) {
        HostedPartition<C, R> owner = getLocal(index);
        if (owner == null) {
            remote.submit(index, command, replyTo);
        } else {
            owner.submit(command, remote.withForwarding(index, command, replyTo));
        }
    }
}
