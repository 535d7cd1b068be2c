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
 * Serves one WebSocket: handles its messages, and sends it the events that it has subscribed to and has permits for. A
 * mistake in a message is answered with an error and has no other effect. The socket is not read while it has too much
 * in flight, waits for room, or does not take its answers. Only a part of a long message is read before there is room
 * for all of it.
 */
final class SocketSession implements SocketPeer {
    private static final short GONE = 1001;
    private static final short WRONG_KIND = 1003;
    private static final short NOT_UTF8 = 1007;
    private static final short NOT_ALLOWED = 1008;
    private static final short TOO_LARGE = 1009;
    private static final int TICKS_IN_SILENCE = 5;

    /**
     * A message is long if more than this has arrived and it is still incomplete: about what is taken from a socket at
     * a time.
     */
    private static final int SHORT_BYTES = 64 << 10;

    /** The smallest batch of a subscription, however many there are. */
    private static final int LEAST_BATCH_BYTES = 16 << 10;

    private static final Logger LOG = LoggerFactory.getLogger(SocketSession.class);

    /** Why the connection has to end, as its peer is told. */
    private record Refusal(short code, String reason) {
        String explained(DataOptions options) {
            return switch (code) {
                case TOO_LARGE -> "a message has at most " + options.maxMessageBytes() + " bytes";
                case NOT_UTF8 -> "text must be UTF-8: send other bytes as base64, or as binary messages";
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

    /** Room for long messages that are still arriving. */
    private final ByteBudget arriving;

    /** Messages that were read together with the one that paused the socket: some 64 KiB, and what these complete. */
    private final Deque<Arrival> arrivals = new ArrayDeque<>();

    /** Size of the frames that have arrived of an incomplete message. */
    private long frameBytes;

    /** Bytes received since the last complete frame, or together with its end. */
    private long partBytes;

    /** Whether room for a long message has been reserved or requested. */
    private boolean hasRoom;

    private boolean isHandling;
    private long bytesInFlight;
    private boolean waitsForRoom;
    private boolean isPaused;

    /** Whether the principal has sent more than his quota allows. */
    private boolean awaitsPermit;

    /** Set when something has come that ends the connection; null before. */
    private @Nullable Refusal refusal;

    /** Whether what comes is ignored. */
    private boolean ignoresInput;

    /** Whether the peer was told why the connection ends. Nothing may follow that. */
    private boolean isEnding;

    private boolean isClosed;
    private int ticksInSilence;

    /**
     * A session that has not begun.
     *
     * @param channel of the socket
     * @param principal the peer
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
                () -> refuse(NOT_ALLOWED, "a permission that was used here was withdrawn"));
        this.reading = api.reading(this, access);
        this.publishing = api.publishing(this);
        this.arriving = api.arriving();
    }

    /** @param whenClosed called at the end */
    void begin(Runnable whenClosed) {
        socket.textMessageHandler(this::text);
        socket.binaryMessageHandler(this::binary);
        socket.frameHandler(this::frame);
        socket.pongHandler(bytes -> {
            // A peer for whose message there is room must send it: pongs are not enough.
            if (!hasRoom) {
                ticksInSilence = 0;
            }
        });
        Channels.onReceived(channel, bytes -> {
            partBytes += bytes;
            awaitTurn();
            // Even if it was no message: Vert.x answers pings, and the peer may not take the answers.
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
        LOG.debug("WebSocket of {}: {}", socket.remoteAddress(), cause.toString());
        // That is how Vert.x reports a message of several frames that is too large, after dropping a part of it.
        if (cause instanceof IllegalStateException) {
            refuse(TOO_LARGE, "");
        }
    }

    /** Vert.x finds no more messages behind a bad frame, not even the peer's answer when this ends the connection. */
    private void refuse(DecoderException cause) {
        ignoresInput = true;
        Channels.ignoreInput(channel);
        WebSocketCloseStatus status = cause instanceof CorruptedWebSocketFrameException frame
                ? frame.closeStatus()
                : WebSocketCloseStatus.PROTOCOL_ERROR;
        refuse((short) status.code(), String.valueOf(cause.getMessage()));
    }

    /**
     * Ends the connection when everything before this has been answered, so that the peer knows what is stored. What comes behind it
     * has no effect.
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

    /** Ends the connection if it has to end and all is answered. */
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
     * Called periodically: pings a peer that is silent, and closes its connection if it does not answer for long. A
     * peer that has not taken earlier data is left alone, since it cannot have seen a ping. While the socket is not
     * read, answers are not seen either, so the peer is pinged only to keep its connection from counting as idle.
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
            close(GONE, "no answer");
        }
    }

    private void close(short code, String reason) {
        var unused = socket.close(code, reason);
    }

    private void text(String text) {
        if (format == SocketFormat.JSON) {
            received(() -> SocketMessage.parse(text), text.length());
        } else {
            refuse(WRONG_KIND, "messages of " + format.subProtocol() + " are in binary frames");
        }
    }

    private void binary(Buffer bytes) {
        if (format == SocketFormat.BINARY) {
            received(() -> SocketMessage.parse(bytes), bytes.length());
        } else {
            refuse(WRONG_KIND, "messages are JSON, in text frames");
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

    /** Whether the socket is closed, even if the close handler has not been called yet. */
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
            LOG.error("WebSocket of {}", socket.remoteAddress(), cause);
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

    /**
     * Handles received messages until too much is in flight. Meanwhile the socket is not read, so the rest waits at the
     * peer.
     */
    private void regulate() {
        if (isHandling) {
            // Called from within the loop below, which goes on: messages are handled one after the other.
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
            // The pause() of Vert.x would still accept two dozen messages, however large, and could undo this.
            channel.config().setAutoRead(!isTooMuch);
        }
    }

    /** Reserves room for a long message before the rest of it is read, and releases it when the message has been handed on. */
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
