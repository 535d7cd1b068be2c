/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.s3;

import java.io.IOException;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.awscore.exception.AwsServiceException;

/** Signals a failed S3 request. */
final class S3RequestException extends IOException {
    private static final long serialVersionUID = 1L;

    static final int FORBIDDEN = 403;
    static final int NOT_FOUND = 404;
    static final int RANGE_NOT_SATISFIABLE = 416;
    static final int NOT_IMPLEMENTED = 501;

    /** The HTTP status, or 0 if no response was received. */
    private final int status;

    /** The S3 error code, or an empty string. */
    private final String code;

    S3RequestException(Throwable cause) {
        super(cause.getMessage(), cause);
        if (cause instanceof AwsServiceException service) {
            AwsErrorDetails details = service.awsErrorDetails();
            this.status = service.statusCode();
            this.code = details == null || details.errorCode() == null ? "" : details.errorCode();
        } else {
            this.status = 0;
            this.code = "";
        }
    }

    int status() {
        return status;
    }

    String code() {
        return code;
    }

    /**
     * Returns whether a conditional write failed, either because the object exists or because the server temporarily
     * could not evaluate the condition.
     */
    boolean isConditionFailed() {
        return status == 412 || status == 409;
    }
}
