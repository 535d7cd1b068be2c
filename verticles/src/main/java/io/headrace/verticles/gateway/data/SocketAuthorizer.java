/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.data;

import static io.headrace.security.Permission.read;
import static io.headrace.security.Permission.update;

import io.headrace.client.FailurePolicy;
import io.headrace.client.StreamName;
import io.headrace.security.AuditEvent.Origin;
import io.headrace.security.Permission;
import io.headrace.security.Principal;
import io.headrace.security.Resource;
import io.headrace.verticles.gateway.HttpAuthHandler;
import io.headrace.verticles.gateway.ProblemException;
import io.headrace.verticles.gateway.data.format.SocketMessage;
import io.headrace.verticles.gateway.data.format.SocketOp;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Authorizes the messages of one WebSocket. The connection is closed when a permission that it has used is revoked. */
final class SocketAuthorizer {
    private final HttpAuthHandler auth;
    private final Principal principal;
    private final Origin origin;
    private final Runnable onRevoked;
    private final Map<Permission, Runnable> watches = new HashMap<>();
    private boolean isClosed;

    /** @param onRevoked called on revocation, at most once per permission */
    SocketAuthorizer(HttpAuthHandler auth, Principal principal, Origin origin, Runnable onRevoked) {
        this.auth = auth;
        this.principal = principal;
        this.origin = origin;
        this.onRevoked = onRevoked;
    }

    /** @throws ProblemException if the peer lacks a required permission */
    void check(SocketMessage message) {
        requiredPermissions(message).forEach(required -> check(message.op(), required));
    }

    private List<Permission> requiredPermissions(SocketMessage message) {
        return switch (message.op()) {
            // The transaction's stream was authorized when this connection began or resumed the transaction.
            case PUBLISH -> message.hasTransaction() ? List.of() : List.of(update(stream(message.stream())));
            case PRODUCER, BEGIN, RESUME -> List.of(update(stream(message.stream())));
            case SUBSCRIBE, STATUS -> List.of(read(stream(message.stream())));
            case JOIN -> {
                StreamName group = message.group();
                List<Permission> all = new ArrayList<>(List.of(
                        new Permission(Resource.scope(group.scope()), auth.requiredReaderLevel()),
                        new Permission(Resource.readerGroup(group.scope(), group.name()), auth.requiredReaderLevel())));
                message.streams().forEach(stream -> all.add(read(stream(stream))));
                if (message.consumerOptions().onFailure() instanceof FailurePolicy.SendToDeadLetters policy) {
                    // The gateway writes dead letters with its own credentials.
                    all.add(update(stream(policy.stream())));
                }
                yield all;
            }
            case PERMIT, UNSUBSCRIBE, COMMIT, ABORT, ACKNOWLEDGE, ACK, NACK, PING -> List.of();
        };
    }

    /**
     * Checks that the peer may read one of a reader group's streams.
     *
     * @throws ProblemException if access is denied
     */
    void checkGroupStream(StreamName stream) {
        check(SocketOp.JOIN, read(stream(stream)));
    }

    private static Resource stream(StreamName stream) {
        return Resource.resolveStream(stream.scope(), stream.name());
    }

    private void check(SocketOp op, Permission permission) {
        auth.require(origin, principal, op.text() + " on a WebSocket", permission);
        if (!isClosed) {
            watches.computeIfAbsent(permission, first -> auth.watch(principal, first, onRevoked));
        }
    }

    void close() {
        isClosed = true;
        watches.values().forEach(Runnable::run);
        watches.clear();
    }
}
