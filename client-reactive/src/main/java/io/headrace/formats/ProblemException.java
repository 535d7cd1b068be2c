/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.formats;

import org.jspecify.annotations.Nullable;

/** Fails a request with an HTTP error status. The message is returned to the client. */
public final class ProblemException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final int status;
    private final @Nullable String field;

    /**
     * Creates an exception.
     *
     * @param status the HTTP status, from 400 to 599
     */
    public ProblemException(int status, String detail) {
        this(status, null, detail);
    }

    private ProblemException(int status, @Nullable String field, String detail) {
        super(detail, null, false, false);
        this.status = status;
        this.field = field;
    }

    public static ProblemException badRequest(String detail) {
        return new ProblemException(400, detail);
    }

    /** Creates a 400 error for an invalid field. The field name is prepended to the detail. */
    public static ProblemException badField(String field, String detail) {
        return new ProblemException(400, field, field + " " + detail);
    }

    public int status() {
        return status;
    }

    /** Returns the name of the invalid field, or null if the error is not specific to a field. */
    public @Nullable String field() {
        return field;
    }
}
