/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.wire.AppendCommand;
import io.headrace.codecs.wire.AppendReply.AppendSetup;
import io.headrace.codecs.wire.AppendStream;
import io.headrace.codecs.wire.EventFrames;
import io.headrace.codecs.wire.EventScanner;
import io.headrace.codecs.wire.FailureReply.WrongHost;
import io.headrace.codecs.wire.FrameHeader;
import io.headrace.codecs.wire.TableRequest;
import io.headrace.codecs.wire.WireCommand;
import io.headrace.codecs.wire.WireDecoder;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.verticles.host.HostedPartition;
import io.headrace.verticles.wire.StreamFormatLookup.Format;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sets up the writers on one connection and submits their appends to partitions. Confined to the connection's event
 * loop.
 */
final class WireWriterManager {
    private static final long RETRY_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The largest event of a writer without update permission. Every reader with default settings must accept this size. */
    private static final int MAX_RESTRICTED_EVENT_MIB = 16;

    private final WireConnection connection;
    private final WireNode node;
    private final CommandBatcher batcher;
    private final DeferredRequestQueue deferred;
    private final AppendStream stream = new AppendStream();
    private final Map<UUID, WireWriterSession> writers = new HashMap<>(4);
    private final List<WireWriterSession> pendingAcks = new ArrayList<>(2);

    /** Writers waiting for a mirrored segment to be released. */
    private final Set<WireWriterSession> waiting = new LinkedHashSet<>(0);

    /** The {@link System#nanoTime} of the last setup retry. */
    private long lastRetryNanos;

    private int blockBytes;

    /** The buffers of the append being assembled. */
    private RetainedBuffers buffers = new RetainedBuffers();

    WireWriterManager(WireConnection connection, WireNode node, CommandBatcher batcher, DeferredRequestQueue deferred) {
        this.connection = connection;
        this.node = node;
        this.batcher = batcher;
        this.deferred = deferred;
    }

    Collection<WireWriterSession> all() {
        return writers.values();
    }

    /** Returns the size of the current incomplete append block. */
    int blockBytes() {
        return blockBytes;
    }

    /**
     * Returns the buffer holder for a command with the given type code, or null if the command is not part of an
     * append.
     */
    @Nullable
    RetainedBuffers buffersOf(int type) {
        return isAppendPart(WireDecoder.typeOf(type)) ? buffers : null;
    }

    private static boolean isAppendPart(Class<? extends WireCommand> command) {
        return AppendCommand.class.isAssignableFrom(command) && command != AppendCommand.SetupAppend.class;
    }

    void setUp(AppendCommand.SetupAppend request) {
        // The token's text would be the largest part of a writer.
        var setup = new AppendCommand.SetupAppend(request.requestId(), request.writerId(), request.segment(), "");
        accept(setup);
        WireWriterSession previous = writers.get(setup.writerId());
        if (previous == null || !previous.segment().equals(setup.segment())) {
            connection.flow().bindings().addWriter(setup.segment());
        }
        WireWriterSession writer = new WireWriterSession(
                connection,
                setup,
                connection.partitionOf(setup.segment()),
                connection.accessFilter().token(request));
        deferred.resume(setup.writerId()); // submits any earlier setup for this writer
        writers.put(setup.writerId(), writer);
        deferred.submitOrDefer(
                setup.writerId(), writer.partition(), connection.frameBytes(), () -> bind(writer, false));
    }

    private void bind(WireWriterSession writer, boolean isRetry) {
        AppendCommand.SetupAppend setup = writer.setup();
        UUID id = setup.writerId();
        String segment = setup.segment();
        if (!writer.mayAppend()) {
            // Registering the writer would displace an authorized one with the same ID.
            connection.submitNow(
                    writer.partition(),
                    new SegmentCommand.GetAttribute(segment, id),
                    new PendingRequest(
                            connection,
                            setup.requestId(),
                            segment,
                            -1,
                            0,
                            reply -> new AppendSetup(
                                    setup.requestId(), segment, id, ((SegmentReply.Attribute) reply).value())));
            return;
        }
        Function<SegmentReply, AppendSetup> ready = reply -> {
            SegmentReply.AppendReady bound = (SegmentReply.AppendReady) reply;
            writer.setCopied(bound.isCopied());
            return new AppendSetup(setup.requestId(), segment, id, bound.lastEventNumber());
        };
        connection.submitNow(
                writer.partition(),
                new SegmentCommand.SetupAppend(segment, id, connection.id()),
                new PendingRequest(connection, setup.requestId(), segment, -1, 0, ready) {
                    @Override
                    void sendRejection(SegmentReply.Rejection rejection) {
                        if (rejection instanceof SegmentReply.Mirrored) {
                            awaitRelease(writer, isRetry);
                        } else {
                            super.sendRejection(rejection);
                        }
                    }
                });
    }

    /**
     * Withholds the setup reply until the segment is released. A client waits for the reply as long as the connection
     * is open, but gives up after a few rejections.
     */
    private void awaitRelease(WireWriterSession writer, boolean isRetry) {
        waiting.add(writer);
        if (!isRetry) {
            node.log()
                    .warn(
                            "Writer from {} is blocked because segment {} is mirrored; run \"headrace"
                                    + " mirror release\" to release the stream",
                            connection.peer(),
                            writer.segment());
        }
    }

    /** Retries the setup of waiting writers at most once per second. Should be called more often than that. */
    void retry(long now) {
        if (waiting.isEmpty()
                || now - lastRetryNanos < RETRY_INTERVAL_NANOS
                || connection.flow().isFull()) {
            return;
        }
        lastRetryNanos = now;
        List<WireWriterSession> due = waiting.stream()
                .filter(writer -> writers.get(writer.setup().writerId()) == writer)
                .toList();
        // Only another rejection queues a writer again. A repeated setup would take it back from a newer connection.
        waiting.clear();
        due.forEach(writer -> bind(writer, true));
    }

    /**
     * Sends {@code WrongHost} to writers whose partitions have moved since the last call. The Pravega client caches a
     * segment's address until it receives this reply. After a plain disconnect, it would keep retrying this node with a
     * backoff of up to 20 seconds.
     */
    void notifyMoved() {
        BitSet moved = batcher.pollMovedPartitions();
        if (!moved.isEmpty()) {
            for (WireWriterSession writer : writers.values()) {
                if (moved.get(writer.partition())
                        && !deferred.contains(writer.setup().writerId())) {
                    connection.send(new WrongHost(writer.setup().requestId(), writer.segment()));
                }
            }
        }
    }

    void beginBlock(AppendCommand.AppendBlock block) {
        accept(block);
        blockBytes = block.data().readableBytes();
    }

    /** Processes the next writer command, and submits the append if it is now complete. */
    void accept(AppendCommand command) {
        AppendStream.Append completed = stream.accept(command);
        blockBytes = 0;
        if (completed != null) {
            admit(completed);
        }
    }

    private void admit(AppendStream.Append append) {
        WireWriterSession writer = writers.get(append.writerId());
        if (writer == null) {
            throw new IllegalStateException("unknown writer " + append.writerId());
        }
        if (!writer.mayAppend()) {
            buffers.release();
            connection.accessFilter().denyAppend(writer, append.requestId());
        } else if (writer.isRejected()) {
            buffers.release();
            writer.reject(append.requestId(), "an earlier append of this writer was rejected; create a new writer");
        } else if (!writer.mayUpdate() && writer.isStaging() && append.expectedOffset() == AppendStream.UNCONDITIONAL) {
            reject(
                    writer,
                    append,
                    "an unconditional append to a transient segment requires READ_UPDATE; state the expected offset");
        } else if (!writer.mayUpdate() && exceedsRestrictedSize(writer, append)) {
            reject(
                    writer,
                    append,
                    "an event or batch of more than " + MAX_RESTRICTED_EVENT_MIB
                            + " MiB requires READ_UPDATE; split it");
        } else if (writer.isStaging() || (writer.mayUpdate() && writer.storesValues())) {
            submit(writer, append, writer.mayUpdate() ? append.eventCount() : 1);
        } else {
            checkEvents(writer, append);
        }
    }

    /** The partition enforces the expected offset, so this bounds a transient segment however many writers fill it. */
    private static boolean exceedsRestrictedSize(WireWriterSession writer, AppendStream.Append append) {
        long stagedBytes = writer.isStaging() ? append.expectedOffset() : 0;
        return stagedBytes
                > (MAX_RESTRICTED_EVENT_MIB << 20)
                        + EventFrames.HEADER_BYTES
                        - append.data().readableBytes();
    }

    /** Looks up the stream's format only if the decision depends on it, so that event writers never wait for it. */
    private void checkEvents(WireWriterSession writer, AppendStream.Append append) {
        boolean mayUpdate = writer.mayUpdate();
        EventScanner events = new EventScanner(!mayUpdate && !writer.storesValues()).scan(append.data());
        // The count drives automatic scaling, and the memory that copies are charged.
        int count = mayUpdate && !writer.isCopied() ? append.eventCount() : (int) Math.max(1, events.eventCount());
        String framingProblem = events.framingProblem();
        String problem = framingProblem != null ? framingProblem : events.metadataProblem();
        if (problem == null) {
            submit(writer, append, count);
        } else if (framingProblem != null && !mayUpdate) {
            reject(writer, append, problem);
        } else {
            connection.lookUpFormat(
                    writer.segment(),
                    writer.token(),
                    Math.max(append.data().readableBytes(), buffers.bytes()),
                    format -> {
                        if (format == Format.VALUES) {
                            writer.markStoresValues();
                        }
                        if (format.requiresEvents()) {
                            reject(writer, append, problem);
                        } else {
                            submit(writer, append, count);
                        }
                    });
        }
    }

    private void reject(WireWriterSession writer, AppendStream.Append append, String problem) {
        buffers.release();
        node.log().warn("Rejected an append from {} to segment {}: {}", connection.peer(), writer.segment(), problem);
        writer.reject(append.requestId(), problem);
    }

    private void submit(WireWriterSession writer, AppendStream.Append append, int eventCount) {
        // If a deferred setup ran after this append, the next append would be accepted and this one would be missing.
        deferred.resume(append.writerId());
        HostedPartition<SegmentCommand, SegmentReply> owner = batcher.owner(writer.partition());
        if (owner == null) {
            buffers.release();
            connection.send(new WrongHost(append.requestId(), writer.segment()));
            return;
        }
        if (owner.state() == HostedPartition.State.OPENING) {
            // Writer registrations were lost with the partition, so appends would only fill its command queue.
            writer.closeConnection();
            return;
        }
        node.counters().appends.increment();
        node.counters().events.add(eventCount);
        node.counters().appendedBytes.add(append.data().readableBytes());
        WireWriterSession.InFlightAppend inFlight = writer.trackAppend(append, eventCount, buffers);
        buffers = new RetainedBuffers();
        connection.flow().onRequestSubmitted(inFlight.cost());
        connection.flow().onAppendSubmitted(append.data().readableBytes());
        batcher.add(
                writer.partition(),
                owner,
                new SegmentCommand.Append(
                        append.segment(),
                        append.writerId(),
                        connection.id(),
                        append.eventNumber(),
                        eventCount,
                        append.expectedOffset(),
                        append.data()),
                inFlight);
    }

    /**
     * Returns whether the next command appends events or updates table entries. Only the first bytes are inspected, so
     * the command need not be complete. Appends to reader group state are excluded, because readers depend on them.
     *
     * @param type the command type code
     * @param received the receive buffer, positioned at the start of the command
     */
    boolean isWrite(int type, WireReceiveBuffer received) {
        Class<? extends WireCommand> command = WireDecoder.typeOf(type);
        if (!isAppendPart(command)) {
            return command == TableRequest.UpdateTableEntries.class;
        }
        if (received.readableBytes() < FrameHeader.BYTES + 2 * Long.BYTES) {
            return false;
        }
        // Every append command starts with the writer ID.
        UUID id = new UUID(received.getLong(FrameHeader.BYTES), received.getLong(FrameHeader.BYTES + Long.BYTES));
        WireWriterSession writer = writers.get(id);
        return writer != null && !SegmentName.isReaderGroupSegment(writer.segment());
    }

    /** Schedules a call to {@link WireWriterSession#acknowledge} after the queued replies have been delivered. */
    void scheduleAck(WireWriterSession writer) {
        pendingAcks.add(writer);
    }

    void acknowledge() {
        for (int i = 0; i < pendingAcks.size(); i++) {
            pendingAcks.get(i).acknowledge();
        }
        pendingAcks.clear();
    }

    void close() {
        buffers.release();
        pendingAcks.clear();
        waiting.clear();
        writers.clear();
    }
}
