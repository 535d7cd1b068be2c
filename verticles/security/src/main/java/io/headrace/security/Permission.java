/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

/**
 * What an operation needs.
 *
 * @param level at least
 */
public record Permission(Resource resource, Level level) {
    /** To look at it. */
    public static Permission read(Resource resource) {
        return new Permission(resource, Level.READ);
    }

    /** To change it. */
    public static Permission update(Resource resource) {
        return new Permission(resource, Level.READ_UPDATE);
    }

    /** Whether somebody has it now. */
    public boolean isOf(Principal principal) {
        return principal.levelOf(resource).allows(level);
    }

    @Override
    public String toString() {
        return level + " on " + resource;
    }
}
