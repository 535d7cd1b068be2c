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
import io.headrace.verticles.net.Channels;
import io.headrace.verticles.net.UnsentBytes;
import io.headrace.verticles.quota.Shares;
import io.netty.channel.Channel;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.http.websocketx.CorruptedWebSocketFrameException;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.ServerWebSocket;
import io.vertx.core.http.WebSocketFrame;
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
    private static final short GONE = 1001;
    private static final short WRONG_KIND = 1003;
    private static final short NOT_UTF8 = 1007;
    private static final short NOT_ALLOWED = 1008;
    private static final short TOO_LARGE = 1009;
    private static final int TICKS_IN_SILENCE = 5;

    /** A message is large if it is still incomplete after this many bytes, which is about one socket read. */
    private static final int SHORT_BYTES = 64 << 10;

    /** Minimum batch size per subscription, regardless of the number of subscriptions. */
    private static final int LEAST_BATCH_BYTES = 16 << 10;

    private static final Logger LOG = LoggerFactory.getLogger(SocketSession.class);

    /** The close code and reason to send to the peer. */
    private record Refusal(short code, String reason) {
        String explained(DataOptions options) {
            return switch (code) {
                case TOO_LARGE -> "message must be at most " + options.maxMessageBytes() + " bytes";
                case NOT_UTF8 -> "text must be UTF-8; send binary data as base64 or in binary messages";
                default -> reason;
            };
        }
    }

    /** A message that has not been handled yet. */
    private record Arrival(Supplier<SocketMessage> parsing, int bytes) {}

    private final ServerWebSocket socket;
    private final Channel channel;
    private final SocketFormat format;
    private final DataOptions options;
    private final SocketAccess access;
    private final SocketReading reading;
    private final SocketPublishing publishing;

    /** Budget for partially received large messages. */
    private final ByteBudget arriving;

    /**
     * Messages from the same read as the one that paused the socket: about 64 KiB, plus any message that the read
     * completed.
     */
    private final Deque<Arrival> arrivals = new ArrayDeque<>();

    /** Total size of the frames received for an incomplete message. */
    private long frameBytes;

    /** Bytes received since the last complete frame, including the read that completed it. */
    private long partBytes;

    /** Whether capacity for a large message has been reserved or requested. */
    private boolean hasRoom;

    private boolean isHandling;
    private long bytesInFlight;
    private boolean waitsForRoom;
    private boolean isPaused;

    /** Whether the principal has exceeded its inbound quota. */
    private boolean awaitsPermit;

    /** The reason for closing the connection, or null if no fatal error has occurred. */
    private @Nullable Refusal refusal;

    /** Whether further input is discarded. */
    private boolean ignoresInput;

    /** Whether the close frame has been sent. No other frame may follow it. */
    private boolean isEnding;

    private boolean isClosed;
    private int ticksInSilence;

    /**
     * Creates a session without starting it.
     *
     * @param channel the socket's channel
     * @param principal the authenticated peer
     */
    SocketSession(ServerWebSocket socket, Channel channel, DataApi api, Principal principal) {
        this.socket = socket;
        this.channel = channel;
        this.format = SocketFormat.of(socket.subProtocol());
        this.options = api.options();
        this.access = new SocketAccess(
                api.login(),
                principal,
                new Origin(Origin.HTTP, String.valueOf(socket.remoteAddress().hostAddress())),
                () -> refuse(NOT_ALLOWED, "a permission used by this connection was revoked"));
        this.reading = api.reading(this, access);
        this.publishing = api.publishing(this);
        this.arriving = api.arriving();
    }

    /** @param whenClosed called when the connection closes */
    void begin(Runnable whenClosed) {
        socket.textMessageHandler(this::text);
        socket.binaryMessageHandler(this::binary);
        socket.frameHandler(this::frame);
        socket.pongHandler(bytes -> {
            // A peer that holds a reservation must complete its message; pongs do not keep it alive.
            if (!hasRoom) {
                ticksInSilence = 0;
            }
        });
        Channels.onReceived(channel, bytes -> {
            partBytes += bytes;
            awaitTurn();
            // Also needed for control frames: Vert.x responds to pings, and the peer may not read the pongs.
            regulate();
        });
        socket.drainHandler(nothing -> {
            reading.pump();
            regulate();
        });
        Channels.onBadFrame(channel, this::refuse);
        socket.exceptionHandler(this::broken);
        socket.closeHandler(nothing -> {
            isClosed = true;
            access.close();
            reading.close();
            publishing.close();
            regulate();
            whenClosed.run();
        });
    }

    private void awaitTurn() {
        Future<Void> permit = Shares.awaitIn(channel);
        if (!permit.isComplete()) {
            awaitsPermit = true;
            permit.onComplete(granted -> {
                awaitsPermit = false;
                regulate();
            });
        }
    }

    private void frame(WebSocketFrame frame) {
        partBytes = 0;
        if (frame.isText() || frame.isBinary() || frame.isContinuation()) {
            frameBytes = frame.isFinal() ? 0 : frameBytes + frame.binaryData().length();
        }
    }

    private void broken(Throwable cause) {
        LOG.debug("WebSocket error from {}: {}", socket.remoteAddress(), cause.toString());
        // Vert.x reports an oversized fragmented message this way, after dropping part of it.
        if (cause instanceof IllegalStateException) {
            refuse(TOO_LARGE, "");
        }
    }

    /** Handles an invalid frame. Vert.x decodes nothing after it, not even the peer's close frame. */
    private void refuse(DecoderException cause) {
        ignoresInput = true;
        Channels.ignoreInput(channel);
        WebSocketCloseStatus status = cause instanceof CorruptedWebSocketFrameException frame
                ? frame.closeStatus()
                : WebSocketCloseStatus.PROTOCOL_ERROR;
        refuse((short) status.code(), String.valueOf(cause.getMessage()));
    }

    /**
     * Closes the connection once all earlier messages have a response, so that the peer can determine which events were
     * stored. Later messages are ignored.
     */
    private void refuse(short code, String reason) {
        if (refusal == null && !isClosed()) {
            refusal = new Refusal(code, reason);
            frameBytes = 0;
            partBytes = 0;
            ticksInSilence = 0;
            regulate();
        }
    }

    /** Performs a pending close once all responses have been sent. */
    private void endIfRefused() {
        if (refusal != null && arrivals.isEmpty() && bytesInFlight == 0 && !isFull() && channel.isWritable()) {
            isEnding = true;
            close(refusal.code, refusal.explained(options));
            if (ignoresInput) {
                Channels.closeWhenSilent(channel);
            }
        }
    }

    /**
     * Pings the peer, and closes the connection after too many missed pings. Called periodically. A peer with unread
     * data is skipped, since it cannot have seen a ping. While reads are paused, pongs are not seen either, so pings
     * only prevent the idle timeout.
     */
    void tick() {
        if (refusal != null) {
            if (ticksInSilence++ < TICKS_IN_SILENCE) {
                regulate();
            } else {
                Channels.abort(channel);
            }
            return;
        }
        if (isFull() || !channel.isWritable()) {
            return;
        }
        if (isPaused || ticksInSilence++ < TICKS_IN_SILENCE) {
            var unused = socket.writePing(Buffer.buffer());
        } else {
            close(GONE, "ping timeout");
        }
    }

    private void close(short code, String reason) {
        var unused = socket.close(code, reason);
    }

    private void text(String text) {
        if (format == SocketFormat.JSON) {
            received(() -> SocketMessage.parse(text), text.length());
        } else {
            refuse(WRONG_KIND, "subprotocol " + format.subProtocol() + " requires binary frames");
        }
    }

    private void binary(Buffer bytes) {
        if (format == SocketFormat.BINARY) {
            received(() -> SocketMessage.parse(bytes), bytes.length());
        } else {
            refuse(WRONG_KIND, "messages must be JSON in text frames");
        }
    }

    private void received(Supplier<SocketMessage> parsing, int bytes) {
        if (refusal != null) {
            return;
        }
        ticksInSilence = 0;
        arrivals.add(new Arrival(parsing, bytes));
        regulate();
    }

    private void handle(Arrival arrival) {
        String id = "";
        try {
            SocketMessage message = arrival.parsing.get();
            id = message.id();
            handle(id, message, arrival.bytes);
        } catch (ProblemException | IllegalArgumentException e) {
            failed(id, e);
        }
    }

    private void handle(String id, SocketMessage message, int bytes) {
        access.check(message);
        switch (message.op()) {
            case PUBLISH -> publishing.publish(id, message, bytes);
            case SUBSCRIBE -> reading.subscribe(id, message);
            case PERMIT -> reading.permit(id, message);
            case UNSUBSCRIBE -> reading.unsubscribe(id);
            case PRODUCER -> publishing.producer(id, message);
            case BEGIN -> publishing.transactions().begin(id, message);
            case COMMIT, ABORT -> publishing.end(id, message, bytes);
            case RESUME -> publishing.transactions().resume(id, message);
            case STATUS -> publishing.transactions().status(id, message);
            case JOIN -> reading.join(id, message);
            case ACKNOWLEDGE -> reading.acknowledge(id, message);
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
        return Math.max(LEAST_BATCH_BYTES, EventFlow.BATCH_BYTES / Math.max(1, reading.count()));
    }

    @Override
    public boolean isFull() {
        return isClosed() || socket.writeQueueFull();
    }

    /** Returns whether the socket is closed, even if the close handler has not run yet. */
    private boolean isClosed() {
        return isEnding || isClosed || socket.isClosed();
    }

    @Override
    public Future<Void> send(SocketFrame frame) {
        return isClosed() ? Future.succeededFuture() : UnsentBytes.count(channel, frame.length(), frame.sendTo(socket));
    }

    @Override
    public void failed(String id, Throwable cause) {
        if (cause instanceof OutOfSequenceException gap) {
            answer(SocketMessage.problem(id, gap));
        } else if (Failures.of(cause) instanceof ProblemException problem) {
            answer(SocketMessage.problem(id, problem));
        } else {
            LOG.error("Unexpected error on WebSocket from {}", socket.remoteAddress(), cause);
            answer(SocketMessage.problem(id, new ProblemException(500, "internal error")));
        }
    }

    @Override
    public void addInFlight(long bytes) {
        bytesInFlight += bytes;
        regulate();
    }

    @Override
    public void waitsForRoom(boolean waits) {
        waitsForRoom = waits;
        regulate();
    }

    /** Handles queued messages until a limit is reached, then pauses reads to apply backpressure to the peer. */
    private void regulate() {
        if (isHandling) {
            // Reentrant call from the loop below, which handles the remaining messages in order.
            return;
        }
        isHandling = true;
        try {
            while (!arrivals.isEmpty() && !hasTooMuch()) {
                handle(arrivals.remove());
            }
        } finally {
            isHandling = false;
        }
        regulateRoom();
        endIfRefused();
        boolean isTooMuch = refusal == null && hasTooMuch();
        if (isTooMuch != isPaused && !isClosed()) {
            isPaused = isTooMuch;
            // Vert.x's pause() would still buffer two dozen messages of any size, and could override this setting.
            channel.config().setAutoRead(!isTooMuch);
        }
    }

    /** Reserves capacity before reading the rest of a large message, and releases it once the message is dispatched. */
    private void regulateRoom() {
        boolean isLong = frameBytes + partBytes > SHORT_BYTES;
        if (isLong && !hasRoom && !hasTooMuch()) {
            hasRoom = true;
            waitsForRoom = true;
            arriving.reserve(options.maxMessageBytes(), () -> waitsForRoom(false));
        } else if (hasRoom && !waitsForRoom && (isClosed || (!isLong && arrivals.isEmpty()))) {
            hasRoom = false;
            arriving.release(options.maxMessageBytes());
        }
    }

    private boolean hasTooMuch() {
        return isFull() || waitsForRoom || awaitsPermit || bytesInFlight >= options.maxConnectionBytes();
    }
}
