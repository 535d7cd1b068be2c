/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.data;

import io.headrace.client.FailurePolicy;
import io.headrace.client.StreamName;
import io.headrace.security.Action;
import io.headrace.security.AuditEvent.Origin;
import io.headrace.security.Operation;
import io.headrace.security.Principal;
import io.headrace.verticles.gateway.HttpAuthHandler;
import io.headrace.verticles.gateway.ProblemException;
import io.headrace.verticles.gateway.data.format.SocketMessage;
import io.headrace.verticles.gateway.data.format.SocketOp;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Maps the messages of one WebSocket to actions and has them authorized. The connection is closed when a permission
 * that it has used is revoked.
 */
final class SocketAccessFilter {
    /** The actions of a message that refers only to state that this connection was authorized to create. */
    private static final List<Action> FOLLOW_UP = List.of(Operation.USE_API.onServer());

    private final HttpAuthHandler auth;
    private final Principal principal;
    private final Origin origin;
    private final Runnable onRevoked;
    private final Map<Action, Runnable> watches = new HashMap<>();
    private boolean isClosed;

    /** @param onRevoked called on revocation, at most once per action */
    SocketAccessFilter(HttpAuthHandler auth, Principal principal, Origin origin, Runnable onRevoked) {
        this.auth = auth;
        this.principal = principal;
        this.origin = origin;
        this.onRevoked = onRevoked;
    }

    /** @throws ProblemException if the peer lacks a required permission */
    void check(SocketMessage message) {
        actionsOf(message).forEach(action -> check(message.op(), action));
    }

    /** Has no default case, so that an operation without an action does not compile. */
    private static List<Action> actionsOf(SocketMessage message) {
        return switch (message.op()) {
            // The transaction's stream was authorized when this connection began or resumed the transaction.
            case PUBLISH ->
                message.hasTransaction() ? FOLLOW_UP : List.of(on(Operation.WRITE_STREAM, message.stream()));
            case PRODUCER, BEGIN, RESUME -> List.of(on(Operation.WRITE_STREAM, message.stream()));
            case SUBSCRIBE, STATUS -> List.of(on(Operation.READ_STREAM, message.stream()));
            case JOIN -> joinActions(message);
            case PERMIT, UNSUBSCRIBE, COMMIT, ABORT, ACKNOWLEDGE, ACK, NACK, PING -> FOLLOW_UP;
        };
    }

    private static List<Action> joinActions(SocketMessage message) {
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
        if (!isClosed) {
            watches.computeIfAbsent(action, first -> auth.watch(principal, first, onRevoked));
        }
    }

    void close() {
        isClosed = true;
        watches.values().forEach(Runnable::run);
        watches.clear();
    }
}
