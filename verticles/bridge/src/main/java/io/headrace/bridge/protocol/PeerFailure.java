/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.protocol;

/** The reason why a remote group member could not process an event. */
public final class PeerFailure extends Exception {
    private static final long serialVersionUID = 1L;

    /** Replaces control characters, because the text is logged. */
    public PeerFailure(String error) {
        super(error.replaceAll("\\p{Cc}", " "), null, false, false);
    }

    @Override
    @SuppressWarnings("OverrideThrowableToString") // Dead letters record the peer's text, not a server class name.
    public String toString() {
        return String.valueOf(getMessage());
    }
}
