/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.socket;

import io.headrace.bridge.flow.ConnectionOwner;
import io.headrace.bridge.flow.EventFlow;
import io.headrace.bridge.flow.MemoryLimiter;
import io.headrace.bridge.flow.UnsentBytesLimiter;
import io.headrace.bridge.protocol.PeerMessage;
import io.headrace.bridge.protocol.SocketFormat;
import io.headrace.bridge.protocol.SocketFrame;
import io.headrace.bridge.protocol.SocketOp;
import io.headrace.client.OutOfSequenceException;
import io.headrace.client.PositionConflictException;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.formats.HttpErrorMapper;
import io.headrace.formats.ProblemException;
import io.headrace.security.AuditEvent.Origin;
import io.headrace.security.Principal;
import io.headrace.verticles.gateway.DataOptions;
import io.headrace.verticles.gateway.RequestAdmission;
import io.headrace.verticles.net.ClientAddressResolver;
import io.headrace.verticles.net.LoopWorkLimiter;
import io.headrace.verticles.quota.QuotaManager;
import io.headrace.verticles.vertx.Channels;
import io.headrace.verticles.vertx.FlushBatcher;
import io.headrace.verticles.vertx.VertxInternals;
import io.netty.channel.Channel;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.ServerWebSocket;
import io.vertx.core.http.WebSocketFrame;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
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
public final class SocketSession implements SocketPeer {
    private static final long AUTHENTICATION_TIMEOUT_MILLIS = 10_000;

    /** Limit on all input before authentication. Too small for an anonymous peer to reserve shared capacity. */
    private static final int MAX_ANONYMOUS_BYTES = 32 << 10;

    private static final long NO_TIMER = -1;
    private static final long PAUSE_HEARTBEAT_MILLIS = 1_000;
    private static final int MAX_IDLE_TICKS = 5;

    /** A message is large if it is still incomplete after this many bytes, which is about one socket read. */
    private static final int LARGE_MESSAGE_THRESHOLD = 64 << 10;

    /** Minimum batch size per subscription, regardless of the number of subscriptions. */
    private static final int MIN_BATCH_BYTES = 16 << 10;

    /** The connection limit covers this much unhandled input per connection. */
    private static final int UNCHARGED_INPUT_BYTES = 2 << 10;

    /** The approximate size of the objects of a pending message. */
    private static final int MESSAGE_OVERHEAD_BYTES = 64;

    /** The operations that call the controller, and therefore need a turn. */
    private static final Set<SocketOp> CALLS = EnumSet.of(
            SocketOp.SUBSCRIBE,
            SocketOp.WATCH,
            SocketOp.JOIN,
            SocketOp.PRODUCER,
            SocketOp.BEGIN,
            SocketOp.RESUME,
            SocketOp.STATUS);

    /** The operations that end a reader group's delivery. */
    private static final Set<SocketOp> ANSWERS = EnumSet.of(SocketOp.ACK, SocketOp.NACK, SocketOp.RELEASE);

    private static final Logger LOG = LoggerFactory.getLogger(SocketSession.class);

    /** The lifecycle of a session. It only moves forward. */
    private enum State {
        /** Messages are accepted, subject to {@link SocketAccessFilter}. */
        OPEN,
        /** New messages are ignored, and the close frame waits for the responses to earlier ones. */
        DRAINING,
        /** The close frame has been sent. No other frame may follow it. */
        CLOSING,
        CLOSED
    }

    /** What happens to the bytes that the peer sends. */
    private enum InputMode {
        READING,
        PAUSED,
        /** Nothing more is decoded, not even the peer's close frame. */
        DISCARDING
    }

    /** The state of the capacity for a large message. */
    private enum ReservationState {
        NONE,
        REQUESTED,
        HELD
    }

    /** What message handling can wait for. Several reasons may apply at once. */
    private enum WaitReason {
        PUBLISH_CAPACITY,
        CALL_TURN,
        LOOP_TURN,
        QUOTA,
        AUTHENTICATION
    }

    /** A message that has not been handled yet. It waits unparsed, because JSON objects can be twenty times larger. */
    private record PendingMessage(Supplier<PeerMessage> parser, int bytes) {}

    private final ServerWebSocket socket;
    private final Channel channel;
    private final FlushBatcher flushes;
    private final Vertx vertx;
    private final SocketFormat format;
    private final DataOptions options;
    private final SocketAccessFilter access;
    private final SocketSubscriptionHandler subscriptionHandler;
    private final SocketPublishHandler publishHandler;
    private final RequestSequencer sequencer = new RequestSequencer(this::updateFlowControl);

    /** Budget for partially received large messages. */
    private final ByteBudget receiveBudget;

    private final RequestAdmission admission;
    private final LoopWorkLimiter work;

    /**
     * Messages from the same read as the one that paused the socket: about 64 KiB, plus any message that the read
     * completed.
     */
    private final Deque<PendingMessage> pendingMessages = new ArrayDeque<>();

    private long pendingBytes;

    /** The request that waits for {@link WaitReason#CALL_TURN}. */
    private @Nullable PendingMessage pendingCall;

    /** The size of the events that wait for {@link WaitReason#PUBLISH_CAPACITY}. */
    private long waitingEventBytes;

    /** Covers the unhandled input, if there is any to charge. */
    private MemoryLimiter.@Nullable Reservation inputMemory;

    /** The share from which {@link #reservation} was requested. */
    private ByteBudget receiveShare;

    /** Total size of the frames received for an incomplete message. */
    private long frameBytes;

    /** Bytes received since the last complete frame, including the read that completed it. */
    private long partialFrameBytes;

    private final Set<WaitReason> waits = EnumSet.noneOf(WaitReason.class);
    private final Promise<Void> closed = Promise.promise();
    private State state = State.OPEN;
    private InputMode input = InputMode.READING;
    private ReservationState reservation = ReservationState.NONE;

    /** Set on the transition to {@link State#DRAINING}. */
    private @Nullable SocketCloseReason closeReason;

    /** Guards {@link #updateFlowControl} against reentrant calls. */
    private boolean isHandling;

    private long bytesInFlight;
    private long anonymousBytes;
    private long authenticationTimer = NO_TIMER;
    private boolean isAuthenticationOverdue;
    private long heartbeatTimer = NO_TIMER;
    private long pauseTimer = NO_TIMER;
    private int closingTicks;

    /** The upgrade request, complete messages and accepted pongs. A trickle of bytes does not keep a connection open. */
    private long peerMessages = 1;

    private final PeerWatchdog keepAlive = new PeerWatchdog(PeerWatchdog.Sample.ofReads(0), MAX_IDLE_TICKS);
    private long reads;
    private long completedWrites;

    /**
     * Creates a session without starting it.
     *
     * @param channel the socket's channel
     * @param principal the peer as identified by the upgrade request; may be anonymous
     */
    public SocketSession(ServerWebSocket socket, Channel channel, SocketEnvironment environment, Principal principal) {
        this.socket = socket;
        this.channel = channel;
        this.flushes = FlushBatcher.install(channel);
        this.vertx = environment.vertx();
        this.format = SocketFormat.of(socket.subProtocol());
        this.options = environment.options();
        this.access = new SocketAccessFilter(
                environment.auth(),
                principal,
                new Origin(Origin.HTTP, ClientAddressResolver.addressOf(channel)),
                environment.state());
        this.subscriptionHandler = environment.newSubscriptionHandler(this, access);
        this.publishHandler = environment.newPublishHandler(this, access);
        this.receiveBudget = environment.receiveBudget();
        this.receiveShare = receiveBudget;
        this.admission = environment.admission();
        this.work = environment.work();
    }

    /**
     * Starts handling messages.
     *
     * @param heartbeatMillis the interval between heartbeat messages, or 0 for none
     */
    public void start(long heartbeatMillis) {
        access.watch(this::terminate);
        if (!access.isAuthenticated()) {
            authenticationTimer = vertx.setTimer(AUTHENTICATION_TIMEOUT_MILLIS, id -> onAuthenticationTimeout());
        }
        if (heartbeatMillis > 0) {
            heartbeatTimer = vertx.setPeriodic(heartbeatMillis, id -> sendHeartbeat());
        }
        QuotaManager.onUpgraded(channel);
        socket.textMessageHandler(this::onText);
        socket.binaryMessageHandler(this::onBinary);
        socket.frameHandler(this::onFrame);
        socket.pongHandler(bytes -> {
            // A peer that holds a reservation must complete its message; pongs do not keep it alive.
            if (reservation == ReservationState.NONE && state == State.OPEN) {
                peerMessages++;
            }
        });
        Channels.onReceived(channel, bytes -> {
            reads++;
            partialFrameBytes += bytes;
            limitAnonymousInput(bytes);
            waitFor(WaitReason.QUOTA, QuotaManager.awaitInbound(channel));
            // Also needed for control frames: Vert.x responds to pings, and the peer may not read the pongs.
            updateFlowControl();
        });
        socket.drainHandler(nothing -> {
            subscriptionHandler.pump();
            updateFlowControl();
        });
        Channels.onInvalidFrame(
                channel,
                cause -> discardInputAndClose(SocketCloseReason.invalidFrame(cause, options.maxMessageBytes())));
        socket.exceptionHandler(this::onException);
        socket.closeHandler(nothing -> onClosed());
        if (SocketFormat.isRetired(socket.subProtocol())) {
            terminate(SocketCloseReason.RETIRED_PROTOCOL);
        }
    }

    private void onClosed() {
        state = State.CLOSED;
        applyPendingAnswers();
        discardPending();
        sequencer.clear();
        frameBytes = 0;
        partialFrameBytes = 0;
        vertx.cancelTimer(authenticationTimer);
        vertx.cancelTimer(heartbeatTimer);
        vertx.cancelTimer(pauseTimer);
        access.close();
        subscriptionHandler.close();
        publishHandler.close();
        updateFlowControl();
        closed.tryComplete();
    }

    /**
     * The peer cannot know that its last acknowledgements are waiting behind other requests, because they have no response. No
     * rejection may be skipped, however large, because a cumulative acknowledgement would then cover its event.
     */
    private void applyPendingAnswers() {
        for (PendingMessage pending : List.copyOf(pendingMessages)) {
            try {
                PeerMessage message = pending.parser.get();
                if (ANSWERS.contains(message.op())) {
                    var unused = handle(message.id(), message, pending.bytes);
                }
            } catch (ProblemException | IllegalArgumentException e) {
                LOG.debug("Ignoring an invalid message from closed WebSocket {}", socket.remoteAddress(), e);
            }
        }
    }

    public Future<Void> closed() {
        return closed.future();
    }

    public void shutDown() {
        terminate(SocketCloseReason.SHUTDOWN);
    }

    /** Closes the socket without waiting for outstanding responses, and tells the peer to use another gateway. */
    public void redirect() {
        terminate(SocketCloseReason.BROKEN_LINK);
        sendCloseFrame();
    }

    private void sendHeartbeat() {
        if (!isFull()) {
            respond(PeerMessage.response("heartbeat", ""));
        }
    }

    /** A ping waits behind the unread messages, so the peer could not tell backpressure from a lost machine. */
    private void sendHeartbeatsWhilePaused() {
        if (input == InputMode.PAUSED && state == State.OPEN && heartbeatTimer != NO_TIMER && pauseTimer == NO_TIMER) {
            pauseTimer = vertx.setTimer(PAUSE_HEARTBEAT_MILLIS, id -> {
                pauseTimer = NO_TIMER;
                if (input == InputMode.PAUSED) {
                    sendHeartbeat();
                }
                sendHeartbeatsWhilePaused();
            });
        }
    }

    private void limitAnonymousInput(int bytes) {
        if (!access.isAuthenticated()) {
            anonymousBytes += bytes;
            if (anonymousBytes > MAX_ANONYMOUS_BYTES) {
                discardPending();
                discardInputAndClose(SocketCloseReason.UNAUTHENTICATED);
            }
        }
    }

    /** A peer whose credentials are being verified is waiting for the server, so that attempt may finish. */
    private void onAuthenticationTimeout() {
        isAuthenticationOverdue = true;
        if (!waits.contains(WaitReason.AUTHENTICATION)) {
            terminate(SocketCloseReason.UNAUTHENTICATED);
        }
    }

    /** Later messages wait, so that they are authorized with the new credentials. */
    private void authenticate(String id, String token) {
        Future<Principal> result = access.authenticate(vertx.getOrCreateContext(), channel, token);
        waitFor(WaitReason.AUTHENTICATION, result.andThen(done -> {
            if (done.succeeded()) {
                vertx.cancelTimer(authenticationTimer);
                long expires = done.result().expiresMillis();
                JsonObject response = PeerMessage.response("authenticated", id);
                respond(expires == Long.MAX_VALUE ? response : response.put("expires", expires));
            } else {
                sendError(id, done.cause());
                if (!access.isAuthenticated()
                        && done.cause() instanceof ProblemException problem
                        && (problem.status() == 429 || problem.status() == 503)) {
                    terminate(SocketCloseReason.OVERLOADED);
                } else if (!access.isAuthenticated() && isAuthenticationOverdue) {
                    terminate(SocketCloseReason.UNAUTHENTICATED);
                }
            }
        }));
    }

    private void waitFor(WaitReason reason, Future<?> event) {
        if (!event.isComplete()) {
            waits.add(reason);
            event.onComplete(done -> {
                waits.remove(reason);
                updateFlowControl();
            });
        }
    }

    private void discardPending() {
        pendingMessages.clear();
        pendingBytes = 0;
        pendingCall = null;
    }

    private void chargeWork(int bytes) {
        if (work.charge(channel, bytes) && !waits.contains(WaitReason.LOOP_TURN)) {
            waitFor(WaitReason.LOOP_TURN, work.awaitTurn(channel));
        }
    }

    private void onFrame(WebSocketFrame frame) {
        if (state != State.CLOSED && !(frame.isFinal() && (frame.isText() || frame.isBinary()))) {
            chargeWork(0);
        }
        partialFrameBytes = 0;
        if (frame.isText() || frame.isBinary() || frame.isContinuation()) {
            frameBytes = frame.isFinal() ? 0 : frameBytes + frame.binaryData().length();
        }
    }

    private void onException(Throwable cause) {
        LOG.debug("WebSocket error from {}: {}", socket.remoteAddress(), cause.toString());
        // Vert.x reports an oversized fragmented message this way, after dropping part of it.
        if (cause instanceof IllegalStateException) {
            drainAndClose(SocketCloseReason.tooBig(options.maxMessageBytes()));
        }
    }

    private void discardInputAndClose(SocketCloseReason reason) {
        input = InputMode.DISCARDING;
        Channels.discardInput(channel);
        drainAndClose(reason);
    }

    /** Stops delivery at once, and closes the connection when the requests that have started have a response. */
    private void terminate(SocketCloseReason reason) {
        sequencer.clear();
        discardPending();
        subscriptionHandler.close();
        drainAndClose(reason);
    }

    /**
     * Closes the connection once all earlier messages have a response, so that the peer can determine which events were
     * stored. Later messages are ignored.
     */
    private void drainAndClose(SocketCloseReason reason) {
        if (state == State.OPEN && !isClosed()) {
            state = State.DRAINING;
            closeReason = reason;
            frameBytes = 0;
            partialFrameBytes = 0;
            updateFlowControl();
        }
    }

    /** Performs a pending close once all responses have been sent. */
    private void closeIfDrained() {
        if (state == State.DRAINING
                && pendingMessages.isEmpty()
                && pendingCall == null
                && sequencer.isEmpty()
                && bytesInFlight == 0
                && !isFull()
                && channel.isWritable()) {
            sendCloseFrame();
        }
    }

    /** Stops draining, even if responses are outstanding. */
    public void sendCloseFrame() {
        if (state == State.DRAINING && closeReason != null) {
            state = State.CLOSING;
            var unused = socket.close((short) closeReason.code(), closeReason.text());
            if (input == InputMode.DISCARDING) {
                Channels.closeWhenIdle(channel);
            }
        }
    }

    /**
     * Pings the peer, and closes the connection after too many missed pings. Called periodically. A peer with unread
     * data is skipped, since it cannot have seen a ping. While reads are paused, pongs are not seen either, so pings
     * only prevent the idle timeout.
     */
    public void tick() {
        if (state != State.OPEN) {
            if (closingTicks++ < MAX_IDLE_TICKS) {
                updateFlowControl();
            } else {
                Channels.abort(channel);
            }
            return;
        }
        if (isFull() || !channel.isWritable()) {
            return;
        }
        if (input == InputMode.PAUSED
                || keepAlive.onSample(PeerWatchdog.Sample.ofReads(peerMessages)) != PeerWatchdog.Action.EXPIRE) {
            var unused = socket.writePing(Buffer.buffer());
        } else {
            terminate(SocketCloseReason.PING_TIMEOUT);
            sendCloseFrame();
        }
    }

    @Override
    public Runnable watchSilence(Duration timeout, Runnable onSilent) {
        PeerSilenceTimer timer = new PeerSilenceTimer(vertx, socket, this::sample, timeout, onSilent);
        timer.schedule();
        return timer::cancel;
    }

    private PeerWatchdog.Sample sample() {
        return new PeerWatchdog.Sample(reads, completedWrites, isFull() || !channel.isWritable(), isReadDeferred());
    }

    private void onText(String text) {
        if (format != SocketFormat.BINARY) {
            enqueue(() -> PeerMessage.parse(text), text.length());
        } else {
            drainAndClose(SocketCloseReason.unsupportedData(
                    "subprotocol " + format.subProtocol() + " requires binary frames"));
        }
    }

    private void onBinary(Buffer bytes) {
        if (format == SocketFormat.BINARY) {
            enqueue(() -> PeerMessage.parse(bytes), bytes.length());
        } else {
            drainAndClose(SocketCloseReason.unsupportedData("messages must be JSON in text frames"));
        }
    }

    private void enqueue(Supplier<PeerMessage> parser, int bytes) {
        if (state != State.OPEN) {
            return;
        }
        peerMessages++;
        pendingMessages.add(new PendingMessage(parser, bytes));
        pendingBytes += bytes + MESSAGE_OVERHEAD_BYTES;
        updateFlowControl();
    }

    private void handle(PendingMessage pending) {
        pendingBytes -= pending.bytes + MESSAGE_OVERHEAD_BYTES;
        chargeWork(pending.bytes);
        reportErrors("", () -> {
            PeerMessage message = pending.parser.get();
            String id = message.id();
            reportErrors(id, () -> {
                if (sequencer.admits(message.op(), id)) {
                    start(id, message, pending);
                } else {
                    sequencer.defer(
                            message.op(),
                            id,
                            pending.bytes,
                            () -> reportErrors(id, () -> start(id, pending.parser.get(), pending)));
                }
            });
        });
    }

    private void start(String id, PeerMessage message, PendingMessage source) {
        if (!CALLS.contains(message.op())) {
            var unused = handle(id, message, source.bytes);
            return;
        }
        pendingCall = source;
        waitFor(
                WaitReason.CALL_TURN,
                admission
                        .turns(message.op() != SocketOp.JOIN && message.op() != SocketOp.PRODUCER)
                        .acquire(channel)
                        .andThen(turn ->
                                call(id).onComplete(done -> turn.result().run())));
    }

    private Future<?> call(String id) {
        PendingMessage request = pendingCall;
        try {
            return request == null || !channel.isOpen()
                    ? Future.succeededFuture()
                    : handle(id, request.parser.get(), request.bytes);
        } catch (RuntimeException e) {
            onHandlerFailure(id, e);
            return Future.succeededFuture();
        } finally {
            pendingCall = null;
        }
    }

    private void reportErrors(String id, Runnable step) {
        try {
            step.run();
        } catch (RuntimeException e) {
            onHandlerFailure(id, e);
        }
    }

    private void onHandlerFailure(String id, RuntimeException cause) {
        sendError(id, cause);
        if (!(cause instanceof ProblemException || cause instanceof IllegalArgumentException)) {
            terminate(SocketCloseReason.INTERNAL_ERROR);
        }
    }

    /** For one of the {@link #CALLS}, the future completes once the peer has a response. */
    private Future<?> handle(String id, PeerMessage message, int bytes) {
        Future<?> call = Future.succeededFuture();
        if (access.isExpired() && message.op() != SocketOp.AUTHENTICATE) {
            // An error response would fail a request that can succeed after reconnecting.
            terminate(SocketCloseReason.EXPIRED);
            return call;
        }
        access.check(message);
        switch (message.op()) {
            case PUBLISH -> sequencer.trackWrite(publishHandler.publish(id, message, bytes));
            case SUBSCRIBE -> call = sequencer.trackOpening(id, subscriptionHandler.subscribe(id, message));
            case WATCH -> call = sequencer.trackOpening(id, subscriptionHandler.watch(id, message));
            case PERMIT -> subscriptionHandler.permit(id, message);
            case UNSUBSCRIBE -> subscriptionHandler.unsubscribe(id);
            case PRODUCER -> call = publishHandler.queryProducer(id, message);
            case BEGIN -> call = publishHandler.transactions().begin(id, message, access.creator());
            case COMMIT, ABORT -> sequencer.trackWrite(publishHandler.endTransaction(id, message, bytes));
            case RESUME ->
                call = sequencer.trackOpening(id, publishHandler.transactions().resume(id, message));
            case STATUS -> call = publishHandler.transactions().status(id, message);
            case JOIN -> call = sequencer.trackOpening(id, subscriptionHandler.join(id, message));

            case ACK -> subscriptionHandler.ack(id, message);
            case NACK -> subscriptionHandler.nack(id, message);
            case RELEASE -> subscriptionHandler.release(id, message);
            case EXTEND -> subscriptionHandler.extend(id, message);
            case AUTHENTICATE -> authenticate(id, message.token());
            case PING -> respond(PeerMessage.response("pong", id));
        }
        return call;
    }

    @Override
    public SocketFormat format() {
        return format;
    }

    @Override
    public void holdFlushes() {
        flushes.hold();
    }

    private Future<Void> writeFrame(SocketFrame frame) {
        if (frame instanceof SocketFrame.Utf8 utf8) {
            return socket.writeFrame(VertxInternals.textFrame(utf8.bytes()));
        }
        if (frame instanceof SocketFrame.Text text) {
            return socket.writeTextMessage(text.text());
        }
        return socket.writeBinaryMessage(((SocketFrame.Binary) frame).bytes());
    }

    @Override
    public Channel channel() {
        return channel;
    }

    @Override
    public Future<Void> awaitQuota() {
        return QuotaManager.awaitOutbound(channel);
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
        return state == State.CLOSING || state == State.CLOSED || socket.isClosed();
    }

    @Override
    public Future<Void> send(SocketFrame frame) {
        if (heartbeatTimer != NO_TIMER && frame.length() > LARGE_MESSAGE_THRESHOLD) {
            // A script sees nothing of a message until it is complete, which looks like silence on a slow link.
            respond(PeerMessage.response("heartbeat", "").put("nextSize", frame.length()));
        }
        return isClosed()
                ? Future.succeededFuture()
                : UnsentBytesLimiter.trackWrite(channel, frame.length(), writeFrame(frame))
                        .onSuccess(written -> completedWrites++);
    }

    @Override
    public void sendError(String id, Throwable cause) {
        if (cause instanceof OutOfSequenceException gap) {
            respond(PeerMessage.errorResponse(id, gap));
        } else if (cause instanceof PositionConflictException conflict) {
            respond(PeerMessage.errorResponse(id, conflict));
        } else if (HttpErrorMapper.map(cause) instanceof ProblemException problem) {
            respond(PeerMessage.errorResponse(id, problem));
        } else {
            LOG.error("Unexpected error on WebSocket from {}", socket.remoteAddress(), cause);
            respond(PeerMessage.errorResponse(id, new ProblemException(500, "internal error")));
        }
    }

    @Override
    public void addInFlight(long bytes) {
        bytesInFlight += bytes;
        updateFlowControl();
    }

    @Override
    public void setAwaitingCapacity(long bytes) {
        waitingEventBytes = bytes;
        if (bytes > 0) {
            waits.add(WaitReason.PUBLISH_CAPACITY);
        } else {
            waits.remove(WaitReason.PUBLISH_CAPACITY);
        }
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
            while (!(pendingMessages.isEmpty() && sequencer.isEmpty()) && !isFull() && !isHandlingSuspended()) {
                if (!sequencer.runDeferred()) {
                    if (pendingMessages.isEmpty() || sequencer.isFull()) {
                        break;
                    }
                    handle(pendingMessages.remove());
                }
            }
        } finally {
            isHandling = false;
        }
        updateReservation();
        chargeInput();
        closeIfDrained();
        InputMode wanted = state == State.OPEN && shouldPause() ? InputMode.PAUSED : InputMode.READING;
        if (input != wanted && input != InputMode.DISCARDING && state != State.CLOSED) {
            input = wanted;
            // Vert.x's pause() would still buffer two dozen messages of any size, and could override this setting.
            channel.config().setAutoRead(wanted == InputMode.READING);
            sendHeartbeatsWhilePaused();
        }
    }

    /** Reserves capacity before reading the rest of a large message, and releases it once the message is dispatched. */
    private void updateReservation() {
        boolean isLarge = frameBytes + partialFrameBytes > LARGE_MESSAGE_THRESHOLD;
        if (isLarge
                && reservation == ReservationState.NONE
                && input != InputMode.DISCARDING
                && channel.isOpen()
                && !shouldPause()) {
            reservation = ReservationState.REQUESTED;
            receiveShare = receiveBudget.shareOf(owner());
            ConnectionOwner.reserve(channel, receiveShare, reservationBytes(), "the memory for large messages")
                    .onSuccess(isReserved -> {
                        reservation = isReserved ? ReservationState.HELD : ReservationState.NONE;
                        updateFlowControl();
                    });
        } else if (reservation == ReservationState.HELD
                && !waits.contains(WaitReason.PUBLISH_CAPACITY)
                && (state == State.CLOSED
                        || (!isLarge && pendingCall == null && pendingMessages.isEmpty() && sequencer.isEmpty()))) {
            reservation = ReservationState.NONE;
            receiveShare.release(reservationBytes());
        }
    }

    private long reservationBytes() {
        return Math.min(options.maxMessageBytes(), receiveBudget.maxRequest());
    }

    /** Pausing bounds the input of one connection, but not that of an owner with thousands. Only closing frees it. */
    private void chargeInput() {
        long bytes = frameBytes
                + partialFrameBytes
                + pendingBytes
                + sequencer.memoryBytes()
                + waitingEventBytes
                + (pendingCall == null ? 0 : pendingCall.bytes)
                - (reservation == ReservationState.HELD ? options.maxMessageBytes() : 0)
                - UNCHARGED_INPUT_BYTES;
        try {
            if (inputMemory != null) {
                inputMemory.resize(Math.max(0, bytes));
                inputMemory = bytes > 0 ? inputMemory : null;
            } else if (bytes > 0) {
                inputMemory = admission.input().reserve(owner(), bytes);
            }
        } catch (ProblemException e) {
            if (state == State.OPEN) {
                state = State.DRAINING;
                closeReason = SocketCloseReason.INPUT_LIMIT;
            }
            sendCloseFrame();
            // The close frame is flushed at the end of the current read.
            channel.eventLoop().execute(() -> Channels.abort(channel));
        }
    }

    private boolean shouldPause() {
        return isFull() || isReadDeferred();
    }

    /** Returns whether reads are paused for a reason other than the peer's failure to read. */
    private boolean isReadDeferred() {
        return isHandlingSuspended() || sequencer.isFull();
    }

    private boolean isHandlingSuspended() {
        return !waits.isEmpty()
                || reservation == ReservationState.REQUESTED
                || bytesInFlight >= options.maxConnectionBytes();
    }
}
