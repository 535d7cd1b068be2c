/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

/** What somebody may do with a resource. Each level includes those before it. */
public enum Level {
    NONE,
    READ,
    READ_UPDATE;

    /** Whether this level is enough for something that needs {@code needed}. */
    public boolean allows(Level needed) {
        return compareTo(needed) >= 0;
    }
}
