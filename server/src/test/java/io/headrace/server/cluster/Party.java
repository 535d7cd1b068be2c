/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import java.util.Locale;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Identifies one process in a test cluster. */
record Party(Kind kind, int number) {
    /** The number of processes of each kind. A cluster may have additional bookies. */
    static final int OF_A_KIND = 3;

    enum Kind {
        ZOOKEEPER,
        BOOKIE,
        NODE
    }

    static Party zooKeeper(int number) {
        return new Party(Kind.ZOOKEEPER, number);
    }

    static Party bookie(int number) {
        return new Party(Kind.BOOKIE, number);
    }

    static Party node(int number) {
        return new Party(Kind.NODE, number);
    }

    static Stream<Party> all(Kind kind) {
        return IntStream.range(0, OF_A_KIND).mapToObj(number -> new Party(kind, number));
    }

    /** Returns the process's host name. */
    String host() {
        return kind.name().toLowerCase(Locale.ROOT) + "-" + number;
    }

    /** Returns an index that is unique within the cluster. */
    int index() {
        int before =
                switch (kind) {
                    case ZOOKEEPER -> 0;
                    case NODE -> OF_A_KIND;
                    case BOOKIE -> 2 * OF_A_KIND;
                };
        return before + number;
    }

    @Override
    public String toString() {
        return host();
    }
}
