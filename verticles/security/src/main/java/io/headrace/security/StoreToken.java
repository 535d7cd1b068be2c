/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import java.util.List;
import java.util.function.Supplier;

/** What a token lets its bearer do at segment stores. */
public final class StoreToken {
    /** Allows everything, for as long as nobody is asked who he is. */
    static final StoreToken ANY = new StoreToken(
            List.of(new Entry(Entry.ALL, Level.READ_UPDATE, () -> Level.READ_UPDATE)),
            Long.MAX_VALUE,
            Access.ANYBODY.id());

    /** What becomes of a request. */
    public enum Verdict {
        ALLOWED,
        /** The token allowed it once: with a new one it may go on. */
        RENEW,
        REFUSED
    }

    /**
     * A level for some segments.
     *
     * @param name of a segment, or what stands before a slash in the names of several, or {@link #ALL}
     * @param level when the token was issued
     * @param present what the bearer may do now
     */
    record Entry(String name, Level level, Supplier<Level> present) {
        static final String ALL = "*";

        boolean isAbout(String segment) {
            if (name.equals(ALL)) {
                return true;
            }
            boolean isWhole = segment.length() == name.length() || name.endsWith("/");
            return segment.startsWith(name) && (isWhole || segment.charAt(name.length()) == '/');
        }
    }

    private final List<Entry> entries;
    private final long expiresMillis;
    private final Verdict otherwise;
    private final String problem;
    private final String bearer;

    /**
     * One that allows something.
     *
     * @param expiresMillis since 1970; {@link Long#MAX_VALUE} if it does not expire
     * @param bearer see {@link #bearer()}
     */
    StoreToken(List<Entry> entries, long expiresMillis, String bearer) {
        this(entries, expiresMillis, Verdict.REFUSED, "", bearer);
    }

    private StoreToken(List<Entry> entries, long expiresMillis, Verdict otherwise, String problem, String bearer) {
        this.entries = List.copyOf(entries);
        this.expiresMillis = expiresMillis;
        this.otherwise = otherwise;
        this.problem = problem;
        this.bearer = bearer;
    }

    /** One that allows nothing. */
    static StoreToken invalid(InvalidTokenException cause) {
        return new StoreToken(
                List.of(),
                Long.MAX_VALUE,
                cause.mayBeRenewed() ? Verdict.RENEW : Verdict.REFUSED,
                String.valueOf(cause.getMessage()),
                Access.NOBODY.id());
    }

    /** Who it was issued to, as {@link Principal#id} has it. */
    public String bearer() {
        return bearer;
    }

    /** Why it allows nothing whatever is asked; empty if it may allow something. */
    public String problem() {
        return problem;
    }

    /**
     * Decides about a request.
     *
     * @param segment that it is about
     * @param nowMillis since 1970
     */
    public Verdict check(String segment, Level needed, long nowMillis) {
        boolean wasAllowed = false;
        for (Entry entry : entries) {
            if (entry.level().allows(needed) && entry.isAbout(segment)) {
                if (nowMillis < expiresMillis && entry.present().get().allows(needed)) {
                    return Verdict.ALLOWED;
                }
                wasAllowed = true;
            }
        }
        return wasAllowed ? Verdict.RENEW : otherwise;
    }

    /** What it allows now for a segment. */
    public Level levelOf(String segment, long nowMillis) {
        if (check(segment, Level.READ_UPDATE, nowMillis) == Verdict.ALLOWED) {
            return Level.READ_UPDATE;
        }
        return check(segment, Level.READ, nowMillis) == Verdict.ALLOWED ? Level.READ : Level.NONE;
    }

    /**
     * Decides about a request that only the processes of the cluster, and its administrators' tools, may make.
     *
     * @param nowMillis since 1970
     */
    public Verdict checkCluster(long nowMillis) {
        return check("", Level.READ_UPDATE, nowMillis);
    }
}
