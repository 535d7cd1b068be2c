/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.socket;

import io.headrace.bridge.flow.MemoryLimiter;
import io.headrace.bridge.protocol.PeerMessage;
import io.headrace.bridge.protocol.SocketOp;
import io.headrace.bridge.publish.ProducerRegistry;
import io.headrace.client.FailurePolicy;
import io.headrace.client.StreamCreator;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.codecs.record.KeySelection;
import io.headrace.formats.ProblemException;
import io.headrace.formats.ReservedHeaders;
import io.headrace.security.AccessService;
import io.headrace.security.Action;
import io.headrace.security.AuditEvent.Origin;
import io.headrace.security.Authorizer;
import io.headrace.security.Operation;
import io.headrace.security.Principal;
import io.headrace.verticles.gateway.HttpAuthHandler;
import io.netty.channel.Channel;
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Maps the messages of one WebSocket to actions and has them authorized. The connection is closed when a permission
 * that it has used is revoked, or when its credentials expire without renewal.
 */
public final class SocketAccessFilter {
    /** The actions of a message that refers only to state that this connection was authorized to create. */
    private static final List<Action> FOLLOW_UP = List.of(Operation.USE_API.onServer());

    /** Bounds the revocation checks of one connection. */
    private static final int MAX_ACTIONS = 10_000;

    /** The approximate memory of an action, excluding its names. */
    private static final int ACTION_BYTES = 256;

    private final HttpAuthHandler auth;
    private final Origin origin;
    private final Set<Action> usedActions = new HashSet<>();
    private final MemoryLimiter state;
    private final List<MemoryLimiter.Reservation> reservations = new ArrayList<>(0);
    private boolean isClosed;
    private Principal principal;
    private volatile StreamCreator creator;
    private Runnable cancelWatch = () -> {};

    /** Null unless the connection is being watched. */
    private @Nullable Consumer<SocketCloseReason> onAccessLost;

    SocketAccessFilter(HttpAuthHandler auth, Principal principal, Origin origin, MemoryLimiter state) {
        this.state = state;
        this.auth = auth;
        this.principal = principal;
        this.origin = origin;
        this.creator = auth.creatorFor(origin, principal);
    }

    /** Returns the creator that acts with the current credentials. Thread-safe. */
    StreamCreator creator() {
        return creator;
    }

    /** @param listener called at most once, within seconds of a revocation or expiry */
    void watch(Consumer<SocketCloseReason> listener) {
        onAccessLost = listener;
        cancelWatch.run();
        cancelWatch = auth.watch(
                principal,
                () -> !isExpired() && usedActions.stream().allMatch(action -> auth.isAllowed(principal, action)),
                () -> {
                    onAccessLost = null;
                    listener.accept(isExpired() ? SocketCloseReason.EXPIRED : SocketCloseReason.REVOKED);
                });
    }

    boolean isExpired() {
        return auth.isExpired(principal);
    }

    @SuppressWarnings("ReferenceEquality")
    boolean isAuthenticated() {
        return principal != AccessService.ANONYMOUS;
    }

    /**
     * Sets or renews the credentials. They must allow everything that the connection has done, because its
     * subscriptions and transactions continue. After a failure, the previous credentials remain in effect.
     */
    Future<Principal> authenticate(Context loop, Channel channel, String token) {
        return auth.authenticateSocket(loop, origin, token).map(next -> {
            usedActions.forEach(action -> auth.require(origin, next, "authenticate on a WebSocket", action));
            auth.admitSocket(channel, origin, next);
            principal = next;
            creator = auth.creatorFor(origin, next);
            if (onAccessLost != null) {
                watch(onAccessLost);
            }
            return next;
        });
    }

    /** @throws ProblemException if the peer is not authenticated or lacks a required permission */
    void check(PeerMessage message) {

        if (!isAuthenticated() && message.op() != SocketOp.AUTHENTICATE) {
            throw new ProblemException(401, "authentication is required; send an authenticate message first");
        }
        actionsOf(message).forEach(action -> check(message.op(), action));
        if (message.op() == SocketOp.PUBLISH && auth.isEnabled() && !message.hasTransaction()) {
            checkEvents(message);
        }
    }

    /** The gateway writes with its own credentials, so the segment store cannot make these checks. */
    private void checkEvents(PeerMessage message) {
        String request = "publish on a WebSocket";
        Action append = on(Operation.APPEND_STREAM, message.stream());
        Runnable requireUpdate =
                () -> auth.require(origin, principal, request, on(Operation.WRITE_STREAM, message.stream()));
        for (StreamRecord<byte[]> event : message.isBatch() ? message.records() : List.of(message.record())) {
            if (Authorizer.dependsOnKeys(principal)) {
                auth.require(origin, principal, request, append.withKeys(KeySelection.toAppend(event.keyBytes())));
            }
            ReservedHeaders.authorize(event, requireUpdate);
        }
    }

    /** Returns the producer of a message that has passed {@link #check}. */
    ProducerRegistry.Name producerOf(PeerMessage message) {
        return new ProducerRegistry.Name(message.stream(), principal.producerName(message.producer()));
    }

    /** Has no default case, so that an operation without an action does not compile. */
    private static List<Action> actionsOf(PeerMessage message) {
        return switch (message.op()) {
            // The transaction's stream was authorized when this connection began or resumed the transaction.
            case PUBLISH -> message.hasTransaction() ? FOLLOW_UP : List.of(publishAction(message));
            case PRODUCER -> List.of(publishAction(message));
            case BEGIN, RESUME -> List.of(on(Operation.WRITE_STREAM, message.stream()));
            case SUBSCRIBE ->
                List.of(on(Operation.READ_STREAM, message.stream())
                        .withKeys(message.readRequest().filter().requiredKeys()));
            case STATUS -> List.of(on(Operation.READ_STREAM, message.stream()));
            case AUTHENTICATE -> List.of(Operation.CONNECT.onServer());
            case WATCH ->
                List.of(Operation.READ_TABLE
                        .on(message.table().scope(), message.table().name())
                        .withKeys(message.tableSelection().requiredKeys()));
            case JOIN -> joinActions(message);
            case PERMIT, UNSUBSCRIBE, COMMIT, ABORT, ACK, NACK, RELEASE, EXTEND, PING -> FOLLOW_UP;
        };
    }

    private static Action publishAction(PeerMessage message) {
        StreamName stream = message.stream();
        return message.op() == SocketOp.PRODUCER || message.hasProducer()
                ? Action.produce(stream.scope(), stream.name(), message.producer())
                : on(Operation.APPEND_STREAM, stream).withKeys(KeySelection.NONE);
    }

    private static List<Action> joinActions(PeerMessage message) {
        List<Action> actions = new ArrayList<>(List.of(on(Operation.JOIN_GROUP, message.group())));
        // A join that names streams creates the group if necessary.
        Action create = on(Operation.CREATE_GROUP, message.group());
        message.streams().forEach(stream -> actions.add(create.withStream(stream.scope(), stream.name())));
        if (message.consumerOptions().onFailure() instanceof FailurePolicy.SendToDeadLetters policy) {
            // The gateway writes dead letters with its own credentials.
            actions.add(on(Operation.WRITE_STREAM, policy.stream()));
        }
        return actions;
    }

    /**
     * Checks that the peer may read one of a reader group's streams.
     *
     * @throws ProblemException if access is denied
     */
    void checkGroupStream(StreamName stream) {
        check(SocketOp.JOIN, on(Operation.READ_STREAM, stream));
    }

    private static Action on(Operation operation, StreamName target) {
        return operation.on(target.scope(), target.name());
    }

    private void check(SocketOp op, Action action) {
        auth.require(origin, principal, op.text() + " on a WebSocket", action);
        if (auth.isEnabled() && action.operation().requiresPermission()) {
            remember(op, Authorizer.extendToGrant(principal, action));
        }
    }

    private void remember(SocketOp op, Action action) {
        if (!isClosed && !usedActions.contains(action)) {
            // Every publish is authorized and leaves nothing running, so many streams need not exhaust a limit.
            if ((op == SocketOp.PUBLISH || op == SocketOp.PRODUCER)
                    && (usedActions.size() >= MAX_ACTIONS / 2
                            || !state.hasAmpleCapacity(principal.owner(origin.address())))) {
                return;
            }
            if (usedActions.size() >= MAX_ACTIONS) {
                throw new ProblemException(
                        429,
                        "this connection has used " + MAX_ACTIONS + " different permissions; open another connection");
            }
            reservations.add(state.reserve(
                    principal.owner(origin.address()),
                    ACTION_BYTES + action.scope().length() + action.name().length()));
            usedActions.add(action);
        }
    }

    void close() {
        onAccessLost = null;
        isClosed = true;
        reservations.forEach(MemoryLimiter.Reservation::release);
        cancelWatch.run();
    }
}
