/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.control;

import io.vertx.grpc.client.GrpcClientResponse;
import io.vertx.grpc.client.InvalidStatusException;
import io.vertx.grpc.common.GrpcStatus;

/** An error status returned by a controller. The message consists of the status and the controller's description. */
final class ControllerStatusException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final GrpcStatus status;
    private final String description;

    private ControllerStatusException(GrpcStatus status, String reason) {
        super(reason.isEmpty() ? status.name() : status.name() + ": " + reason, null, false, false);
        this.status = status;
        this.description = reason;
    }

    /** Combines a call failure with the controller's status message, which Vert.x exposes separately. */
    static Throwable of(Throwable cause, GrpcClientResponse<?, ?> response) {
        if (cause instanceof InvalidStatusException statusError) {
            String reason = response.statusMessage();
            return new ControllerStatusException(statusError.actualStatus(), reason == null ? "" : reason);
        }
        return cause;
    }

    String description() {
        return description;
    }

    GrpcStatus status() {
        return status;
    }
}
