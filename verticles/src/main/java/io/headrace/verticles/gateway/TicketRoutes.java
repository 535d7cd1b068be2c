/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.codecs.name.Names;
import io.headrace.codecs.record.KeySelection;
import io.headrace.formats.EventFilter;
import io.headrace.formats.JsonBody;
import io.headrace.formats.ProblemException;
import io.headrace.security.AccessService;
import io.headrace.security.Action;
import io.headrace.security.Operation;
import io.headrace.security.Principal;
import io.headrace.security.Quota;
import io.headrace.security.Ticket;
import io.headrace.security.TicketGrant;
import io.headrace.security.TicketSubject;
import io.headrace.security.TicketTarget;
import io.headrace.verticles.gateway.AdminApi.ApiResponse;
import io.vertx.core.Future;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** Issues and revokes the tickets that a backend passes to its web pages. */
final class TicketRoutes {
    private static final String LIFETIME = "lifetime";
    private static final String SUBJECT = "subject";
    private static final String QUOTA = "quota";
    private static final String ISSUER = "issuer";
    private static final String GRANTS = "grants";
    private static final String STREAM = "stream";
    private static final String TABLE = "table";
    private static final String ALLOW = "allow";
    private static final String READ = "read";
    private static final String WRITE = "write";
    private static final Set<String> GRANT_FIELDS =
            Set.of(STREAM, TABLE, ALLOW, "key", "keyBase64", "keyPrefix", "keyPrefixBase64");

    private static final long DEFAULT_LIFETIME_SECONDS = 300;
    static final long MAX_LIFETIME_SECONDS = 3_600;
    private static final long MAX_BLOCK_SECONDS = 86_400;
    private static final int MAX_GRANTS = 32;

    private final GatewayCommandSender partitions;
    private final TicketTargetMonitor targets;
    private final LogoutMonitor logouts;

    TicketRoutes(GatewayCommandSender partitions, TicketTargetMonitor targets, LogoutMonitor logouts) {
        this.partitions = partitions;
        this.targets = targets;
        this.logouts = logouts;
    }

    void mount(AdminApi api, ApiRouter router) {
        api.route(router, HttpMethod.POST, "/v1/tickets", Operation.ISSUE_TICKET, this::issue);
        api.route(router, HttpMethod.DELETE, "/v1/tickets", Operation.REVOKE_OWN_TICKETS, this::revoke);
        api.route(
                router,
                HttpMethod.POST,
                "/v1/scopes/:scope/streams/:stream/tickets",
                Operation.ISSUE_TICKET,
                this::issueForStream);
    }

    private Future<ApiResponse> issue(RoutingContext context) {
        JsonBody body = AdminApi.body(context).allowOnly(Set.of(LIFETIME, SUBJECT, QUOTA, GRANTS));
        long seconds = lifetime(body);
        String subject = body.textOr(SUBJECT, "");
        Quota quota = parseQuota(body, subject);
        List<TicketGrant> grants =
                body.objects(GRANTS).stream().map(TicketRoutes::parseGrant).toList();
        if (grants.isEmpty() || grants.size() > MAX_GRANTS) {
            throw body.badField(GRANTS, "must have 1 to " + MAX_GRANTS + " elements, got " + grants.size());
        }
        if (subject.isEmpty()
                && grants.stream()
                        .anyMatch(grant -> grant.mayWrite() && !grant.target().isTable())) {
            throw body.badField(SUBJECT, "is required to write to a stream; pass the ID of the ticket's user");
        }
        grants.forEach(grant -> authorize(context, grant));
        TicketSubject holder =
                new TicketSubject(HttpAuthHandler.principalOf(context).id(), subject);
        return Future.all(grants.stream().map(this::bind).toList())
                .compose(bound -> logouts.admit(holder)
                        .map(revocation -> sign(context, subject, quota, revocation, bound.list(), seconds)));
    }

    private Future<ApiResponse> issueForStream(RoutingContext context) {
        TicketGrant grant = TicketGrant.readStream(AdminApi.scope(context), context.pathParam(STREAM));
        authorize(context, grant);
        long seconds = lifetime(AdminApi.body(context).allowOnly(Set.of(LIFETIME)));
        return bind(grant).map(bound -> sign(context, "", Quota.UNLIMITED, 0, List.of(bound), seconds));
    }

    @SuppressWarnings("ReferenceEquality")
    private Future<ApiResponse> revoke(RoutingContext context) {
        AccessService access = HttpAuthHandler.access(context);
        if (access == AccessService.OPEN) {
            throw ProblemException.badRequest(
                    "cannot revoke tickets because security is disabled; start the server with --security on");
        }
        Principal caller = HttpAuthHandler.principalOf(context);
        String issuer = QueryParameters.get(context, ISSUER, caller.id());
        String subject = AdminApi.parameter(context, SUBJECT);
        boolean isOwn = issuer.equals(caller.id());
        Action action = (isOwn ? Operation.REVOKE_OWN_TICKETS : Operation.REVOKE_TICKETS).on(issuer, subject);
        HttpAuthHandler.require(context, action);
        if (subject.isEmpty()) {
            throw ProblemException.badField(SUBJECT, "is required; pass the ID of the tickets' user");
        }
        if (!isOwn && !isPossibleIssuer(access, issuer)) {
            throw ProblemException.badField(
                    ISSUER, "must be user:NAME of an existing account, or token:NAME, got \"" + issuer + "\"");
        }
        long blockMillis = TimeUnit.SECONDS.toMillis(QueryParameters.positive(context, "block", MAX_BLOCK_SECONDS, 0));
        return HttpAuthHandler.auditChange(
                        context,
                        action,
                        logouts.revoke(
                                caller, new TicketSubject(issuer, subject), blockMillis, partitions.featureLevel()))
                .map(ApiResponse.ok(JsonObject.of(ISSUER, issuer, SUBJECT, subject)));
    }

    /** A mistyped issuer must not look like a successful revocation. */
    private static boolean isPossibleIssuer(AccessService access, String id) {
        return id.startsWith("token:")
                || (id.startsWith("user:") && access.accounts().containsKey(id.substring("user:".length())));
    }

    private static long lifetime(JsonBody body) {
        return body.has(LIFETIME) ? body.number(LIFETIME, 1, MAX_LIFETIME_SECONDS) : DEFAULT_LIFETIME_SECONDS;
    }

    private static Quota parseQuota(JsonBody body, String subject) {
        JsonBody quota = body.object(QUOTA);
        if (quota == null) {
            return Quota.UNLIMITED;
        }
        if (subject.isEmpty()) {
            throw body.badField(SUBJECT, "is required for a quota; pass the ID of the ticket's user");
        }
        JsonBody limits = quota.allowOnly(Set.of("in", "out", "connections"));
        return new Quota(limit(limits, "in"), limit(limits, "out"), limit(limits, "connections"), Long.MAX_VALUE);
    }

    private static long limit(JsonBody quota, String name) {
        return quota.has(name) ? quota.number(name, 1, Long.MAX_VALUE) : Long.MAX_VALUE;
    }

    private static TicketGrant parseGrant(JsonBody grant) {
        Set<String> allowed = grant.allowOnly(GRANT_FIELDS).has(ALLOW) ? grant.texts(ALLOW) : Set.of(READ);
        if (allowed.isEmpty() || !Set.of(READ, WRITE).containsAll(allowed)) {
            throw grant.badField(ALLOW, "must contain read, write or both, got " + allowed);
        }
        KeySelection keys = EventFilter.parseKeys(grant);
        if (keys != null && !keys.bytes().hasRemaining()) {
            // Probably a missing user ID, which must not expose every user's keys.
            throw grant.badField(keys.isPrefix() ? "keyPrefix" : "key", "must not be empty; omit it to allow all keys");
        }
        return new TicketGrant(
                parseTarget(grant),
                keys == null ? KeySelection.ALL : keys,
                allowed.contains(READ),
                allowed.contains(WRITE));
    }

    private static TicketTarget parseTarget(JsonBody grant) {
        boolean isTable = grant.has(TABLE);
        if (isTable == grant.has(STREAM)) {
            throw grant.badField(STREAM, "or table is required, but not both");
        }
        String field = isTable ? TABLE : STREAM;
        String[] parts = grant.text(field).split("/", -1);
        if (parts.length != 2 || !Names.isScopeName(parts[0]) || !Names.isUserName(parts[1])) {
            throw grant.badField(field, "must be SCOPE/NAME, got \"" + grant.text(field) + "\"");
        }
        return new TicketTarget(isTable, parts[0], parts[1], "");
    }

    private static void authorize(RoutingContext context, TicketGrant grant) {
        grant.actions().forEach(action -> HttpAuthHandler.require(context, action));
    }

    private Future<TicketGrant> bind(TicketGrant grant) {
        return targets.describe(grant.target()).map(found -> {
            if (!found.hasKeys() && !grant.keys().equals(KeySelection.ALL)) {
                throw ProblemException.badRequest("cannot limit a ticket to keys of " + grant.target()
                        + ", because it stores none; use a stream with the format records");
            }
            if (!found.separatesKeys() && grant.readsStreamByKey()) {
                throw new ProblemException(412, TicketTargetMonitor.describeUncheckedAppends(grant.target()));
            }
            return grant.boundTo(found.id());
        });
    }

    private static ApiResponse sign(
            RoutingContext context,
            String subject,
            Quota quota,
            long lastRevocation,
            List<TicketGrant> grants,
            long seconds) {
        AccessService access = HttpAuthHandler.access(context);
        Ticket ticket = access.issueTicket(
                HttpAuthHandler.principalOf(context),
                subject,
                quota,
                lastRevocation,
                grants,
                access.clock().millis() + TimeUnit.SECONDS.toMillis(seconds));
        if (ticket.text().length() > Ticket.MAX_LENGTH) {
            throw ProblemException.badRequest("ticket must be at most " + Ticket.MAX_LENGTH + " characters, got "
                    + ticket.text().length() + "; use fewer grants or shorter keys");
        }
        return ApiResponse.created(
                new JsonObject().put("ticket", ticket.text()).put("expires", ticket.expiresMillis()));
    }
}
