/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.name;

/**
 * Selects names from a sorted listing whose continuation token is the name to continue after, and skips the others.
 *
 * @param prefix the start of every selected name; case-sensitive
 * @param includesInternal whether names that start with an underscore are selected
 */
public record NameRange(String prefix, boolean includesInternal) {
    public static final NameRange ALL = new NameRange("", true);
    private static final String INTERNAL_PREFIX = "_";

    /** Sorts after every character that a name can contain. */
    private static final char LAST_CHARACTER = '~';

    /** Selects names by prefix. Internal names require a prefix that starts with an underscore. */
    public static NameRange of(String prefix) {
        return new NameRange(prefix, prefix.startsWith(INTERNAL_PREFIX));
    }

    public boolean contains(String name) {
        return name.startsWith(prefix) && (includesInternal || !name.startsWith(INTERNAL_PREFIX));
    }

    /** Returns whether a name sorts after all selected names. */
    public boolean endsBefore(String name) {
        return name.compareTo(prefix) > 0 && !name.startsWith(prefix);
    }

    /** Advances a continuation token past names that are not selected. */
    public String seek(String token) {
        if (token.compareTo(prefix) < 0) {
            int last = prefix.length() - 1;
            return prefix.substring(0, last) + (char) (prefix.charAt(last) - 1) + LAST_CHARACTER;
        }
        return !includesInternal && token.startsWith(INTERNAL_PREFIX) ? INTERNAL_PREFIX + LAST_CHARACTER : token;
    }
}
