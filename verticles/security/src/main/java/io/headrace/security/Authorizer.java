/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.name.Names;
import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.record.KeySelection;
import io.headrace.security.AuditEvent.Origin;
import io.headrace.security.StoreToken.Verdict;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Makes all access decisions, and records denials and changes in the audit trail. Listeners only translate requests to
 * {@link Action}s and decisions to responses. Thread-safe and non-blocking.
 */
public final class Authorizer {
    private final AccessService access;
    private final Consumer<String> denialLog;

    /** @param denialLog receives one message per denial on the calling thread; should limit its rate */
    public Authorizer(AccessService access, Consumer<String> denialLog) {
        this.access = access;
        this.denialLog = denialLog;
    }

    /**
     * Returns whether a principal may perform an action. A denial is logged and audited.
     *
     * @param request the name of the request in its protocol; must not contain secrets
     */
    public boolean authorize(Origin origin, Principal principal, String request, Action action) {
        Permission missing = findMissing(principal, action);
        if (missing != null) {
            recordDenial(
                    AuditEvent.denied(origin, principal, request, missing),
                    principal instanceof TicketHolder ? " through this ticket" : "");
        }
        return missing == null;
    }

    /**
     * Decides whether the bearer of a delegation token may perform an operation on a segment. A denial is logged, and
     * audited unless the token only needs renewal.
     */
    public Verdict authorize(Origin origin, StoreToken token, String request, Operation operation, String segment) {
        long now = access.clock().millis();
        Verdict verdict = check(token, operation, segment, now);
        if (verdict == Verdict.ALLOWED) {
            return verdict;
        }
        if (!token.problem().isEmpty()) {
            access.audit().add(AuditEvent.loginFailed(origin, token.bearer(), token.problem()));
            logDenial(origin.address(), token.bearer(), request, token.problem());
        } else if (verdict == Verdict.RENEW) {
            logDenial(origin.address(), token.bearer(), request, "token for " + segment + " is no longer valid");
        } else {
            boolean isInternal = operation.rule() == AccessRule.CLUSTER;
            Resource resource = SegmentName.parse(segment)
                    .filter(name -> !isInternal)
                    .map(name -> Resource.ofSegments(name.scope(), name.stream()))
                    .orElse(Resource.ROOT);
            Level granted = isInternal ? Level.NONE : token.levelOf(segment, now);
            recordDenial(
                    AuditEvent.denied(
                            origin, token.bearer(), request, new Permission(resource, tokenLevel(operation)), granted),
                    "");
        }
        return verdict;
    }

    /** Decides without recording a denial, for example to detect revocation during a long-lived request. */
    public boolean isAllowed(Principal principal, Action action) {
        return findMissing(principal, action) == null;
    }

    /** Decides for a delegation token without recording a denial, at the given time in epoch milliseconds. */
    public static boolean isAllowed(StoreToken token, Operation operation, String segment, long nowMillis) {
        return check(token, operation, segment, nowMillis) == Verdict.ALLOWED;
    }

    /** Returns whether listings, search results and continuation tokens may name a resource. */
    public static boolean isVisible(Principal principal, Resource resource) {
        return Permission.read(resource).isGrantedTo(principal);
    }

    /** Returns whether decisions for a principal can depend on keys. If not, listeners need not submit each key. */
    public static boolean dependsOnKeys(Principal principal) {
        return principal instanceof TicketHolder;
    }

    /**
     * Extends an allowed action to all keys of the grant that allows it. A connection can thus remember one action for each grant,
     * however many keys it uses.
     */
    public static Action extendToGrant(Principal principal, Action action) {
        if (action.keys().equals(KeySelection.NONE)) {
            return action;
        }
        TicketGrant grant = principal instanceof TicketHolder holder ? holder.findGrant(action) : null;
        return action.withKeys(grant == null ? KeySelection.ALL : grant.keys());
    }

    /** Records that an {@linkplain Operation#isAudited audited} action was applied. */
    public void recordChange(Origin origin, Principal principal, Action action) {
        access.audit().add(change(origin, principal, action));
    }

    /** Records that an audited action may have been applied, or may be applied later. */
    public void recordInDoubt(Origin origin, Principal principal, Action action) {
        access.audit().add(change(origin, principal, action).inDoubt());
    }

    /** Issues a delegation token for the stream and the table of a name, limited to the principal's permissions. */
    public String issueStoreToken(Principal principal, String scope, String name, Level requested) {
        return access.issueStoreToken(principal, tokenLevels(principal, scope, name, requested));
    }

    @SuppressWarnings("ReferenceEquality")
    private @Nullable Permission findMissing(Principal principal, Action action) {
        if (principal == AccessService.UNRESTRICTED) {
            return null;
        }
        List<Permission> required = requiredPermissions(action);
        if (!isEligible(principal, action)) {
            return required.isEmpty() ? Permission.read(Resource.ROOT) : required.get(0);
        }
        if (principal instanceof TicketHolder holder) {
            return findMissing(holder.issuer(), action);
        }
        return switch (action.operation().rule()) {
            case CLUSTER -> required.get(0);
            case READ_OR_APPEND ->
                required.stream().anyMatch(permission -> permission.isGrantedTo(principal)) ? null : required.get(0);
            case ANY_SEGMENT_ACCESS ->
                tokenLevels(principal, action.scope(), action.name(), Level.READ_UPDATE)
                                .isEmpty()
                        ? required.get(0)
                        : null;
            default ->
                required.stream()
                        .filter(permission -> !permission.isGrantedTo(principal))
                        .findFirst()
                        .orElse(null);
        };
    }

    /** Returns whether the kind of credential permits an action. For example, a ticket must not prolong itself. */
    @SuppressWarnings("ReferenceEquality")
    private static boolean isEligible(Principal principal, Action action) {
        Operation operation = action.operation();
        if (principal instanceof TicketHolder holder) {
            return operation.requiresPermission()
                    ? holder.findGrant(action) != null
                    : operation.isPublic() || operation == Operation.USE_API;
        }
        return principal != AccessService.ANONYMOUS || operation.isPublic();
    }

    List<Permission> requiredPermissions(Action action) {
        Resource target = action.governingResource();
        Level reader = access.requiredReaderLevel();
        return switch (action.operation().rule()) {
            case PUBLIC, AUTHENTICATED -> List.of();
            case READ -> List.of(Permission.read(target));
            case APPEND -> List.of(new Permission(target, appendLevel(action)));
            case READ_OR_APPEND -> List.of(Permission.read(target), new Permission(target, appendLevel(action)));
            case UPDATE -> List.of(Permission.update(target));
            case UPDATE_SCOPE -> List.of(Permission.update(Resource.scope(action.scope())));
            case UPDATE_ROOT, CLUSTER -> List.of(Permission.update(Resource.ROOT));
            case READ_WITH_STREAMS -> withStreams(action, Permission.read(target));
            case MEMBER -> withStreams(action, new Permission(target, reader));
            case MEMBER_IN_SCOPE ->
                withStreams(
                        action, new Permission(Resource.scope(action.scope()), reader), new Permission(target, reader));
            case ANY_SEGMENT_ACCESS ->
                List.of(new Permission(target, Names.isReaderGroupStream(action.name()) ? reader : Level.READ));
        };
    }

    /** An append to an internal stream would change watermarks, a reader group or a table. */
    private static Level appendLevel(Action action) {
        return Names.isUserName(action.name()) ? Level.APPEND : Level.READ_UPDATE;
    }

    private static List<Permission> withStreams(Action action, Permission... others) {
        return Stream.concat(Stream.of(others), action.streams().stream().map(Permission::read))
                .toList();
    }

    private static Verdict check(StoreToken token, Operation operation, String segment, long nowMillis) {
        if (operation.rule() == AccessRule.CLUSTER) {
            return token.checkCluster(nowMillis);
        }
        if (operation.rule() == AccessRule.UPDATE_ROOT && !token.mayUpdateRoot()) {
            return Verdict.DENIED;
        }
        Verdict verdict = token.check(segment, tokenLevel(operation), nowMillis);
        return verdict == Verdict.DENIED && operation.rule() == AccessRule.READ_OR_APPEND
                ? token.check(segment, Level.APPEND, nowMillis)
                : verdict;
    }

    private static Level tokenLevel(Operation operation) {
        return switch (operation.rule()) {
            case READ, READ_OR_APPEND -> Level.READ;
            case APPEND -> Level.APPEND;
            case UPDATE, UPDATE_ROOT, CLUSTER -> Level.READ_UPDATE;
            default -> throw new IllegalArgumentException("a delegation token cannot authorize " + operation);
        };
    }

    private Map<Resource, Level> tokenLevels(Principal principal, String scope, String name, Level requested) {
        Map<Resource, Level> levels = new HashMap<>();
        for (String stream : List.of(name, Names.tableStream(name))) {
            Level granted = segmentLevel(principal, scope, stream, access.requiredReaderLevel())
                    .intersect(requested);
            if (granted != Level.NONE) {
                levels.put(Resource.stream(scope, stream), granted);
            }
        }
        return levels;
    }

    /**
     * Returns a principal's current level on the segments of a stream or table. Readers record their positions in the
     * group's state stream, so permission to read with a group implies write access to that stream.
     *
     * @param stream the stream name as it appears in segment names
     */
    static Level segmentLevel(Principal principal, String scope, String stream, Level readerLevel) {
        if (!isSimpleName(scope) || !isSimpleName(stream)) {
            return Level.NONE;
        }
        if (Names.isReaderGroupStream(stream)) {
            return principal.levelOf(Resource.resolveStream(scope, stream)).allows(readerLevel)
                    ? Level.READ_UPDATE
                    : Level.NONE;
        }
        Level level = principal.levelOf(Resource.ofSegments(scope, stream));
        return Names.isUserName(stream) ? level : level.withoutAppend();
    }

    /**
     * Tokens match segments by name prefix, so an empty name or a separator could match another resource. The stream
     * naming rules would be too strict here, because the schema registry uses its own table names.
     */
    private static boolean isSimpleName(String text) {
        return !text.isEmpty() && text.indexOf('/') < 0 && text.indexOf(':') < 0;
    }

    private static AuditEvent change(Origin origin, Principal principal, Action action) {
        return AuditEvent.changed(origin, principal, action.operation().auditName(), action.target());
    }

    private void recordDenial(AuditEvent denial, String logSuffix) {
        access.audit().add(denial);
        logDenial(
                denial.address(),
                new BudgetOwner(denial.principal(), denial.subject()).toString(),
                denial.operation(),
                "requires " + denial.required() + " on " + denial.resource() + ", has " + denial.actual() + logSuffix);
    }

    private void logDenial(String address, String principal, String request, String reason) {
        denialLog.accept(
                "Permission denied for " + principal + " calling " + request + " from " + address + ": " + reason);
    }
}
