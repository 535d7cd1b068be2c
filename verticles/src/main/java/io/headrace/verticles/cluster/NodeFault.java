/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import java.util.Locale;

/** A resource that a node needs in order to serve partitions, but cannot use. */
public enum NodeFault {
    BOOKIES(5, "cannot write to enough bookies"),
    DISK(5, "cannot write to its local disk"),
    /** Nodes check the storage only every 15 s, and a request can take 30 s to fail. Writes continue meanwhile. */
    STORAGE(60, "cannot write to long-term storage");

    private final int graceSeconds;
    private final String description;

    NodeFault(int graceSeconds, String description) {
        this.graceSeconds = graceSeconds;
        this.description = description;
    }

    /** Returns how much later than this node the others may detect the start or the end of a shared fault. */
    int graceSeconds() {
        return graceSeconds;
    }

    /** Returns the name in a node's registration. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Returns a message fragment that follows the name of the node. */
    public String description() {
        return description;
    }
}
