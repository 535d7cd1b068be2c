/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

/**
 * A stream or table that a ticket names.
 *
 * @param id the ID that it had when the ticket was issued, or empty until it has been looked up
 */
public record TicketTarget(boolean isTable, String scope, String name, String id) {
    /** Returns this target with another ID. */
    public TicketTarget withId(String newId) {
        return new TicketTarget(isTable, scope, name, newId);
    }

    @Override
    public String toString() {
        return (isTable ? "table " : "stream ") + scope + "/" + name;
    }
}
