/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli.text;

/** Thrown when the consumer of standard output, such as {@code head}, closes the pipe. The command exits silently. */
public final class ClosedOutputException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public ClosedOutputException() {
        super("standard output is closed", null, false, false);
    }
}
