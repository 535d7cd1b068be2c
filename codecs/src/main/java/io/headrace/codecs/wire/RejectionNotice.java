/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.wire;

import io.headrace.codecs.wire.FailureReply.AuthTokenCheckFailed;
import org.jspecify.annotations.Nullable;

/**
 * Tells a writer that the content of its request is not allowed. Like a {@link DamageNotice}, it is sent as the text of
 * {@link AuthTokenCheckFailed}: after any other reply, a Pravega writer would reconnect and resend the same bytes.
 */
public final class RejectionNotice {
    private static final String PREFIX = "write rejected: ";

    private RejectionNotice() {}

    /** Returns the reply for a request that has changed nothing. */
    public static Reply toReply(long requestId, String segment, String problem) {
        return new AuthTokenCheckFailed(
                requestId, PREFIX + "segment " + segment + ": " + problem, AuthTokenCheckFailed.UNSPECIFIED);
    }

    /** Returns the message of a notice, or null for any other reply. */
    public static @Nullable String messageOf(Reply reply) {
        return reply instanceof AuthTokenCheckFailed failed
                        && failed.serverStackTrace().startsWith(PREFIX)
                ? failed.serverStackTrace()
                : null;
    }
}
