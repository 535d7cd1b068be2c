/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

/**
 * The per-listener usage limits of a principal. {@link Long#MAX_VALUE} means unlimited.
 *
 * @param in the maximum inbound rate, in bytes per second
 * @param out the maximum outbound rate, in bytes per second
 * @param connections the maximum number of concurrent connections
 * @param streams the stream limit per scope; the principal cannot create streams in a scope that has reached it
 */
public record Quota(long in, long out, long connections, long streams) {
    public static final Quota UNLIMITED = new Quota(Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE);
}
