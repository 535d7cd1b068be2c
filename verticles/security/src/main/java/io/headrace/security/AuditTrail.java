/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

/** Where the faces of a server note who has logged in, who was refused, and who has changed what. */
@FunctionalInterface
public interface AuditTrail {
    /** Forgets everything. */
    AuditTrail NONE = event -> {};

    /** Takes note of an event. May be called on any thread, and never blocks. */
    void add(AuditEvent event);
}
