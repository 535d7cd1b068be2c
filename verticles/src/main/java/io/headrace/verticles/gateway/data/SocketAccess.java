/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.data;

import static io.headrace.security.Permission.read;
import static io.headrace.security.Permission.update;

import io.headrace.client.StreamName;
import io.headrace.security.AuditEvent.Origin;
import io.headrace.security.Permission;
import io.headrace.security.Principal;
import io.headrace.security.Resource;
import io.headrace.verticles.gateway.Login;
import io.headrace.verticles.gateway.ProblemException;
import io.headrace.verticles.gateway.data.format.SocketMessage;
import io.headrace.verticles.gateway.data.format.SocketOp;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Authorizes the messages of one WebSocket. The connection is closed when a permission that it has used is revoked. */
final class SocketAccess {
    private final Login login;
    private final Principal principal;
    private final Origin from;
    private final Runnable whenLost;
    private final Map<Permission, Runnable> used = new HashMap<>();
    private boolean isClosed;

    /** @param whenLost called on revocation, at most once per permission */
    SocketAccess(Login login, Principal principal, Origin from, Runnable whenLost) {
        this.login = login;
        this.principal = principal;
        this.from = from;
        this.whenLost = whenLost;
    }

    /** @throws ProblemException if the peer lacks a required permission */
    void check(SocketMessage message) {
        needs(message).forEach(needed -> check(message.op(), needed));
    }

    private List<Permission> needs(SocketMessage message) {
        return switch (message.op()) {
            // The transaction's stream was authorized when this connection began or resumed the transaction.
            case PUBLISH -> message.hasTransaction() ? List.of() : List.of(update(stream(message.stream())));
            case PRODUCER, BEGIN, RESUME -> List.of(update(stream(message.stream())));
            case SUBSCRIBE, STATUS -> List.of(read(stream(message.stream())));
            case JOIN -> {
                StreamName group = message.group();
                List<Permission> all = new ArrayList<>(List.of(
                        new Permission(Resource.scope(group.scope()), login.readersNeed()),
                        new Permission(Resource.readerGroup(group.scope(), group.name()), login.readersNeed())));
                message.streams().forEach(stream -> all.add(read(stream(stream))));
                yield all;
            }
            case PERMIT, UNSUBSCRIBE, COMMIT, ABORT, ACKNOWLEDGE -> List.of();
        };
    }

    /**
     * Checks that the peer may read one of a reader group's streams.
     *
     * @throws ProblemException if access is denied
     */
    void checkStreamOfGroup(StreamName stream) {
        check(SocketOp.JOIN, read(stream(stream)));
    }

    private static Resource stream(StreamName stream) {
        return Resource.servedBy(stream.scope(), stream.name());
    }

    private void check(SocketOp op, Permission permission) {
        login.require(from, principal, op.text() + " on a WebSocket", permission);
        if (!isClosed) {
            used.computeIfAbsent(permission, first -> login.watch(principal, first, whenLost));
        }
    }

    void close() {
        isClosed = true;
        used.values().forEach(Runnable::run);
        used.clear();
    }
}
