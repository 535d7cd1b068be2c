/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import io.headrace.codecs.flow.BudgetOwner;
import java.time.InstantSource;

/** An authenticated identity. Permissions are looked up on every check, so changes take effect immediately. */
public interface Principal {
    /** The principal ID of cluster processes. */
    String NODE = "node";

    /** Returns the ID used in logs: {@code user:NAME}, {@code token:NAME}, {@code node} or {@code anybody}. */
    String id();

    /**
     * Returns the owner of the capacity that this principal uses.
     *
     * @param address the client's network address, which identifies a client that has not logged in
     */
    @SuppressWarnings("ReferenceEquality")
    default BudgetOwner owner(String address) {
        return this == AccessService.ANONYMOUS || this == AccessService.UNRESTRICTED
                ? BudgetOwner.ofAddress(address)
                : BudgetOwner.ofAccount(id());
    }

    /** Returns the limits that a ticket sets for its subject, in addition to the quota of the account. */
    default Quota subjectQuota() {
        return Quota.UNLIMITED;
    }

    /** Returns this principal's current access level on a resource. */
    Level levelOf(Resource resource);

    /**
     * Returns the expiry time of the credentials in epoch milliseconds, or {@link Long#MAX_VALUE} if they do not
     * expire.
     */
    default long expiresMillis() {
        return Long.MAX_VALUE;
    }

    /** Returns whether {@link #expiresMillis} has passed, with no allowance for clock skew. */
    default boolean isExpired(InstantSource clock) {
        return clock.millis() >= expiresMillis();
    }

    /**
     * Returns the version of the password or claim rules used to authenticate, or an empty string if neither applies.
     * Delegation tokens become invalid when this version changes.
     */
    default String loginVersion() {
        return "";
    }

    /** Returns the name under which streams know a producer that this principal is authorized to use. */
    default String producerName(String requested) {
        return requested;
    }
}
