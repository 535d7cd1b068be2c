/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** A parsed delegation token, which authorizes requests to segment stores. */
public final class StoreToken {
    /** Allows all requests. Used when security is disabled. */
    static final StoreToken ALLOW_ALL = new StoreToken(
            List.of(new Entry(Entry.ALL, Level.READ_UPDATE, () -> Level.READ_UPDATE)),
            Long.MAX_VALUE,
            AccessService.UNRESTRICTED.id(),
            () -> true);

    /** The result of an authorization check. */
    public enum Verdict {
        ALLOWED,
        /** The token no longer allows the request; the client should retry with a new token. */
        RENEW,
        DENIED
    }

    /**
     * An access level on a set of segments.
     *
     * @param name a segment name, a name prefix up to a slash, or {@link #ALL}
     * @param level the level when the token was issued
     * @param currentLevel supplies the bearer's current level
     */
    record Entry(String name, Level level, Supplier<Level> currentLevel) {
        static final String ALL = "*";

        boolean appliesTo(String segment) {
            if (name.equals(ALL)) {
                return true;
            }
            boolean endsAtBoundary = segment.length() == name.length() || name.endsWith("/");
            return segment.startsWith(name) && (endsAtBoundary || segment.charAt(name.length()) == '/');
        }
    }

    private final List<Entry> entries;
    private final long expiresMillis;
    private final Verdict defaultVerdict;
    private final String problem;
    private final String bearer;
    private final BooleanSupplier mayUpdateRoot;

    /**
     * Creates a valid token.
     *
     * @param expiresMillis the expiry time in epoch milliseconds, or {@link Long#MAX_VALUE} for no expiry
     * @param bearer see {@link #bearer()}
     * @param mayUpdateRoot supplies whether the bearer is currently an administrator
     */
    StoreToken(List<Entry> entries, long expiresMillis, String bearer, BooleanSupplier mayUpdateRoot) {
        this(entries, expiresMillis, Verdict.DENIED, "", bearer, mayUpdateRoot);
    }

    private StoreToken(
            List<Entry> entries,
            long expiresMillis,
            Verdict defaultVerdict,
            String problem,
            String bearer,
            BooleanSupplier mayUpdateRoot) {
        this.entries = List.copyOf(entries);
        this.expiresMillis = expiresMillis;
        this.defaultVerdict = defaultVerdict;
        this.problem = problem;
        this.bearer = bearer;
        this.mayUpdateRoot = mayUpdateRoot;
    }

    /** Creates a token that grants no access. */
    static StoreToken invalid(InvalidTokenException cause) {
        return new StoreToken(
                List.of(),
                Long.MAX_VALUE,
                cause.isRenewable() ? Verdict.RENEW : Verdict.DENIED,
                String.valueOf(cause.getMessage()),
                AccessService.ANONYMOUS.id(),
                () -> false);
    }

    /** Returns the {@link Principal#id} of the principal that the token was issued to. */
    public String bearer() {
        return bearer;
    }

    boolean mayUpdateRoot() {
        return mayUpdateRoot.getAsBoolean();
    }

    /** Returns the reason why the token is invalid, or an empty string if it is valid. */
    public String problem() {
        return problem;
    }

    /**
     * Authorizes a request.
     *
     * @param segment the name of the target segment
     * @param nowMillis the current time in epoch milliseconds
     */
    public Verdict check(String segment, Level required, long nowMillis) {
        boolean wasAllowed = false;
        for (Entry entry : entries) {
            if (entry.level().allows(required) && entry.appliesTo(segment)) {
                if (nowMillis < expiresMillis && entry.currentLevel().get().allows(required)) {
                    return Verdict.ALLOWED;
                }
                wasAllowed = true;
            }
        }
        return wasAllowed ? Verdict.RENEW : defaultVerdict;
    }

    /** Returns the level that this token currently grants on a segment. */
    public Level levelOf(String segment, long nowMillis) {
        return Stream.of(Level.READ_UPDATE, Level.READ_APPEND, Level.APPEND, Level.READ)
                .filter(level -> check(segment, level, nowMillis) == Verdict.ALLOWED)
                .findFirst()
                .orElse(Level.NONE);
    }

    /**
     * Authorizes a request that is restricted to cluster processes and admin tools.
     *
     * @param nowMillis the current time in epoch milliseconds
     */
    public Verdict checkCluster(long nowMillis) {
        return check("", Level.READ_UPDATE, nowMillis);
    }
}
