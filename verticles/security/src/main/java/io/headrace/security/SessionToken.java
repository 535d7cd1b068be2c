/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import java.util.UUID;

/**
 * A verified browser session token. The caller must check separately that the user has not logged out.
 *
 * @param id identifies the session across token renewals
 * @param endMillis the time at which the session ends regardless of activity, in epoch milliseconds
 * @param text the signed token, which is a secret
 */
public record SessionToken(UUID id, Principal principal, long endMillis, String text) {
    /** Redacted to keep the token out of logs. */
    @Override
    public String toString() {
        return "session of " + principal.id();
    }
}
