/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.debug;

import java.util.regex.Pattern;

/** Masks likely secrets in text, erring on the side of masking too much. */
final class SecretMasker {
    static final String MASK = "***";

    private static final String KEYWORDS = "pass(?:word|wd|phrase)?|secret|token|credential|key|auth";

    /** Matches names that contain a sensitive keyword. */
    private static final Pattern NAME = Pattern.compile("(?i).*(?:" + KEYWORDS + ").*");

    /**
     * Matches a sensitive name and its value in a setting, option, URI parameter or JSON. Quotes may be escaped with a
     * backslash, as in JSON log messages.
     */
    private static final Pattern ASSIGNMENT = Pattern.compile("(?i)([\\w.-]*(?:" + KEYWORDS
            + ")[\\w.-]*\\\\?[\"']?\\s*[=:]\\s*)(\\\\?\"[^\"]*\"|'[^']*'|(?:bearer |basic )?[^\\s,;&\"'}]+)");

    /** Matches a sensitive JVM option, whose value may contain characters that are delimiters elsewhere. */
    private static final Pattern OPTION = Pattern.compile("(?i)(-D[\\w.-]*(?:" + KEYWORDS + ")[\\w.-]*=)[^\\s\"']+");

    /** Matches the user info (username and password) in a URI. */
    private static final Pattern USER_INFO = Pattern.compile("(?i)([a-z][a-z0-9+.-]*://)[^/\\s\"']+@");

    private SecretMasker() {}

    /** Masks the entire value if its name is sensitive, and otherwise only the secrets within it. */
    static String mask(String name, String value) {
        return value.isEmpty() || !NAME.matcher(name).matches() ? mask(value) : MASK;
    }

    /** Returns the text with all likely secrets masked. */
    static String mask(String text) {
        String withoutUserInfo = USER_INFO.matcher(text).replaceAll("$1" + MASK + "@");
        String masked = ASSIGNMENT.matcher(withoutUserInfo).replaceAll("$1" + MASK);
        return OPTION.matcher(masked).replaceAll("$1" + MASK);
    }
}
