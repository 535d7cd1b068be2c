/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.name;

/** Validates scope, stream, table and reader group names, and derives the names of internal streams. */
public final class Names {
    /** The scope that contains the system streams. */
    public static final String SYSTEM_SCOPE = "_system";

    /** The stream in {@link #SYSTEM_SCOPE} that contains the audit log. */
    public static final String AUDIT_STREAM = "audit";

    /** Maximum length of a user-defined stream, table, reader group, reader or writer name. */
    public static final int MAX_USER_NAME = 250;

    /** Maximum length of a scope name, or of a stream name including its internal prefix. */
    public static final int MAX_NAME = 255;

    private static final String READER_GROUP = "_RG";
    private static final String MARK = "_MARK";

    /** No stream name can have this suffix, so a table and a stream may share a name. */
    private static final String TABLE_SUFFIX = "_kvtable";

    private Names() {}

    /** Describes the naming rule, for use in error messages. */
    public static String describeRule(int maxCharacters) {
        return "use at most " + maxCharacters + " letters, digits, dots, hyphens and underscores; \".\", \"..\","
                + " a leading underscore and the suffix " + TABLE_SUFFIX + " are not allowed";
    }

    /** Returns whether the name is valid for a user-defined stream, table, reader group, reader or writer. */
    public static boolean isUserName(String name) {
        return name.length() <= MAX_USER_NAME && isValidFrom(name, 0);
    }

    /**
     * Returns whether the name belongs to an anonymous producer, whose sequence numbers expire.
     */
    public static boolean isEphemeralProducer(String name) {
        return name.startsWith("_") && isUserName(name.substring(1));
    }

    /** Returns whether the name is valid for an internal stream, such as a reader group stream or a mark stream. */
    public static boolean isInternalName(String name) {
        if (name.length() > MAX_NAME || !name.startsWith("_")) {
            return false;
        }
        // The mark stream of an internal stream has two prefixes.
        int prefix = name.startsWith(MARK + "_") ? MARK.length() + 1 : 1;
        String last = name.substring(prefix - 1);
        // A user's name follows the last prefix, and cannot start with an underscore.
        return isValidFrom(last, 1) && !last.startsWith(READER_GROUP + "_") && !last.startsWith(MARK + "_");
    }

    /** Returns whether the name is valid for a user-defined or internal stream. */
    public static boolean isStreamName(String name) {
        return isUserName(name) || isInternalName(name);
    }

    /** Returns whether the name is a valid scope name. */
    public static boolean isScopeName(String name) {
        return name.length() <= MAX_NAME && isValidFrom(name, name.startsWith("_") ? 1 : 0);
    }

    /** Returns the name of the stream that stores a reader group's state. */
    public static String readerGroupStream(String group) {
        return READER_GROUP + group;
    }

    /** Returns the reader group name for a stream that satisfies {@link #isReaderGroupStream}. */
    public static String groupOf(String stream) {
        return stream.substring(READER_GROUP.length());
    }

    public static boolean isReaderGroupStream(String stream) {
        return stream.startsWith(READER_GROUP);
    }

    /** Returns the name of the stream that stores the given stream's watermarks. */
    public static String markStream(String stream) {
        return MARK + stream;
    }

    public static boolean isMarkStream(String stream) {
        return stream.startsWith(MARK);
    }

    /** Returns whether the stream component of a segment name refers to a key-value table. */
    public static boolean isTableStream(String stream) {
        return stream.endsWith(TABLE_SUFFIX);
    }

    /** Returns the stream component of a key-value table's segment names. */
    public static String tableStream(String table) {
        return table + TABLE_SUFFIX;
    }

    /**
     * Returns whether the substring starting at {@code from} consists of one or more letters, digits, dots, hyphens and
     * underscores. Rejects "." and "..", which have a special meaning in paths, and the forms of internal and table streams.
     */
    private static boolean isValidFrom(String name, int from) {
        for (int i = from; i < name.length(); i++) {
            char c = name.charAt(i);
            boolean letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
            if (!letter && !(c >= '0' && c <= '9') && c != '.' && c != '-' && c != '_') {
                return false;
            }
        }
        String rest = name.substring(from);
        return !rest.isEmpty()
                && !rest.equals(".")
                && !rest.equals("..")
                && !rest.startsWith("_")
                && !isTableStream(rest);
    }
}
