/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.node;

import java.util.Locale;

/** A role of a cluster node. */
public enum Role {
    /** Owns {@code segments} partitions and serves the segment store protocol. */
    STORE,
    /** Owns {@code streams} partitions and serves the controller protocol. */
    CONTROLLER,
    /** Serves the admin and event APIs over HTTP and WebSocket. */
    GATEWAY;

    /** Returns the name used in settings and in ZooKeeper. */
    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }
}
