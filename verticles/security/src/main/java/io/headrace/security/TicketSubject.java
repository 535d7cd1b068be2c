/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import java.nio.ByteBuffer;
import java.util.UUID;

/**
 * A user of an application, to whom its backend issues tickets. The derivation of the keys is a durable format.
 *
 * @param issuer the {@linkplain Principal#id ID} of the backend
 * @param name the user's ID among those of this issuer, or empty if the ticket names none
 */
public record TicketSubject(String issuer, String name) {
    /** Returns the key under which the last revocation of this subject's tickets is stored. */
    public UUID revocationKey() {
        return key("revocation");
    }

    /** Returns the key of the time until which this subject gets no new tickets. */
    public UUID blockKey() {
        return key("block");
    }

    private UUID key(String purpose) {
        ByteBuffer hash = ByteBuffer.wrap(TicketHolder.sha256(purpose + ":" + issuer.length() + ":" + issuer + name));
        return new UUID(hash.getLong(), hash.getLong());
    }
}
