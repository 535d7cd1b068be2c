/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

/** An access level on a resource. Each level includes the preceding ones. */
public enum Level {
    NONE,
    READ,
    READ_UPDATE;

    /** Returns whether this level is at least {@code required}. */
    public boolean allows(Level required) {
        return compareTo(required) >= 0;
    }
}
