/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.data;

import io.headrace.client.OutOfSequenceException;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.security.AuditEvent.Origin;
import io.headrace.security.Principal;
import io.headrace.verticles.gateway.ProblemException;
import io.headrace.verticles.gateway.data.format.SocketFormat;
import io.headrace.verticles.gateway.data.format.SocketFrame;
import io.headrace.verticles.gateway.data.format.SocketMessage;
import io.headrace.verticles.net.UnsentBytesLimiter;
import io.headrace.verticles.quota.QuotaManager;
import io.headrace.verticles.vertx.Channels;
import io.netty.channel.Channel;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.http.websocketx.CorruptedWebSocketFrameException;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.ServerWebSocket;
import io.vertx.core.http.WebSocketFrame;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves one WebSocket: handles its messages and delivers subscribed events as permits allow. An invalid message gets
 * an error response and has no other effect. Reading pauses while the connection has too many bytes in flight, is
 * waiting for capacity, or has a full write queue. A large message is read in full only after capacity has been
 * reserved for it.
 */
final class SocketSession implements SocketPeer {
    private static final short GOING_AWAY = 1001;
    private static final short UNSUPPORTED_DATA = 1003;
    private static final short INVALID_PAYLOAD = 1007;
    private static final short POLICY_VIOLATION = 1008;
    private static final short MESSAGE_TOO_BIG = 1009;
    private static final int MAX_IDLE_TICKS = 5;

    /** A message is large if it is still incomplete after this many bytes, which is about one socket read. */
    private static final int LARGE_MESSAGE_THRESHOLD = 64 << 10;

    /** Minimum batch size per subscription, regardless of the number of subscriptions. */
    private static final int MIN_BATCH_BYTES = 16 << 10;

    private static final Logger LOG = LoggerFactory.getLogger(SocketSession.class);

    /** The close code and reason to send to the peer. */
    private record CloseReason(short code, String reason) {
        String describe(DataOptions options) {
            return switch (code) {
                case MESSAGE_TOO_BIG -> "message must be at most " + options.maxMessageBytes() + " bytes";
                case INVALID_PAYLOAD -> "text must be UTF-8; send binary data as base64 or in binary messages";
                default -> reason;
            };
        }
    }

    /** A message that has not been handled yet. */
    private record PendingMessage(Supplier<SocketMessage> parser, int bytes) {}

    private final ServerWebSocket socket;
    private final Channel channel;
    private final Vertx vertx;
    private final SocketFormat format;
    private final DataOptions options;
    private final SocketAccessFilter access;
    private final SocketSubscriptionHandler subscriptionHandler;
    private final SocketPublishHandler publishHandler;

    /** Budget for partially received large messages. */
    private final ByteBudget receiveBudget;

    /**
     * Messages from the same read as the one that paused the socket: about 64 KiB, plus any message that the read
     * completed.
     */
    private final Deque<PendingMessage> pendingMessages = new ArrayDeque<>();

    /** Total size of the frames received for an incomplete message. */
    private long frameBytes;

    /** Bytes received since the last complete frame, including the read that completed it. */
    private long partialFrameBytes;

    /** Whether capacity for a large message has been reserved or requested. */
    private boolean hasReservation;

    private boolean isHandling;
    private long bytesInFlight;
    private boolean isAwaitingCapacity;
    private boolean isPaused;

    /** Whether the principal has exceeded its inbound quota. */
    private boolean isThrottled;

    /** The reason for closing the connection, or null if no fatal error has occurred. */
    private @Nullable CloseReason pendingClose;

    /** Whether further input is discarded. */
    private boolean ignoresInput;

    /** Whether the close frame has been sent. No other frame may follow it. */
    private boolean isClosing;

    private boolean isClosed;
    private int idleTicks;
    private long reads;
    private long completedWrites;

    /**
     * Creates a session without starting it.
     *
     * @param channel the socket's channel
     * @param principal the authenticated peer
     */
    SocketSession(ServerWebSocket socket, Channel channel, DataApi api, Principal principal) {
        this.socket = socket;
        this.channel = channel;
        this.vertx = api.vertx();
        this.format = SocketFormat.of(socket.subProtocol());
        this.options = api.options();
        this.access = new SocketAccessFilter(
                api.auth(),
                principal,
                new Origin(Origin.HTTP, String.valueOf(socket.remoteAddress().hostAddress())),
                () -> closeWithError(POLICY_VIOLATION, "a permission used by this connection was revoked"));
        this.subscriptionHandler = api.newSubscriptionHandler(this, access);
        this.publishHandler = api.newPublishHandler(this);
        this.receiveBudget = api.receiveBudget();
    }

    /** @param onClose called when the connection closes */
    void start(Runnable onClose) {
        socket.textMessageHandler(this::onText);
        socket.binaryMessageHandler(this::onBinary);
        socket.frameHandler(this::onFrame);
        socket.pongHandler(bytes -> {
            // A peer that holds a reservation must complete its message; pongs do not keep it alive.
            if (!hasReservation) {
                idleTicks = 0;
            }
        });
        Channels.onReceived(channel, bytes -> {
            reads++;
            partialFrameBytes += bytes;
            enforceQuota();
            // Also needed for control frames: Vert.x responds to pings, and the peer may not read the pongs.
            updateFlowControl();
        });
        socket.drainHandler(nothing -> {
            subscriptionHandler.pump();
            updateFlowControl();
        });
        Channels.onInvalidFrame(channel, this::closeWithError);
        socket.exceptionHandler(this::onException);
        socket.closeHandler(nothing -> {
            isClosed = true;
            access.close();
            subscriptionHandler.close();
            publishHandler.close();
            updateFlowControl();
            onClose.run();
        });
    }

    private void enforceQuota() {
        Future<Void> permit = QuotaManager.awaitInbound(channel);
        if (!permit.isComplete()) {
            isThrottled = true;
            permit.onComplete(granted -> {
                isThrottled = false;
                updateFlowControl();
            });
        }
    }

    private void onFrame(WebSocketFrame frame) {
        partialFrameBytes = 0;
        if (frame.isText() || frame.isBinary() || frame.isContinuation()) {
            frameBytes = frame.isFinal() ? 0 : frameBytes + frame.binaryData().length();
        }
    }

    private void onException(Throwable cause) {
        LOG.debug("WebSocket error from {}: {}", socket.remoteAddress(), cause.toString());
        // Vert.x reports an oversized fragmented message this way, after dropping part of it.
        if (cause instanceof IllegalStateException) {
            closeWithError(MESSAGE_TOO_BIG, "");
        }
    }

    /** Handles an invalid frame. Vert.x decodes nothing after it, not even the peer's close frame. */
    private void closeWithError(DecoderException cause) {
        ignoresInput = true;
        Channels.discardInput(channel);
        WebSocketCloseStatus status = cause instanceof CorruptedWebSocketFrameException frame
                ? frame.closeStatus()
                : WebSocketCloseStatus.PROTOCOL_ERROR;
        closeWithError((short) status.code(), String.valueOf(cause.getMessage()));
    }

    /**
     * Closes the connection once all earlier messages have a response, so that the peer can determine which events were
     * stored. Later messages are ignored.
     */
    private void closeWithError(short code, String reason) {
        if (pendingClose == null && !isClosed()) {
            pendingClose = new CloseReason(code, reason);
            frameBytes = 0;
            partialFrameBytes = 0;
            idleTicks = 0;
            updateFlowControl();
        }
    }

    /** Performs a pending close once all responses have been sent. */
    private void closeIfDrained() {
        if (pendingClose != null
                && pendingMessages.isEmpty()
                && bytesInFlight == 0
                && !isFull()
                && channel.isWritable()) {
            isClosing = true;
            close(pendingClose.code, pendingClose.describe(options));
            if (ignoresInput) {
                Channels.closeWhenIdle(channel);
            }
        }
    }

    /**
     * Pings the peer, and closes the connection after too many missed pings. Called periodically. A peer with unread
     * data is skipped, since it cannot have seen a ping. While reads are paused, pongs are not seen either, so pings
     * only prevent the idle timeout.
     */
    void tick() {
        if (pendingClose != null) {
            if (idleTicks++ < MAX_IDLE_TICKS) {
                updateFlowControl();
            } else {
                Channels.abort(channel);
            }
            return;
        }
        if (isFull() || !channel.isWritable()) {
            return;
        }
        if (isPaused || idleTicks++ < MAX_IDLE_TICKS) {
            var unused = socket.writePing(Buffer.buffer());
        } else {
            close(GOING_AWAY, "ping timeout");
        }
    }

    @Override
    public Runnable watchSilence(Duration timeout, Runnable onSilent) {
        SilenceTimer timer = new SilenceTimer(timeout, onSilent);
        timer.schedule();
        return timer::cancel;
    }

    /** Drives a {@link PeerWatchdog}. Uses one-shot timers, which do not fire in a burst after a process pause. */
    private final class SilenceTimer {
        private final PeerWatchdog watchdog = new PeerWatchdog(sample());
        private final Duration timeout;
        private final Runnable onSilent;
        private long timerId;

        SilenceTimer(Duration timeout, Runnable onSilent) {
            this.timeout = timeout;
            this.onSilent = onSilent;
        }

        void schedule() {
            timerId = vertx.setTimer(PeerWatchdog.intervalMillis(timeout), id -> check());
        }

        void cancel() {
            vertx.cancelTimer(timerId);
        }

        private void check() {
            PeerWatchdog.Action action = watchdog.onSample(sample());
            if (action == PeerWatchdog.Action.EXPIRE) {
                onSilent.run();
                return;
            }
            schedule();
            if (action == PeerWatchdog.Action.PING) {
                var unused = socket.writePing(Buffer.buffer());
            }
        }
    }

    private PeerWatchdog.Sample sample() {
        return new PeerWatchdog.Sample(reads, completedWrites, isFull() || !channel.isWritable(), isReadDeferred());
    }

    private void close(short code, String reason) {
        var unused = socket.close(code, reason);
    }

    private void onText(String text) {
        if (format != SocketFormat.BINARY) {
            enqueue(() -> SocketMessage.parse(text), text.length());
        } else {
            closeWithError(UNSUPPORTED_DATA, "subprotocol " + format.subProtocol() + " requires binary frames");
        }
    }

    private void onBinary(Buffer bytes) {
        if (format == SocketFormat.BINARY) {
            enqueue(() -> SocketMessage.parse(bytes), bytes.length());
        } else {
            closeWithError(UNSUPPORTED_DATA, "messages must be JSON in text frames");
        }
    }

    private void enqueue(Supplier<SocketMessage> parser, int bytes) {
        if (pendingClose != null) {
            return;
        }
        idleTicks = 0;
        pendingMessages.add(new PendingMessage(parser, bytes));
        updateFlowControl();
    }

    private void handle(PendingMessage pending) {
        String id = "";
        try {
            SocketMessage message = pending.parser.get();
            id = message.id();
            handle(id, message, pending.bytes);
        } catch (ProblemException | IllegalArgumentException e) {
            sendError(id, e);
        }
    }

    private void handle(String id, SocketMessage message, int bytes) {
        access.check(message);
        switch (message.op()) {
            case PUBLISH -> publishHandler.publish(id, message, bytes);
            case SUBSCRIBE -> subscriptionHandler.subscribe(id, message);
            case PERMIT -> subscriptionHandler.permit(id, message);
            case UNSUBSCRIBE -> subscriptionHandler.unsubscribe(id);
            case PRODUCER -> publishHandler.queryProducer(id, message);
            case BEGIN -> publishHandler.transactions().begin(id, message);
            case COMMIT, ABORT -> publishHandler.endTransaction(id, message, bytes);
            case RESUME -> publishHandler.transactions().resume(id, message);
            case STATUS -> publishHandler.transactions().status(id, message);
            case JOIN -> subscriptionHandler.join(id, message);
            case ACKNOWLEDGE -> subscriptionHandler.acknowledge(id, message);
            case ACK -> subscriptionHandler.ack(id, message);
            case NACK -> subscriptionHandler.nack(id, message);
            case PING -> respond(SocketMessage.response("pong", id));
        }
    }

    @Override
    public SocketFormat format() {
        return format;
    }

    @Override
    public Channel channel() {
        return channel;
    }

    @Override
    public int batchBytes() {
        return Math.max(MIN_BATCH_BYTES, EventFlow.BATCH_BYTES / Math.max(1, subscriptionHandler.count()));
    }

    @Override
    public boolean isFull() {
        return isClosed() || socket.writeQueueFull();
    }

    /** Returns whether the socket is closed, even if the close handler has not run yet. */
    private boolean isClosed() {
        return isClosing || isClosed || socket.isClosed();
    }

    @Override
    public Future<Void> send(SocketFrame frame) {
        return isClosed()
                ? Future.succeededFuture()
                : UnsentBytesLimiter.trackWrite(channel, frame.length(), frame.sendTo(socket))
                        .onSuccess(written -> completedWrites++);
    }

    @Override
    public void sendError(String id, Throwable cause) {
        if (cause instanceof OutOfSequenceException gap) {
            respond(SocketMessage.errorResponse(id, gap));
        } else if (HttpErrorMapper.map(cause) instanceof ProblemException problem) {
            respond(SocketMessage.errorResponse(id, problem));
        } else {
            LOG.error("Unexpected error on WebSocket from {}", socket.remoteAddress(), cause);
            respond(SocketMessage.errorResponse(id, new ProblemException(500, "internal error")));
        }
    }

    @Override
    public void addInFlight(long bytes) {
        bytesInFlight += bytes;
        updateFlowControl();
    }

    @Override
    public void setAwaitingCapacity(boolean isWaiting) {
        isAwaitingCapacity = isWaiting;
        updateFlowControl();
    }

    /** Handles queued messages until a limit is reached, then pauses reads to apply backpressure to the peer. */
    private void updateFlowControl() {
        if (isHandling) {
            // Reentrant call from the loop below, which handles the remaining messages in order.
            return;
        }
        isHandling = true;
        try {
            while (!pendingMessages.isEmpty() && !shouldPause()) {
                handle(pendingMessages.remove());
            }
        } finally {
            isHandling = false;
        }
        updateReservation();
        closeIfDrained();
        boolean pause = pendingClose == null && shouldPause();
        if (pause != isPaused && !isClosed()) {
            isPaused = pause;
            // Vert.x's pause() would still buffer two dozen messages of any size, and could override this setting.
            channel.config().setAutoRead(!pause);
        }
    }

    /** Reserves capacity before reading the rest of a large message, and releases it once the message is dispatched. */
    private void updateReservation() {
        boolean isLarge = frameBytes + partialFrameBytes > LARGE_MESSAGE_THRESHOLD;
        if (isLarge && !hasReservation && !shouldPause()) {
            hasReservation = true;
            isAwaitingCapacity = true;
            receiveBudget.reserve(options.maxMessageBytes(), () -> setAwaitingCapacity(false));
        } else if (hasReservation && !isAwaitingCapacity && (isClosed || (!isLarge && pendingMessages.isEmpty()))) {
            hasReservation = false;
            receiveBudget.release(options.maxMessageBytes());
        }
    }

    private boolean shouldPause() {
        return isFull() || isReadDeferred();
    }

    /** Returns whether reads are paused for a reason other than the peer's failure to read. */
    private boolean isReadDeferred() {
        return isAwaitingCapacity || isThrottled || bytesInFlight >= options.maxConnectionBytes();
    }
}
