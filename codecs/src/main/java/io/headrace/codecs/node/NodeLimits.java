/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.node;

/** Limits that the settings validate and the server applies. */
public final class NodeLimits {
    /**
     * The default connection limit of a listener. Allows multiple connections per core while staying well below the operating
     * system's per-process limit.
     */
    public static final int DEFAULT_CONNECTIONS = 4096;

    /** The largest factor by which automatic scaling can be sped up. */
    public static final int MAX_PACE = 600;

    private NodeLimits() {}

    /** Returns whether the text is a valid node ID. */
    public static boolean isValidId(String text) {
        return text.matches("[A-Za-z0-9._-]{1,64}");
    }
}
