/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.wire;

/** Thrown when a peer violates the protocol. The connection must be closed. */
public final class WireFormatException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates an exception without a stack trace, because a hostile peer can trigger any number of them and the message
     * is sufficient.
     */
    public WireFormatException(String message) {
        super(message, null, false, false);
    }
}
