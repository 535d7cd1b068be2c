/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.function.Supplier;

/**
 * Supplies the credentials that a client authenticates with.
 *
 * <p>The client calls {@link #authorization} for every controller request, so credentials can be rotated. The call is
 * made on an event loop and must not block.
 */
@FunctionalInterface
public interface Credentials {
    /** Returns the value of the HTTP {@code Authorization} header: the scheme, a space and the credentials. */
    String authorization();

    /**
     * Returns password credentials for a user in the server's account file.
     *
     * @throws IllegalArgumentException if the username contains a colon
     */
    static Credentials password(String user, String password) {
        if (user.contains(":")) {
            throw new IllegalArgumentException("username must not contain ':'");
        }
        byte[] userAndPassword = (user + ":" + password).getBytes(StandardCharsets.UTF_8);
        String authorization = "Basic " + Base64.getEncoder().encodeToString(userAndPassword);
        return () -> authorization;
    }

    /**
     * Returns credentials that use access tokens from an OpenID Connect provider.
     *
     * @param token supplies a currently valid token; called on an event loop and must not block
     */
    static Credentials accessToken(Supplier<String> token) {
        return () -> "Bearer " + token.get();
    }
}
