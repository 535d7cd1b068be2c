/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

/** A token does not count, whatever is asked for. */
final class InvalidTokenException extends Exception {
    private static final long serialVersionUID = 1;

    private final boolean mayBeRenewed;

    InvalidTokenException(String message, boolean mayBeRenewed) {
        super(message, null, false, false);
        this.mayBeRenewed = mayBeRenewed;
    }

    /** Whether a new token from the controller may do: this one is signed, but not with a key that counts now. */
    boolean mayBeRenewed() {
        return mayBeRenewed;
    }
}
