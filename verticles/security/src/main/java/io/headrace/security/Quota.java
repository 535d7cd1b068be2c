/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

/**
 * How much somebody may use of each port of a server.
 *
 * @param in bytes per second that he may send; {@link Long#MAX_VALUE} for any number, here as in the others
 * @param out bytes per second that he may be sent
 * @param connections that he may have at a time
 * @param streams how many a scope may have for him to create another one in it
 */
public record Quota(long in, long out, long connections, long streams) {
    public static final Quota UNLIMITED = new Quota(Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE);
}
