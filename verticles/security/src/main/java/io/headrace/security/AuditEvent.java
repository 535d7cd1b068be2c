/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import io.headrace.codecs.flow.BudgetOwner;
import java.util.regex.Pattern;

/**
 * An audit trail entry. Contains no secrets. Fields that do not apply are empty.
 *
 * @param principal the ID from {@link Principal#id}; for a failed login, the user's ID if the account exists
 * @param subject the subject of the principal's ticket, or the {@linkplain BudgetOwner#subject subject of an owner}
 * @param listener the listener that received the request; empty for logins, which apply to all listeners
 * @param address the client address, without the port
 * @param operation the name of the procedure, command or request
 * @param resource the target of the operation
 * @param required the level that the operation requires
 * @param actual the level that the principal had
 * @param reason the reason for a failed login, or a description of the load
 */
public record AuditEvent(
        Kind kind,
        String principal,
        String subject,
        String listener,
        String address,
        String operation,
        String resource,
        String required,
        String actual,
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
        IN_DOUBT,
        /** An owner has stayed at its quota or at its share of a budget. */
        THROTTLED,
        /** An owner is among those with the most traffic or connections. */
        HEAVY_USE
    }

    /** Limits client-controlled fields so that clients cannot flood the audit trail. */
    private static final int MAX_FIELD_LENGTH = 600;

    private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]");

    public AuditEvent {
        principal = truncate(principal);
        subject = sanitize(subject);
        operation = truncate(operation);
        resource = truncate(resource);
    }

    /** Shortens a name that a client has chosen, and replaces the characters that could forge or hide text in a log. */
    public static String sanitize(String name) {
        return name.isEmpty() ? name : UNPRINTABLE.matcher(truncate(name)).replaceAll("?");
    }

    private static String truncate(String text) {
        return text.length() <= MAX_FIELD_LENGTH ? text : text.substring(0, MAX_FIELD_LENGTH) + "...";
    }

    /**
     * The origin of a request.
     *
     * @param listener the listener, such as {@link #CONTROLLER}
     * @param address the client address, without the port
     */
    public record Origin(String listener, String address) {
        public static final String CONTROLLER = "controller";
        public static final String STORE = "store";
        public static final String HTTP = "http";

        /** The origin of file changes, which involve no client. */
        static final Origin FILES = new Origin("files", "");
    }

    /** Creates an event for a successful login. */
    public static AuditEvent login(Origin origin, Principal actor) {
        return new AuditEvent(Kind.LOGIN, actor.id(), subjectOf(actor), "", origin.address, "", "", "", "", "");
    }

    /**
     * Creates an event for a failed login.
     *
     * @param user see {@link LoginFailedException#user}
     */
    public static AuditEvent loginFailed(Origin origin, String user, String reason) {
        return new AuditEvent(Kind.LOGIN_REFUSED, user, "", origin.listener, origin.address, "", "", "", "", reason);
    }

    /** Creates an event for a denied operation. */
    public static AuditEvent denied(Origin origin, Principal actor, String operation, Permission required) {
        return denied(origin, actor.id(), operation, required, actor.levelOf(required.resource()))
                .withClient(subjectOf(actor), origin.address);
    }

    /** Creates an event for a denied operation by the bearer of a delegation token. */
    public static AuditEvent denied(Origin origin, String actor, String operation, Permission required, Level actual) {
        return new AuditEvent(
                Kind.REFUSED,
                actor,
                "",
                origin.listener,
                origin.address,
                operation,
                required.resource().name(),
                required.level().name(),
                actual.name(),
                "");
    }

    /** Creates an event for an administrative change. */
    public static AuditEvent changed(Origin origin, Principal actor, String operation, Resource resource) {
        return new AuditEvent(
                Kind.CHANGED,
                actor.id(),
                subjectOf(actor),
                origin.listener,
                origin.address,
                operation,
                resource.name(),
                "",
                "",
                "");
    }

    /** Returns a copy of this event for a change whose outcome is unknown. */
    public AuditEvent inDoubt() {
        return new AuditEvent(
                Kind.IN_DOUBT, principal, subject, listener, address, operation, resource, required, actual, reason);
    }

    /** Creates a {@link Kind#THROTTLED} or {@link Kind#HEAVY_USE} event. */
    public static AuditEvent load(Kind kind, BudgetOwner owner, String description) {
        return new AuditEvent(kind, owner.account(), owner.subject(), "", "", "", "", "", "", description);
    }

    /** Returns a copy of this event with another subject and address. */
    public AuditEvent withClient(String newSubject, String newAddress) {
        return new AuditEvent(
                kind, principal, newSubject, listener, newAddress, operation, resource, required, actual, reason);
    }

    private static String subjectOf(Principal actor) {
        return actor.owner("").subject();
    }

    /** Creates an event for a modified security file. The principal is unknown. */
    static AuditEvent fileChanged(String operation, String resource) {
        return new AuditEvent(Kind.CHANGED, "", "", Origin.FILES.listener, "", operation, resource, "", "", "");
    }
}
