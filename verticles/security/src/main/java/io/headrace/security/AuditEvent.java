/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

/**
 * Something that an administrator may want to look up later. It has no secrets. What there is nothing to say about is empty.
 *
 * @param principal as {@link Principal#id} has it; of a login that was refused, the user if there is one of that name
 * @param face where it happened; empty for logins, which count for all faces
 * @param address of the client, without its port
 * @param operation a procedure, command or request, by its name
 * @param resource that the operation was about
 * @param needed level that the operation needs
 * @param present level that the principal had
 * @param reason why a login was refused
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

    /** What has happened. */
    public enum Kind {
        LOGIN,
        LOGIN_REFUSED,
        /** Somebody has asked for more than he may do. */
        REFUSED,
        /** A scope, stream, reader group or table was created, changed or deleted; or an account, or a key. */
        CHANGED,
        /** Somebody has asked for such a change, and no answer came. It may have been made, or be made later. */
        IN_DOUBT
    }

    /** Clients choose some of the texts, and must not fill the trail with them. */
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
     * Where a client has come in.
     *
     * @param face that it speaks to, such as {@link #CONTROLLER}
     * @param address without the port
     */
    public record Origin(String face, String address) {
        public static final String CONTROLLER = "controller";
        public static final String STORE = "store";
        public static final String HTTP = "http";

        /** Nobody has come in: a file has changed. */
        static final Origin FILES = new Origin("files", "");
    }

    /** Somebody has logged in. */
    public static AuditEvent login(Origin from, Principal by) {
        return new AuditEvent(Kind.LOGIN, by.id(), "", from.address, "", "", "", "", "");
    }

    /**
     * Somebody could not log in.
     *
     * @param user see {@link RefusedException#user}
     */
    public static AuditEvent loginRefused(Origin from, String user, String reason) {
        return new AuditEvent(Kind.LOGIN_REFUSED, user, from.face, from.address, "", "", "", "", reason);
    }

    /** Somebody may not do something. */
    public static AuditEvent refused(Origin from, Principal by, String operation, Permission needed) {
        return refused(from, by.id(), operation, needed, by.levelOf(needed.resource()));
    }

    /** As the other, for somebody who is known by a token. */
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

    /** Somebody has changed something, and not only data. */
    public static AuditEvent changed(Origin from, Principal by, String operation, Resource resource) {
        return new AuditEvent(Kind.CHANGED, by.id(), from.face, from.address, operation, resource.name(), "", "", "");
    }

    /** This change, if nobody knows whether it is made. */
    public AuditEvent inDoubt() {
        return new AuditEvent(Kind.IN_DOUBT, principal, face, address, operation, resource, needed, present, reason);
    }

    /** Somebody has changed a file that access control works with; nothing tells who. */
    static AuditEvent changedFile(String operation, String what) {
        return new AuditEvent(Kind.CHANGED, "", Origin.FILES.face, "", operation, what, "", "", "");
    }
}
