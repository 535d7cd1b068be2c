/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

/** Records the logins, denials and administrative changes reported by listeners. */
@FunctionalInterface
public interface AuditTrail {
    /** Discards all events. */
    AuditTrail NONE = event -> {};

    /** Records an event. Thread-safe and non-blocking. */
    void add(AuditEvent event);
}
