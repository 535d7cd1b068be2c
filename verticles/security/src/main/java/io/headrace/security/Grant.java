/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

/**
 * Grants a level on all resources that match a pattern.
 *
 * @param pattern matched against the entire resource name; {@code *} matches zero or more characters, including slashes
 */
public record Grant(String pattern, Level level) {
    private static final char WILDCARD = '*';

    /** Returns this grant without the permission to append. */
    Grant fallback() {
        return new Grant(pattern, level.withoutAppend());
    }

    boolean appliesTo(Resource resource) {
        return matches(pattern, resource.name());
    }

    /** Runs in O(pattern length * text length) for any pattern. */
    private static boolean matches(String pattern, String text) {
        int p = 0;
        int t = 0;
        // Backtracking point after the last wildcard, used on a mismatch.
        int afterStar = -1;
        int retry = 0;
        while (t < text.length()) {
            if (p < pattern.length() && pattern.charAt(p) == WILDCARD) {
                p++;
                afterStar = p;
                retry = t;
            } else if (p < pattern.length() && pattern.charAt(p) == text.charAt(t)) {
                p++;
                t++;
            } else if (afterStar >= 0) {
                p = afterStar;
                retry++;
                t = retry;
            } else {
                return false;
            }
        }
        while (p < pattern.length() && pattern.charAt(p) == WILDCARD) {
            p++;
        }
        return p == pattern.length();
    }

    /** Returns this grant in accounts file syntax. */
    @Override
    public String toString() {
        return pattern + "," + level;
    }
}
