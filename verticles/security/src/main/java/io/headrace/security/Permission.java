/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

/**
 * A permission required by an operation.
 *
 * @param level the minimum access level
 */
public record Permission(Resource resource, Level level) {
    /** Returns the permission to read a resource. */
    public static Permission read(Resource resource) {
        return new Permission(resource, Level.READ);
    }

    /** Returns the permission to modify a resource. */
    public static Permission update(Resource resource) {
        return new Permission(resource, Level.READ_UPDATE);
    }

    /** Returns whether the principal currently has this permission. */
    boolean isGrantedTo(Principal principal) {
        return principal.levelOf(resource).allows(level);
    }

    @Override
    public String toString() {
        return level + " on " + resource;
    }
}
