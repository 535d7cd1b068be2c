/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import java.nio.charset.StandardCharsets;
import java.util.UUID;

/**
 * A user account.
 *
 * @param name the username; must not contain ':'
 * @param version changes whenever the password does; reveals nothing about the password without the salt
 */
record Account(String name, PasswordHash password, Grants grants, String version) {
    Account(String name, PasswordHash password, Grants grants) {
        this(
                name,
                password,
                grants,
                UUID.nameUUIDFromBytes(password.text().getBytes(StandardCharsets.US_ASCII))
                        .toString());
    }

    String toLine() {
        return name + ":" + password.text() + ":" + grants;
    }
}
