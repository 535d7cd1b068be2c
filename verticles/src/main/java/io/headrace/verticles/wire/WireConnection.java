/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import io.headrace.codecs.wire.FailureReply;
import io.headrace.codecs.wire.FailureReply.WrongHost;
import io.headrace.codecs.wire.FrameHeader;
import io.headrace.codecs.wire.SegmentReply.SegmentRead;
import io.headrace.codecs.wire.SegmentRequest.ReadSegment;
import io.headrace.codecs.wire.WireCommand;
import io.headrace.codecs.wire.WireDecoder;
import io.headrace.codecs.wire.WireEncoder;
import io.headrace.codecs.wire.WireFormatException;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.verticles.host.HostedPartition;
import io.headrace.verticles.wire.AnswerQueue.Answer;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.vertx.core.Context;
import io.vertx.core.Handler;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.SocketAddress;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client connection that parses frames, dispatches their commands and sends replies. Confined to the socket's event
 * loop unless documented otherwise.
 */
final class WireConnection {
    private static final Logger LOG = LoggerFactory.getLogger(WireConnection.class);

    /** Time allowed for the peer to read the final replies before the connection is aborted. */
    private static final long CLOSE_MILLIS = 5_000;

    /** Sentinel for an unset timer. Vert.x timer IDs start at 0. */
    private static final long NO_TIMER = -1;

    /** Data below this size is copied into the reply buffer, which is cheaper than sending a separate buffer. */
    private static final int MIN_SHARED_BYTES = 4096;

    private static final String INTERNAL_ERROR = "internal error";

    private enum State {
        OPEN,
        /** Input is ignored, and the final replies are being flushed. */
        ENDING,
        CLOSED
    }

    private final WireNode node;
    private final Context context;
    private final NetSocket socket;
    private final long id;
    private final Handler<Void> deliver = nothing -> deliverAnswers();

    private final ReceivedBytes received = new ReceivedBytes();
    private final Guard guard;
    private final Submissions submissions;
    private final DeferredRequests deferred;
    private final Writers writers;
    private final AnswerQueue answers = new AnswerQueue();
    private final Deque<Answer> held = new ArrayDeque<>(0);
    private final FlowControl flow;
    private final Outbox outbox;
    private final Consumer<WireConnection> whenClosed;

    private State state = State.OPEN;
    private boolean isParsing;
    private int frameBytes;
    private long closeTimer = NO_TIMER;

    /** @param whenClosed called on the event loop after the connection closes */
    WireConnection(WireNode node, Context context, NetSocket socket, Consumer<WireConnection> whenClosed) {
        this.node = node;
        this.context = context;
        this.socket = socket;
        this.id = node.nextConnection();
        this.guard = new Guard(this, node);
        this.submissions = new Submissions(node.partitions());
        this.flow = new FlowControl(node, context, socket, this::parse);
        this.deferred = new DeferredRequests(node, flow);
        this.writers = new Writers(this, node, submissions, deferred);
        this.outbox = new Outbox(socket, node.counters(), flow.unsent(), this::written);
        this.whenClosed = whenClosed;
    }

    void start() {
        node.counters().accepted.increment();
        Sockets.onRead(socket, this::receive);
        socket.exceptionHandler(cause -> LOG.debug("Error on connection from {}", socket.remoteAddress(), cause));
        socket.closeHandler(nothing -> closed());
    }

    /** Returns the connection ID, which is unique within this process. */
    long id() {
        return id;
    }

    SocketAddress peer() {
        return socket.remoteAddress();
    }

    /** Returns the size of the command being executed. */
    int frameBytes() {
        return frameBytes;
    }

    Guard guard() {
        return guard;
    }

    Writers writers() {
        return writers;
    }

    /** Returns the flow control state of this connection. */
    FlowControl flow() {
        return flow;
    }

    // ---- Inbound frames

    private void receive(ByteBuf bytes) {
        node.counters().bytesReceived.add(bytes.readableBytes());
        if (state == State.OPEN) {
            received.add(bytes, node.mayKeepBuffers());
            parse();
        } else {
            bytes.release();
        }
    }

    /** Executes all complete buffered frames. Stops parsing and pauses the socket when a limit is reached. */
    private void parse() {
        if (isParsing || state != State.OPEN) {
            return;
        }
        isParsing = true;
        boolean more = true;
        while (more && state == State.OPEN && !flow.isFull()) {
            more = parseFrames();
            submissions.handOver();
            outbox.flush();
        }
        isParsing = false;
        received.compact();
        if (state == State.OPEN) {
            flow.parsed(received.readableBytes() + writers.blockBytes(), more);
        }
    }

    /** Returns true if parsing stopped at a limit, in which case more frames may be buffered. */
    private boolean parseFrames() {
        String mistake;
        try {
            while (parseFrame()) {
                if (flow.isFull()) {
                    return true;
                }
            }
            return flow.isWriteNext() || flow.awaitsPermit();
        } catch (WireFormatException e) {
            mistake = String.valueOf(e.getMessage());
        } catch (RuntimeException e) {
            LOG.error("Failed to process a command from {}", socket.remoteAddress(), e);
            mistake = INTERNAL_ERROR;
        }
        fail(mistake);
        return false;
    }

    /** Returns false if the next frame is incomplete or must wait. */
    private boolean parseFrame() {
        if (received.readableBytes() < FrameHeader.BYTES) {
            return false;
        }
        int type = received.getInt(0);
        int length = received.getInt(FrameHeader.LENGTH_OFFSET);
        if (type < Byte.MIN_VALUE || type > Byte.MAX_VALUE) {
            throw new WireFormatException(
                    ForeignProtocol.describe(type, length, node.options().controllerPort()));
        }
        FrameHeader.checkPayloadLength(length);
        flow.setWriteNext(node.holdsAppends() && writers.isWrite(type, received));
        if (flow.isWriteNext() || received.readableBytes() - FrameHeader.BYTES < length) {
            return false;
        }
        if (writers.blockBytes() > 0) {
            // The end of an append block is covered by the block's permit.
            flow.received(FrameHeader.BYTES + length);
        } else if (!flow.isPermitted(type, FrameHeader.BYTES + length)) {
            return false;
        }
        received.skip(FrameHeader.BYTES);
        frameBytes = length;
        flow.partialFrame().completed();
        Commands.execute(this, WireDecoder.decode(type, received.take(length, writers.buffersOf(type))));
        return true;
    }

    // ---- Command submission

    int partitionOf(String segment) {
        return node.partitions().indexOf(segment);
    }

    void submit(SegmentCommand command, PendingRequest pending) {
        int partition = partitionOf(command.segment());
        HostedPartition<SegmentCommand, SegmentReply> owner = submissions.owner(partition);
        if (owner == null) {
            send(pending.wrongHost());
        } else {
            flow.requestSubmitted(pending.cost());
            submissions.add(partition, owner, command, pending);
        }
    }

    /** @throws WireFormatException if too many reads are pending */
    void submitRead(ReadSegment read, int maxLength) {
        if (!flow.readSubmitted()) {
            throw new WireFormatException(
                    "too many pending reads (limit: " + node.options().waitingReads() + ")");
        }
        int partition = partitionOf(read.segment());
        PendingRead pending = new PendingRead(this, read, guard.token(read));
        if (deferred.isInTransit(partition)) {
            deferred.add(pending, partition, frameBytes, () -> submitRead(partition, read, maxLength, pending));
        } else {
            submitRead(partition, read, maxLength, pending);
        }
    }

    private void submitRead(int partition, ReadSegment read, int maxLength, PendingRead pending) {
        HostedPartition<SegmentCommand, SegmentReply> owner = submissions.owner(partition);
        if (owner == null) {
            flow.readAnswered();
            send(new WrongHost(read.requestId(), read.segment()));
        } else {
            submissions.add(
                    partition, owner, new SegmentCommand.Read(read.segment(), read.offset(), maxLength, id), pending);
        }
    }

    // ---- Partition replies

    /** Queues a reply for delivery to the peer. Called on a partition's event loop. */
    void answered(Answer answer) {
        if (answers.add(answer)) {
            context.runOnContext(deliver);
        }
    }

    /** Returns whether the connection has stopped delivering replies. Thread-safe. */
    boolean hasEnded() {
        return answers.isClosed();
    }

    private void deliverAnswers() {
        answers.deliverAll(e -> {
            LOG.error("Failed to deliver a reply to {}", socket.remoteAddress(), e);
            fail(INTERNAL_ERROR);
        });
        writers.acknowledge();
        outbox.flush();
        flow.answered();
    }

    // ---- Outbound replies

    void send(WireCommand command) {
        if (state == State.OPEN) {
            if (command instanceof FailureReply failure) {
                node.counters().refused(failure);
            }
            ByteBuf tail = outbox.tail();
            int before = tail.writerIndex();
            WireEncoder.encode(command, tail);
            flow.sent(tail.writerIndex() - before);
        }
    }

    /** Sends a reply and takes ownership of its data. */
    void send(SegmentRead reply) {
        boolean given = false;
        node.counters().reads.increment();
        node.counters().readBytes.add(reply.data().readableBytes());
        try {
            if (state == State.OPEN && reply.data().readableBytes() >= MIN_SHARED_BYTES) {
                flow.sent(reply.data().readableBytes());
                outbox.add(WireEncoder.encodeSharing(reply, PooledByteBufAllocator.DEFAULT));
                given = true;
            } else {
                send((WireCommand) reply);
            }
        } finally {
            if (!given) {
                reply.data().release();
            }
        }
    }

    private void written() {
        if (state == State.ENDING) {
            closeIfWritten();
        } else {
            deliverHeld();
            flow.resumeIfPossible();
        }
    }

    /**
     * Defers a reply if the peer has not read the earlier ones, and returns whether it was deferred. Deferred replies
     * are not yet encoded, and still count as in-flight requests.
     */
    boolean holdBack(Answer answer) {
        if (flow.mayReply(outbox.pendingBytes())) {
            return false;
        }
        held.addLast(answer);
        return true;
    }

    private void deliverHeld() {
        try {
            while (!held.isEmpty() && flow.mayReply(outbox.pendingBytes())) {
                held.removeFirst().deliver();
            }
        } catch (RuntimeException e) {
            LOG.error("Failed to deliver a deferred reply to {}", socket.remoteAddress(), e);
            fail(INTERNAL_ERROR);
        }
        outbox.flush();
    }

    /** Runs periodic checks. Called several times per second. */
    void tick(long now) {
        if (state != State.OPEN) {
            return;
        }
        guard.checkWriters(writers.all(), now);
        String timeout = flow.partialFrame().timeout(now);
        if (timeout != null) {
            fail(timeout);
        } else if (flow.isTooSlow(outbox.nanosWithoutProgress(now))) {
            fail("client has not read any replies for "
                    + node.options().limits().stalledMillis() + " ms while the node is low on buffer memory");
            Sockets.abort(socket);
        } else {
            flow.resumeIfPossible();
            writers.tellMoved();
            writers.retry(now);
            deferred.resumeDue(now);
            submissions.handOver();
            outbox.flush();
            // No keep-alive is needed while replies are pending.
            if (outbox.pendingBytes() == 0 && flow.isKeepAliveDue(now)) {
                send(WireCommand.KeepAlive.INSTANCE);
                outbox.flush();
            }
        }
    }

    // ---- Closing

    /** Closes the connection after a client or server error, and logs a warning. */
    void fail(String reason) {
        if (state == State.OPEN) {
            node.counters().closedByError.increment();
            node.log().warn("Closing connection from {}: {}", socket.remoteAddress(), reason);
            finish();
        }
    }

    /** Closes the connection as required by the protocol. This is not counted as an error. */
    void end(String reason) {
        if (state == State.OPEN) {
            LOG.debug("Closing connection from {}: {}", socket.remoteAddress(), reason);
            finish();
        }
    }

    /** Notifies writers of moved partitions and resumes deferred requests before the node shuts down. */
    void leave() {
        if (state == State.OPEN) {
            writers.tellMoved();
            deferred.resumeAll();
            outbox.flush();
        }
    }

    private void finish() {
        writers.acknowledge();
        writers.tellMoved();
        deferred.resumeAll();
        state = State.ENDING;
        releaseAll();
        outbox.flush();
        closeTimer = context.owner().setTimer(CLOSE_MILLIS, timer -> Sockets.abort(socket));
        closeIfWritten();
    }

    private void closeIfWritten() {
        if (outbox.pendingBytes() == 0) {
            var unused = socket.close();
        }
    }

    private void closed() {
        if (state == State.OPEN) {
            releaseAll();
        }
        state = State.CLOSED;
        if (closeTimer != NO_TIMER) {
            context.owner().cancelTimer(closeTimer);
        }
        outbox.close();
        node.counters().closed.increment();
        whenClosed.accept(this);
        // Resume so that Vert.x emits the buffers queued while paused, which would otherwise leak.
        socket.resume();
    }

    private void releaseAll() {
        received.clear();
        answers.close();
        held.forEach(Answer::discard);
        held.clear();
        deferred.close();
        writers.close();
        flow.close();
        submissions.disconnect(id);
    }
}
