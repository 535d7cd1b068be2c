/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.codecs.wire.AttributeLifetime;
import io.headrace.codecs.wire.SessionAttribute;
import java.time.Duration;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Identifies one session of a reader. The group state stores it as {@code name~timeoutMillis~session}. Reader names
 * cannot contain a tilde, so these IDs differ from those of readers without a session, such as the Pravega client's.
 *
 * <p>The session has a leading zero, without which members of version 0.4.0 would store a heartbeat instead of renewing a lease.
 *
 * @param name the name that the application chose
 * @param session a random number that distinguishes sessions with the same name; see {@link #newSession}
 */
record MemberId(String name, Duration timeout, long session) {

    private static final Pattern FORMAT = Pattern.compile("([^~]+)~([1-9][0-9]{0,8})~([0-9a-f]{1,16})");

    /** Returns a random session number. It leaves room for the leading zero, even after many increments. */
    static long newSession(Random random) {
        return random.nextLong() >>> 5;
    }

    /** Returns whether an ID from the group state has a session. Faster than {@link #parse}. */
    static boolean hasSession(String id) {
        return id.indexOf('~') >= 0;
    }

    UUID leaseAttribute(boolean isRenewal) {
        return new SessionAttribute(isRenewal, (int) timeout.toMillis(), session).id();
    }

    /** Parses an ID from the group state. Returns empty for a reader without a session. */
    static Optional<MemberId> parse(String id) {
        Matcher parts = FORMAT.matcher(id);
        return parts.matches()
                ? Optional.of(new MemberId(
                        parts.group(1),
                        Duration.ofMillis(Long.parseLong(parts.group(2))),
                        Long.parseUnsignedLong(parts.group(3), 16)))
                : Optional.empty();
    }

    /** Returns the reader name for any ID in the group state. */
    static String nameOf(String id) {
        return parse(id).map(MemberId::name).orElse(id);
    }

    /** Returns the writer ID under which a session appends its commit decisions; see {@link OutputCommitter}. */
    static UUID commitWriter(long session) {
        return new UUID(AttributeLifetime.RESERVED_PREFIX, session);
    }

    @Override
    public String toString() {
        return name + '~' + timeout.toMillis() + "~0" + Long.toHexString(session);
    }
}
