/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import io.headrace.security.AuditEvent.Origin;
import io.vertx.grpc.common.GrpcStatus;
import java.util.function.Supplier;

/** Receives the result of a procedure call. Exactly one method is called, once, on any thread. */
interface CallResponder<T> {

    /**
     * Completes the call successfully.
     *
     * @param response builds the message once the peer is ready to receive it
     */
    void succeed(Supplier<T> response);

    /**
     * Completes the call with an error status.
     *
     * @param message a human-readable description, which the Pravega client includes in its exception
     */
    void fail(GrpcStatus status, String message);

    /** Returns where the call came from, for the audit trail. */
    Origin origin();
}
