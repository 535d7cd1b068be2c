/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

/**
 * An audit trail entry. Contains no secrets. Fields that do not apply are empty.
 *
 * @param principal the ID from {@link Principal#id}; for a failed login, the user's ID if the account exists
 * @param face the listener that received the request; empty for logins, which apply to all listeners
 * @param address the client address, without the port
 * @param operation the name of the procedure, command or request
 * @param resource the target of the operation
 * @param needed the level that the operation requires
 * @param present the level that the principal had
 * @param reason the reason for a failed login
 */
public record AuditEvent(
        Kind kind,
        String principal,
        String face,
        String address,
        String operation,
        String resource,
        String needed,
        String present,
        String reason) {

    /** The event type. */
    public enum Kind {
        LOGIN,
        LOGIN_REFUSED,
        /** An operation was denied for lack of permission. */
        REFUSED,
        /** A scope, stream, reader group, table, account or key was created, updated or deleted. */
        CHANGED,
        /** A change was requested, but its outcome is unknown. It may have been applied, or may be applied later. */
        IN_DOUBT
    }

    /** Limits client-controlled fields so that clients cannot flood the audit trail. */
    private static final int MOST_CHARACTERS = 600;

    public AuditEvent {
        principal = cut(principal);
        operation = cut(operation);
        resource = cut(resource);
    }

    private static String cut(String text) {
        return text.length() <= MOST_CHARACTERS ? text : text.substring(0, MOST_CHARACTERS) + "...";
    }

    /**
     * The origin of a request.
     *
     * @param face the listener, such as {@link #CONTROLLER}
     * @param address the client address, without the port
     */
    public record Origin(String face, String address) {
        public static final String CONTROLLER = "controller";
        public static final String STORE = "store";
        public static final String HTTP = "http";

        /** The origin of file changes, which involve no client. */
        static final Origin FILES = new Origin("files", "");
    }

    /** Creates an event for a successful login. */
    public static AuditEvent login(Origin from, Principal by) {
        return new AuditEvent(Kind.LOGIN, by.id(), "", from.address, "", "", "", "", "");
    }

    /**
     * Creates an event for a failed login.
     *
     * @param user see {@link RefusedException#user}
     */
    public static AuditEvent loginRefused(Origin from, String user, String reason) {
        return new AuditEvent(Kind.LOGIN_REFUSED, user, from.face, from.address, "", "", "", "", reason);
    }

    /** Creates an event for a denied operation. */
    public static AuditEvent refused(Origin from, Principal by, String operation, Permission needed) {
        return refused(from, by.id(), operation, needed, by.levelOf(needed.resource()));
    }

    /** Creates an event for a denied operation by the bearer of a delegation token. */
    public static AuditEvent refused(Origin from, String by, String operation, Permission needed, Level present) {
        return new AuditEvent(
                Kind.REFUSED,
                by,
                from.face,
                from.address,
                operation,
                needed.resource().name(),
                needed.level().name(),
                present.name(),
                "");
    }

    /** Creates an event for an administrative change. */
    public static AuditEvent changed(Origin from, Principal by, String operation, Resource resource) {
        return new AuditEvent(Kind.CHANGED, by.id(), from.face, from.address, operation, resource.name(), "", "", "");
    }

    /** Returns a copy of this event for a change whose outcome is unknown. */
    public AuditEvent inDoubt() {
        return new AuditEvent(Kind.IN_DOUBT, principal, face, address, operation, resource, needed, present, reason);
    }

    /** Creates an event for a modified security file. The principal is unknown. */
    static AuditEvent changedFile(String operation, String what) {
        return new AuditEvent(Kind.CHANGED, "", Origin.FILES.face, "", operation, what, "", "", "");
    }
}
