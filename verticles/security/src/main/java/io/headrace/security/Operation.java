/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import io.headrace.codecs.record.KeySelection;
import java.util.List;

/**
 * The operations that clients can request, independent of the protocol. This is the access policy: {@link Authorizer}
 * enforces it, and the table in {@code docs/operations/security.md} is generated from it.
 */
public enum Operation {
    CONNECT(
            Target.SERVER,
            AccessRule.PUBLIC,
            "Discover controllers, probe health, load the console, open a WebSocket, log in or out"),
    USE_API(Target.SERVER, AccessRule.AUTHENTICATED, "Send WebSocket requests, search, or read the API specifications"),
    MONITOR(Target.SERVER, AccessRule.READ, "Read `/health` and `/metrics`"),
    ADMINISTER(
            Target.SERVER,
            AccessRule.UPDATE,
            "Run diagnostics, verify or compact storage, or query and report mirror progress"),
    WEIGH_NODE(Target.SERVER, AccessRule.UPDATE, "Set the weight of a node", "weighNode"),
    SKIP_DAMAGE(Target.STREAM, AccessRule.UPDATE_ROOT, "Skip damaged data", "skipDamage"),
    MIRROR_STREAM(Target.STREAM, AccessRule.UPDATE_ROOT, "Mirror or restore into a stream or table", "mirrorStream"),
    MIRROR_GROUP(Target.GROUP, AccessRule.UPDATE_ROOT, "Mirror or restore into a reader group", "mirrorReaderGroup"),
    MANAGE_SEGMENTS(Target.SERVER, AccessRule.CLUSTER, "Create, delete or flush segments directly"),
    LIST_USERS(Target.ACCOUNT, AccessRule.UPDATE, "List users"),
    ADD_USER(Target.ACCOUNT, AccessRule.UPDATE, "Add a user", "addUser"),
    REMOVE_USER(Target.ACCOUNT, AccessRule.UPDATE, "Remove a user", "removeUser"),
    CHANGE_PASSWORD(Target.ACCOUNT, AccessRule.UPDATE, "Change a password", "changePassword"),
    CHANGE_PERMISSIONS(Target.ACCOUNT, AccessRule.UPDATE, "Grant or revoke any permission", "changePermissions"),
    CHANGE_QUOTA(Target.ACCOUNT, AccessRule.UPDATE, "Set or remove a quota", "changeQuota"),
    ROTATE_SIGNING_KEY(Target.ACCOUNT, AccessRule.UPDATE, "Rotate the token signing key", "rotateSigningKey"),
    LIST_SCOPES(Target.SERVER, AccessRule.READ, "List scopes"),
    READ_SCOPE(Target.SCOPE, AccessRule.READ, "Look up a scope or list its contents"),
    CREATE_SCOPE(Target.SCOPE, AccessRule.UPDATE_ROOT, "Create a scope", "createScope"),
    CONFIGURE_SCOPE(Target.SCOPE, AccessRule.UPDATE_ROOT, "Configure a scope", "configureScope"),
    DELETE_SCOPE(Target.SCOPE, AccessRule.UPDATE_ROOT, "Delete an empty scope", "deleteScope"),
    DELETE_SCOPE_RECURSIVE(
            Target.SCOPE, AccessRule.UPDATE_ROOT, "Delete a scope and its contents", "deleteScopeRecursive"),
    GET_STORE_TOKEN(Target.STREAM, AccessRule.ANY_SEGMENT_ACCESS, "Obtain a delegation token"),
    READ_STREAM(Target.STREAM, AccessRule.READ, "Read the events, watermarks or metadata of a stream"),
    ISSUE_TICKET(Target.SERVER, AccessRule.AUTHENTICATED, "Issue a ticket for operations that the caller may perform"),
    REVOKE_OWN_TICKETS(
            Target.SUBJECT,
            AccessRule.AUTHENTICATED,
            "Revoke the tickets that the caller has issued to a subject",
            "revokeTickets"),
    REVOKE_TICKETS(
            Target.SUBJECT, AccessRule.UPDATE, "Revoke the tickets of another issuer's subject", "revokeTickets"),
    LOCATE_SEGMENTS(
            Target.STREAM,
            AccessRule.READ_OR_APPEND,
            "Look up the configuration and segments of a stream over gRPC or TCP"),
    APPEND_STREAM(Target.STREAM, AccessRule.APPEND, "Append events"),
    WRITE_STREAM(
            Target.STREAM,
            AccessRule.UPDATE,
            "Write with named producers or transactions, or write timestamps or dead letters"),
    CREATE_STREAM(Target.STREAM, AccessRule.UPDATE_SCOPE, "Create a stream", "createStream"),
    UPDATE_STREAM(Target.STREAM, AccessRule.UPDATE, "Configure a stream", "updateStream"),
    SCALE_STREAM(Target.STREAM, AccessRule.UPDATE, "Scale a stream", "scale"),
    TRUNCATE_STREAM(Target.STREAM, AccessRule.UPDATE, "Truncate a stream", "truncateStream"),
    SEAL_STREAM(Target.STREAM, AccessRule.UPDATE, "Seal a stream", "sealStream"),
    DELETE_STREAM(Target.STREAM, AccessRule.UPDATE, "Delete a stream", "deleteStream"),
    ABORT_TRANSACTION(
            Target.STREAM, AccessRule.UPDATE, "Abort a transaction through the admin API", "abortTransaction"),
    REPLAY_DEAD_LETTERS(
            Target.STREAM,
            AccessRule.UPDATE,
            "Replay dead letters, which also changes their groups or writes to a target",
            "replayDeadLetters"),
    LIST_SUBSCRIBERS(Target.STREAM, AccessRule.UPDATE, "List subscribers"),
    DESCRIBE_GROUP(Target.GROUP, AccessRule.READ, "Read the configuration of a reader group"),
    READ_GROUP_LAG(Target.GROUP, AccessRule.READ_WITH_STREAMS, "Read the lag of a reader group"),
    JOIN_GROUP(Target.GROUP, AccessRule.MEMBER, "Read as a member of a reader group"),
    REMOVE_READER(Target.GROUP, AccessRule.MEMBER, "Remove a reader from its group", "removeReader"),
    CREATE_GROUP(Target.GROUP, AccessRule.MEMBER_IN_SCOPE, "Create a reader group", "createReaderGroup"),
    CREATE_GROUP_STREAM(
            Target.STREAM, AccessRule.MEMBER_IN_SCOPE, "Create the state stream of a reader group", "createStream"),
    UPDATE_GROUP(Target.GROUP, AccessRule.MEMBER_IN_SCOPE, "Reset or reconfigure a reader group", "updateReaderGroup"),
    DELETE_GROUP(Target.GROUP, AccessRule.MEMBER_IN_SCOPE, "Delete a reader group", "deleteReaderGroup"),
    READ_TABLE(Target.TABLE, AccessRule.READ, "Read the entries or metadata of a table"),
    WRITE_TABLE(Target.TABLE, AccessRule.UPDATE, "Update or remove table entries"),
    CREATE_TABLE(Target.TABLE, AccessRule.UPDATE_SCOPE, "Create a table", "createKeyValueTable"),
    DELETE_TABLE(Target.TABLE, AccessRule.UPDATE, "Delete a table", "deleteKeyValueTable");

    /** The kind of object that an operation applies to. */
    public enum Target {
        SERVER,
        ACCOUNT,
        /** A {@link TicketSubject}. Its issuer takes the place of the scope. */
        SUBJECT,
        SCOPE,
        STREAM,
        GROUP,
        TABLE
    }

    private final Target target;
    private final AccessRule rule;
    private final String description;
    private final String auditName;

    Operation(Target target, AccessRule rule, String description) {
        this(target, rule, description, "");
    }

    Operation(Target target, AccessRule rule, String description, String auditName) {
        this.target = target;
        this.rule = rule;
        this.description = description;
        this.auditName = auditName;
    }

    /** Returns this operation on the server as a whole. */
    public Action onServer() {
        return on("", "");
    }

    /** Returns this operation on a scope. */
    public Action on(String scope) {
        return on(scope, "");
    }

    /** Returns this operation on a stream, reader group or table. */
    public Action on(String scope, String name) {
        return new Action(this, scope, name, List.of(), KeySelection.ALL);
    }

    public Target target() {
        return target;
    }

    /** Returns whether the operation is allowed without authentication. */
    public boolean isPublic() {
        return rule == AccessRule.PUBLIC;
    }

    /** Returns whether the operation requires a permission, which can be revoked while it runs. */
    public boolean requiresPermission() {
        return !isPublic() && rule != AccessRule.AUTHENTICATED;
    }

    /** Returns whether the audit trail records this operation when it succeeds. Denials are always recorded. */
    public boolean isAudited() {
        return !auditName.isEmpty();
    }

    /** Returns whether the required permission is on the target's scope or the root, regardless of the target's name. */
    public boolean isAuthorizedByParent() {
        return rule == AccessRule.UPDATE_SCOPE || rule == AccessRule.UPDATE_ROOT;
    }

    AccessRule rule() {
        return rule;
    }

    String description() {
        return description;
    }

    String auditName() {
        return auditName;
    }
}
