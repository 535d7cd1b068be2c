/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.codecs.wire.EventScanner;
import io.headrace.engine.partition.NodeBudget;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.SegmentCommand.Read;
import io.netty.util.collection.LongObjectHashMap;
import io.netty.util.collection.LongObjectMap;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the bindings between segments and client connections: bound writers, waiting reads and transient segments.
 * This state is volatile and starts empty for each partition owner. Bindings are indexed in both directions, so the
 * cost of removing a connection or segment is proportional to its number of bindings.
 */
public final class BindingRegistry {
    /** Maximum number of waiting reads per connection. */
    public static final int MAX_WAITING_READS = 10_000;

    /** Maximum number of bound writers per connection. */
    static final int MAX_WRITERS = 100_000;

    /** Measured heap usage of a writer or waiting read in bytes, excluding its segment. */
    static final int BINDING_BYTES = 256;

    private final LongObjectMap<Connection> connections = new LongObjectHashMap<>();
    private final NodeBudget.Share share;
    private long nextNumber;
    private int waitingReads;

    /** Approximate heap usage of all bindings in bytes, including the segments they pin. */
    private long bytes;

    static final class Connection {
        final long id;
        final Set<Writer> writers = new HashSet<>();

        /** Oldest first. */
        final Set<WaitingRead> reads = new LinkedHashSet<>();

        final Set<Segment> transients = new HashSet<>();

        Connection(long id) {
            this.id = id;
        }
    }

    /** A segment writer bound to a connection. */
    static final class Writer {
        final Segment segment;
        final UUID id;
        Connection connection;

        Writer(Segment segment, UUID id, Connection connection) {
            this.segment = segment;
            this.id = id;
            this.connection = connection;
        }
    }

    /** A read at or beyond the end of a segment. */
    static final class WaitingRead {
        final long number;
        final Segment segment;
        final Connection connection;
        final Read command;
        final ReplyTo<? super SegmentReply> replyTo;

        WaitingRead(
                long number,
                Segment segment,
                Connection connection,
                Read command,
                ReplyTo<? super SegmentReply> replyTo) {
            this.number = number;
            this.segment = segment;
            this.connection = connection;
            this.command = command;
            this.replyTo = replyTo;
        }
    }

    /**
     * Creates an empty registry.
     *
     * @param share the heap for bound writers and waiting reads
     */
    public BindingRegistry(NodeBudget.Share share) {
        this.share = share;
    }

    int waitingReads() {
        return waitingReads;
    }

    /**
     * Binds a writer to a connection, replacing any previous binding.
     *
     * @return the rejection reason, or null on success
     */
    @Nullable
    String bind(Segment segment, UUID writerId, long connectionId) {
        Connection connection = connection(connectionId);
        SegmentBindings bindings = SegmentBindings.of(segment);
        Writer writer = bindings.writers.get(writerId);
        if (writer != null && writer.connection == connection) {
            return null;
        }
        if (connection.writers.size() >= MAX_WRITERS) {
            return "connection has reached the limit of " + MAX_WRITERS + " writers";
        }
        if (writer == null) {
            if (isFull()) {
                return heapLimitMessage();
            }
            reserveMemory(bindings);
            writer = new Writer(segment, writerId, connection);
            bindings.writers.put(writerId, writer);
        } else {
            writer.connection.writers.remove(writer);
            writer.connection = connection;
        }
        connection.writers.add(writer);
        return null;
    }

    private boolean isFull() {
        return SegmentCache.SEGMENT_BYTES + BINDING_BYTES > share.remaining();
    }

    private String heapLimitMessage() {
        return "writers and waiting reads have reached their heap limit (" + bytes / 1024
                + " KiB in use by this partition); increase the heap size";
    }

    /** Accounts for the memory of a new binding. Must be called before the binding is added. */
    private void reserveMemory(SegmentBindings bindings) {
        bytes += BINDING_BYTES + (bindings.isInUse() ? 0 : SegmentCache.SEGMENT_BYTES);
        share.setUsed(bytes);
    }

    /** Releases the memory accounted for a binding. Must be called after the binding is removed. */
    private void releaseMemory(SegmentBindings bindings) {
        if (bindings.copyTarget != null && bindings.writers.isEmpty()) {
            bindings.copyTarget.unpin();
            bindings.copyTarget = null;
        }
        bytes -= BINDING_BYTES + (bindings.isInUse() ? 0 : SegmentCache.SEGMENT_BYTES);
        share.setUsed(bytes);
    }

    /** Makes the later appends of a bound writer fail, because their acknowledgement would cover a rejected one. */
    void unbind(Segment segment, UUID writerId) {
        SegmentBindings bindings = SegmentBindings.of(segment);
        Writer writer = bindings.writers.remove(writerId);
        if (writer != null) {
            releaseMemory(bindings);
            writer.connection.writers.remove(writer);
        }
    }

    boolean isBound(Segment segment, UUID writerId, long connectionId) {
        SegmentBindings bindings = segment.bindings;
        Writer writer = bindings == null ? null : bindings.writers.get(writerId);
        return writer != null && writer.connection.id == connectionId;
    }

    /** Returns the reason why new bindings are rejected, or null if there is capacity. */
    @Nullable
    String rejectionReason() {
        return isFull() ? heapLimitMessage() : null;
    }

    /** Binds the lifetime of a transient segment to a connection. */
    void bindTransient(Segment segment, long connectionId) {
        Connection connection = connection(connectionId);
        SegmentBindings bindings = SegmentBindings.of(segment);
        reserveMemory(bindings);
        bindings.owner = connection;
        bindings.stagedEvents = new EventScanner(true);
        connection.transients.add(segment);
    }

    /**
     * Removes and returns the connection's oldest waiting read if it has reached {@link #MAX_WAITING_READS}; otherwise
     * returns null. Must be called before parking another read.
     */
    @Nullable
    WaitingRead evictOldestReadIfFull(long connectionId) {
        Connection connection = connection(connectionId);
        if (connection.reads.size() < MAX_WAITING_READS) {
            return null;
        }
        WaitingRead oldest = connection.reads.iterator().next();
        release(oldest);
        return oldest;
    }

    /**
     * Parks a read until data is available.
     *
     * @return the rejection reason, or null on success
     */
    @Nullable
    String park(Segment segment, Read command, ReplyTo<? super SegmentReply> replyTo) {
        Connection connection = connection(command.connection());
        if (isFull()) {
            return heapLimitMessage();
        }
        reserveMemory(SegmentBindings.of(segment));
        WaitingRead read = new WaitingRead(nextNumber++, segment, connection, command, replyTo);
        connection.reads.add(read);
        SegmentBindings.of(segment).reads.add(read);
        waitingReads++;
        return null;
    }

    /** Removes and returns a waiting read whose offset is below {@code limit}, or returns null if there is none. */
    @Nullable
    WaitingRead pollReadBelow(Segment segment, long limit) {
        SegmentBindings bindings = segment.bindings;
        if (bindings == null
                || bindings.reads.isEmpty()
                || bindings.reads.first().command.offset() >= limit) {
            return null;
        }
        WaitingRead read = bindings.reads.first();
        release(read);
        return read;
    }

    /** Removes and returns all of the segment's waiting reads, lowest offset first. */
    List<WaitingRead> removeAllReads(Segment segment) {
        SegmentBindings bindings = segment.bindings;
        if (bindings == null || bindings.reads.isEmpty()) {
            return List.of();
        }
        List<WaitingRead> reads = new ArrayList<>(bindings.reads);
        reads.forEach(this::release);
        return Collections.unmodifiableList(reads);
    }

    private void release(WaitingRead read) {
        SegmentBindings bindings = SegmentBindings.of(read.segment);
        bindings.reads.remove(read);
        releaseMemory(bindings);
        read.connection.reads.remove(read);
        waitingReads--;
    }

    /** Drops all bindings of a removed segment. The caller must remove its waiting reads first. */
    void detach(Segment segment) {
        SegmentBindings bindings = segment.bindings;
        if (bindings != null) {
            for (Writer writer : List.copyOf(bindings.writers.values())) {
                bindings.writers.remove(writer.id);
                releaseMemory(bindings);
                writer.connection.writers.remove(writer);
            }
            Connection owner = bindings.owner;
            if (owner != null) {
                bindings.owner = null;
                releaseMemory(bindings);
                owner.transients.remove(segment);
            }
            segment.bindings = null;
        }
    }

    /** Drops all bindings of a closed connection, fails its waiting reads, and returns its transient segments. */
    public List<Segment> disconnect(long connectionId) {
        Connection connection = connections.remove(connectionId);
        if (connection == null) {
            return List.of();
        }
        for (Writer writer : connection.writers) {
            SegmentBindings bindings = SegmentBindings.of(writer.segment);
            bindings.writers.remove(writer.id);
            releaseMemory(bindings);
        }
        for (WaitingRead read : connection.reads) {
            SegmentBindings bindings = SegmentBindings.of(read.segment);
            bindings.reads.remove(read);
            releaseMemory(bindings);
            read.replyTo.lost("connection closed");
        }
        waitingReads -= connection.reads.size();
        List<Segment> transients = new ArrayList<>(connection.transients);
        for (Segment segment : transients) {
            SegmentBindings bindings = SegmentBindings.of(segment);
            bindings.owner = null;
            releaseMemory(bindings);
        }
        return Collections.unmodifiableList(transients);
    }

    /** Clears all bindings and fails all waiting reads. */
    public void onPartitionLost(String reason) {
        share.setUsed(0);
        for (Connection connection : connections.values()) {
            connection.reads.forEach(read -> read.replyTo.lost(reason));
            connection.reads.clear();
        }
        connections.clear();
        waitingReads = 0;
        bytes = 0;
    }

    private Connection connection(long id) {
        Connection connection = connections.get(id);
        if (connection == null) {
            connection = new Connection(id);
            connections.put(id, connection);
        }
        return connection;
    }
}
