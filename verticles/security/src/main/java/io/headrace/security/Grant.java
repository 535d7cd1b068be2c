/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

/**
 * A level for all resources that a pattern names.
 *
 * @param pattern the whole name of a resource, in which {@code *} stands for any characters, also for none and for slashes
 */
public record Grant(String pattern, Level level) {
    private static final char ANY = '*';

    boolean isAbout(Resource resource) {
        return matches(pattern, resource.name());
    }

    /** Takes at most the product of both lengths in steps, whatever the pattern. */
    private static boolean matches(String pattern, String text) {
        int p = 0;
        int t = 0;
        // Where to go on after the last star, if what follows it does not match where it was tried.
        int afterStar = -1;
        int retry = 0;
        while (t < text.length()) {
            if (p < pattern.length() && pattern.charAt(p) == ANY) {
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
        while (p < pattern.length() && pattern.charAt(p) == ANY) {
            p++;
        }
        return p == pattern.length();
    }

    /** As in an account file. */
    @Override
    public String toString() {
        return pattern + "," + level;
    }
}
