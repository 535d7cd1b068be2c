/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

/** Thrown when a token is invalid, regardless of the requested operation. */
final class InvalidTokenException extends Exception {
    private static final long serialVersionUID = 1;

    private final boolean isRenewable;

    InvalidTokenException(String message, boolean isRenewable) {
        super(message, null, false, false);
        this.isRenewable = isRenewable;
    }

    /** Returns whether a new token from the controller may help, because this one was not signed with a current key. */
    boolean isRenewable() {
        return isRenewable;
    }
}
