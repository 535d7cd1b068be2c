/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.wire.FailureReply;
import io.headrace.codecs.wire.FailureReply.WrongHost;
import io.headrace.codecs.wire.FrameHeader;
import io.headrace.codecs.wire.Request;
import io.headrace.codecs.wire.SegmentReply.SegmentRead;
import io.headrace.codecs.wire.WireCommand;
import io.headrace.codecs.wire.WireDecoder;
import io.headrace.codecs.wire.WireEncoder;
import io.headrace.codecs.wire.WireFormatException;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.security.StoreToken;
import io.headrace.verticles.host.HostedPartition;
import io.headrace.verticles.net.ConnectionLimiter;
import io.headrace.verticles.net.LoopWorkLimiter;
import io.headrace.verticles.vertx.Channels;
import io.headrace.verticles.vertx.Sockets;
import io.headrace.verticles.wire.StreamFormatLookup.Format;
import io.headrace.verticles.wire.WireReplyQueue.QueuedReply;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.vertx.core.Context;
import io.vertx.core.Handler;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.SocketAddress;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client connection that parses frames, dispatches their commands and sends replies. Confined to the socket's event
 * loop unless documented otherwise.
 */
final class WireConnection {
    private static final Logger LOG = LoggerFactory.getLogger(WireConnection.class);

    /** The heap for each decoded key, value or other list element, excluding its bytes. */
    static final int ELEMENT_OVERHEAD = 128;

    /** Time allowed for the peer to read the final replies before the connection is aborted. */
    private static final long CLOSE_TIMEOUT_MILLIS = 5_000;

    /** Sentinel for an unset timer. Vert.x timer IDs start at 0. */
    private static final long NO_TIMER = -1;

    /** Data below this size is copied into the reply buffer, which is cheaper than sending a separate buffer. */
    private static final int MIN_SHARED_BYTES = 4096;

    private static final String INTERNAL_ERROR = "internal error";

    private enum State {
        OPEN,
        /** Input is ignored, and the final replies are being flushed. */
        CLOSING,
        CLOSED
    }

    private final WireNode node;
    private final Context context;
    private final NetSocket socket;
    private final long id;
    private final Handler<Void> deliver = v -> deliverReplies();

    private final WireReceiveBuffer received = new WireReceiveBuffer();
    private final WireAccessFilter accessFilter;
    private final CommandBatcher batcher;
    private final DeferredRequestQueue deferred;
    private final WireWriterManager writers;
    private final WireReplyQueue replies = new WireReplyQueue();
    private final Deque<PendingRequest> deferredReplies = new ArrayDeque<>(0);
    private final FlowControl flow;
    private final Outbox outbox;
    private final Consumer<WireConnection> closeHandler;

    private State state = State.OPEN;
    private boolean isParsing;
    private int frameBytes;
    private long closeTimer = NO_TIMER;

    /** @param closeHandler called on the event loop after the connection closes */
    WireConnection(
            WireNode node,
            Context context,
            NetSocket socket,
            LoopWorkLimiter work,
            Consumer<WireConnection> closeHandler) {
        this.node = node;
        this.context = context;
        this.socket = socket;
        this.id = node.nextConnectionId();
        this.accessFilter = new WireAccessFilter(this, node);
        this.batcher = new CommandBatcher(node.partitions());
        this.flow = new FlowControl(node, context, socket, work, this::parse, this::backlog, this::fail);
        this.deferred = new DeferredRequestQueue(node, flow);
        this.writers = new WireWriterManager(this, node, batcher, deferred);
        this.outbox = new Outbox(socket, node.counters(), flow::unsent, this::onWritten);
        this.closeHandler = closeHandler;
    }

    void start() {
        node.counters().accepted.increment();
        Sockets.onRead(socket, this::receive);
        socket.exceptionHandler(cause -> LOG.debug("Error on connection from {}", socket.remoteAddress(), cause));
        socket.closeHandler(v -> onClosed());
    }

    /** Returns the connection ID, which is unique within this process. */
    long id() {
        return id;
    }

    /** Counts this connection against the listener's limit. If the owner may not keep it, closes it and returns false. */
    boolean admit(BudgetOwner client) {
        String error = ConnectionLimiter.admit(Channels.of(socket), client);
        if (!error.isEmpty()) {
            close(error);
        }
        return error.isEmpty();
    }

    SocketAddress peer() {
        return socket.remoteAddress();
    }

    /** Returns the size of the command being executed. */
    int frameBytes() {
        return frameBytes;
    }

    /** Returns the heap size of the command being executed, given its number of list elements. */
    int decodedBytes(int elements) {
        return frameBytes + elements * ELEMENT_OVERHEAD;
    }

    WireAccessFilter accessFilter() {
        return accessFilter;
    }

    WireWriterManager writers() {
        return writers;
    }

    /** Returns the flow control state of this connection. */
    FlowControl flow() {
        return flow;
    }

    /** Returns the time by which tokens expire, in epoch milliseconds. */
    long nowMillis() {
        return node.access().clock().millis();
    }

    // ---- Inbound frames

    private void receive(ByteBuf bytes) {
        node.counters().bytesReceived.add(bytes.readableBytes());
        if (state == State.OPEN) {
            received.add(bytes, node.canRetainBuffers());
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
            batcher.flush();
            outbox.flush();
        }
        isParsing = false;
        received.compact();
        int partialBytes = received.readableBytes() + writers.blockBytes();
        if (flow.partialFrame().isOverdrawn(partialBytes)) {
            fail("the connections of " + flow.owner() + " have exceeded their share of the "
                    + node.options().limits().partialFrameBytes()
                    + " bytes for incomplete commands; use fewer connections");
        } else if (state == State.OPEN) {
            flow.onParsed(partialBytes, more);
        }
    }

    /** Returns true if parsing stopped at a limit, in which case more frames may be buffered. */
    private boolean parseFrames() {
        String error;
        try {
            while (parseFrame()) {
                if (flow.isFull()) {
                    return true;
                }
            }
            return flow.isWriteNext() || flow.isAwaitingPermit();
        } catch (WireFormatException e) {
            error = String.valueOf(e.getMessage());
        } catch (RuntimeException e) {
            LOG.error("Failed to process a command from {}", socket.remoteAddress(), e);
            error = INTERNAL_ERROR;
        }
        fail(error);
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
                    ProtocolDetector.describe(type, length, node.options().controllerPort()));
        }
        FrameHeader.checkPayloadLength(length);
        flow.setWriteNext(flow.writesPaused() && writers.isWrite(type, received));
        if (flow.isWriteNext() || received.readableBytes() - FrameHeader.BYTES < length) {
            return false;
        }
        if (!flow.isIdentified() && identify(type, length)) {
            // Parse the frame again if the new owner has capacity. Otherwise each new connection would get one request
            // for free.
            return true;
        }
        if (writers.blockBytes() > 0) {
            // The end of an append block is covered by the block's permit.
            flow.recordInbound(FrameHeader.BYTES + length);
        } else if (!flow.tryAcquirePermit(type, FrameHeader.BYTES + length)) {
            return false;
        }
        received.skip(FrameHeader.BYTES);
        frameBytes = length;
        flow.partialFrame().onFrameCompleted();
        WireCommand command = WireDecoder.decode(type, received.take(length, writers.buffersOf(type)));
        WireCommandDispatcher.execute(this, command);
        if (command instanceof Request && received.readableBytes() > 0) {
            flow.onPipelinedRequest();
        }
        return true;
    }

    private boolean identify(int type, int length) {
        if (Request.class.isAssignableFrom(WireDecoder.typeOf(type))) {
            ByteBuf payload = received.peek(FrameHeader.BYTES + length).skipBytes(FrameHeader.BYTES);
            accessFilter.identifyIfAllowed((Request) WireDecoder.decode(type, payload));
        }
        return flow.isIdentified();
    }

    // ---- Command submission

    int partitionOf(String segment) {
        return node.partitions().indexOf(segment);
    }

    /** Continues the current command once it is known whether the segment's stream stores records. */
    void lookUpFormat(String segment, StoreToken token, int heldBytes, Consumer<Format> handler) {
        new StreamFormatLookup(this, heldBytes, handler.andThen(format -> batcher.flush()))
                .start(
                        node,
                        segment,
                        accessFilter.mayMirror(token, segment),
                        accessFilter.mayManageSegments(token, segment));
    }

    boolean mayRenewSessions() {
        return node.mayRenewSessions();
    }

    void submit(SegmentCommand command, PendingRequest pending) {
        int partition = partitionOf(command.segment());
        deferred.submitOrDefer(pending, partition, pending.cost(), () -> submitNow(partition, command, pending));
    }

    /** Submits a request to a local partition, or rejects it without waiting for a partition in transit. */
    void submitNow(int partition, SegmentCommand command, PendingRequest pending) {
        HostedPartition<SegmentCommand, SegmentReply> owner = batcher.owner(partition);
        if (owner == null) {
            send(pending.wrongHost());
        } else {
            flow.onRequestSubmitted(pending.cost());
            batcher.add(partition, owner, command, pending);
        }
    }

    void submitRead(SegmentCommand read, PendingRead pending) {
        int partition = partitionOf(read.segment());
        deferred.submitOrDefer(
                pending,
                partition,
                frameBytes + FlowControl.REQUEST_OVERHEAD,
                () -> submitRead(partition, read, pending));
    }

    private void submitRead(int partition, SegmentCommand read, PendingRead pending) {
        HostedPartition<SegmentCommand, SegmentReply> owner = batcher.owner(partition);
        if (owner == null) {
            send(new WrongHost(pending.requestId, read.segment()));
        } else if (!flow.bindings().tryAddRead(pending.segment, pending.cost)) {
            // Clients retry after this reply, and the connection's other reads continue.
            String reason = flow.bindings().limitMessage();
            node.log().warn("Rejected a read from {}: {}", socket.remoteAddress(), reason);
            send(new WrongHost(pending.requestId, read.segment(), "", reason));
        } else {
            batcher.add(partition, owner, read, pending);
        }
    }

    // ---- Partition replies

    /** Queues a reply for delivery to the peer. Called on a partition's event loop. */
    void enqueueReply(QueuedReply reply) {
        if (replies.add(reply)) {
            context.runOnContext(deliver);
        }
    }

    /** Returns whether the connection has stopped delivering replies. Thread-safe. */
    boolean isClosed() {
        return replies.isClosed();
    }

    private void deliverReplies() {
        replies.deliverAll(e -> {
            LOG.error("Failed to deliver a reply to {}", socket.remoteAddress(), e);
            fail(INTERNAL_ERROR);
        });
        writers.acknowledge();
        outbox.flush();
        flow.onRepliesDelivered();
    }

    // ---- Outbound replies

    void send(WireCommand command) {
        if (state == State.OPEN) {
            if (command instanceof FailureReply failure) {
                node.counters().recordRejection(failure);
            }
            ByteBuf tail = outbox.tail();
            int before = tail.writerIndex();
            WireEncoder.encode(command, tail);
            flow.recordOutbound(tail.writerIndex() - before);
        }
    }

    /** Sends a reply and takes ownership of its data. */
    void send(SegmentRead reply) {
        boolean transferred = false;
        node.counters().reads.increment();
        node.counters().readBytes.add(reply.data().readableBytes());
        try {
            if (state == State.OPEN && reply.data().readableBytes() >= MIN_SHARED_BYTES) {
                flow.recordOutbound(reply.data().readableBytes());
                outbox.add(WireEncoder.encodeSharing(reply, PooledByteBufAllocator.DEFAULT));
                transferred = true;
            } else {
                send((WireCommand) reply);
            }
        } finally {
            if (!transferred) {
                reply.data().release();
            }
        }
    }

    private void onWritten() {
        if (state == State.CLOSING) {
            closeIfFlushed();
        } else {
            deliverDeferredReplies();
            flow.resumeIfPossible();
        }
    }

    private int backlog() {
        return outbox.pendingBytes();
    }

    /** Queues a reply without encoding it. It still counts as an in-flight request. */
    void defer(PendingRequest request) {
        deferredReplies.addLast(request);
    }

    private void deliverDeferredReplies() {
        try {
            while (!deferredReplies.isEmpty()
                    && flow.canReply(deferredReplies.getFirst().replyBytes())) {
                deferredReplies.removeFirst().send();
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
        accessFilter.checkWriters(writers.all(), now);
        String timeout = flow.partialFrame().checkTimeout(now);
        if (timeout != null) {
            fail(timeout);
        } else if (flow.shouldEvict(outbox.nanosWithoutProgress(now))) {
            fail("client has not read any replies for "
                    + TimeUnit.NANOSECONDS.toMillis(outbox.nanosWithoutProgress(now)) + " ms while " + flow.owner()
                    + " is low on buffer memory");
            Sockets.abort(socket);
        } else if (batcher.usesSuspendedPartition()) {
            // Its waiting requests would not complete while another node may be serving the partition.
            close("this node has lost its ZooKeeper session");
        } else {
            deliverDeferredReplies();
            flow.resumeIfPossible();
            writers.notifyMoved();
            writers.retry(now);
            deferred.resumeDue(now);
            flow.settle();
            batcher.flush();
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
            startClosing();
        }
    }

    /** Closes the connection as required by the protocol. This is not counted as an error. */
    void close(String reason) {
        if (state == State.OPEN) {
            LOG.debug("Closing connection from {}: {}", socket.remoteAddress(), reason);
            startClosing();
        }
    }

    /** Notifies writers of moved partitions and resumes deferred requests before the node shuts down. */
    void prepareForShutdown() {
        if (state == State.OPEN) {
            writers.notifyMoved();
            deferred.resumeAll();
            outbox.flush();
        }
    }

    private void startClosing() {
        writers.acknowledge();
        writers.notifyMoved();
        deferred.resumeAll();
        state = State.CLOSING;
        releaseAll();
        outbox.flush();
        closeTimer = context.owner().setTimer(CLOSE_TIMEOUT_MILLIS, timer -> Sockets.abort(socket));
        closeIfFlushed();
    }

    private void closeIfFlushed() {
        if (outbox.pendingBytes() == 0) {
            var unused = socket.close();
        }
    }

    private void onClosed() {
        if (state == State.OPEN) {
            releaseAll();
        }
        state = State.CLOSED;
        if (closeTimer != NO_TIMER) {
            context.owner().cancelTimer(closeTimer);
        }
        outbox.close();
        node.counters().closed.increment();
        closeHandler.accept(this);
    }

    private void releaseAll() {
        flow.settle();
        received.clear();
        replies.close();
        deferredReplies.forEach(QueuedReply::discard);
        deferredReplies.clear();
        deferred.close();
        writers.close();
        flow.close();
        batcher.disconnect(id);
    }
}
