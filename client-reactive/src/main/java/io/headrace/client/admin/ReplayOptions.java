/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.admin;

import io.headrace.client.StreamName;
import io.reactivex.rxjava3.core.Completable;
import java.util.Optional;
import java.util.function.Function;

/**
 * Immutable options for {@link DeadLetterStream#replay}.
 *
 * <p>Build an instance from a factory method and the {@code with} methods. They throw {@link IllegalArgumentException}
 * for an invalid value.
 */
public final class ReplayOptions {

    private final Optional<StreamName> target;
    private final long limit;
    private final boolean skipInvalid;
    private final Function<StreamName, Completable> authorizer;

    private ReplayOptions(
            Optional<StreamName> target,
            long limit,
            boolean skipInvalid,
            Function<StreamName, Completable> authorizer) {
        if (limit < 1) {
            throw new IllegalArgumentException("limit must be at least 1, got " + limit);
        }
        this.target = target;
        this.limit = limit;
        this.skipInvalid = skipInvalid;
        this.authorizer = authorizer;
    }

    /** Returns the stream to write to, or empty to pass each letter to its reader group. */
    public Optional<StreamName> target() {
        return target;
    }

    /** Returns the maximum number of events to replay or skip, at least 1. */
    public long limit() {
        return limit;
    }

    /**
     * Returns whether to pass over events that are not dead letters, instead of failing. They remain in the stream,
     * but are no longer pending.
     */
    public boolean skipInvalid() {
        return skipInvalid;
    }

    /**
     * Returns the check that is called before each write, with the target or with the state stream of a letter's reader group,
     * {@code _RG} followed by the group's name. An error ends the replay before that letter. Anyone who can write to the
     * dead-letter stream can choose a letter's group, so use this when the client has more permissions than they do.
     */
    public Function<StreamName, Completable> authorizer() {
        return authorizer;
    }

    /** Returns options that replay all pending letters to their groups, and fail at any other event. */
    public static ReplayOptions defaults() {
        return new ReplayOptions(Optional.empty(), Long.MAX_VALUE, false, stream -> Completable.complete());
    }

    /** Returns a copy that writes all letters to the given stream. */
    public ReplayOptions withTarget(StreamName stream) {
        return new ReplayOptions(Optional.of(stream), limit, skipInvalid, authorizer);
    }

    /** Returns a copy that stops after the given number of events, which must be at least 1. */
    public ReplayOptions withLimit(long events) {
        return new ReplayOptions(target, events, skipInvalid, authorizer);
    }

    /** Returns a copy that passes over, or fails at, events that are not dead letters. */
    public ReplayOptions withSkipInvalid(boolean skip) {
        return new ReplayOptions(target, limit, skip, authorizer);
    }

    /** Returns a copy with the given check of each stream to be written. */
    public ReplayOptions withAuthorizer(Function<StreamName, Completable> check) {
        return new ReplayOptions(target, limit, skipInvalid, check);
    }
}
