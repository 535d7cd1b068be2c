/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import java.nio.charset.StandardCharsets;
import java.util.UUID;

/**
 * Somebody who may log in.
 *
 * @param name of the user, without a colon
 * @param version changes with the password, and tells nothing of it to whoever lacks the salt of its hash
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

    String line() {
        return name + ":" + password.text() + ":" + grants;
    }
}
