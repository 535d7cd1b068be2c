/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams.api;

/**
 * Defines how much data a stream retains.
 *
 * @param min the minimum to retain, in milliseconds or bytes
 * @param max the limit, in milliseconds or bytes, above which data is deleted even if subscribers have not read it;
 *     {@link Long#MAX_VALUE} for no limit
 */
public record RetentionPolicy(Type type, long min, long max) {

    /** The retention criterion. Persisted by ordinal; do not reorder. */
    public enum Type {
        TIME,
        SIZE
    }
}
