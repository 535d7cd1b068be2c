/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import java.util.Locale;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Identifies one server in a test cluster, or the process that runs it. */
record TestMember(Kind kind, int number) {
    /** The number of servers of each kind. A cluster may have additional bookies and nodes. */
    static final int COUNT_PER_KIND = 3;

    static final int MAX_NODES = 6;

    enum Kind {
        ZOOKEEPER,
        BOOKIE,
        NODE
    }

    static TestMember zooKeeper(int number) {
        return new TestMember(Kind.ZOOKEEPER, number);
    }

    static TestMember bookie(int number) {
        return new TestMember(Kind.BOOKIE, number);
    }

    static TestMember node(int number) {
        return new TestMember(Kind.NODE, number);
    }

    static Stream<TestMember> all(Kind kind) {
        return IntStream.range(0, COUNT_PER_KIND).mapToObj(number -> new TestMember(kind, number));
    }

    /** Returns the process's host name. */
    String host() {
        return kind.name().toLowerCase(Locale.ROOT) + "-" + number;
    }

    /** Returns an index that is unique within the cluster. */
    int index() {
        int offset =
                switch (kind) {
                    case ZOOKEEPER -> 0;
                    case NODE -> COUNT_PER_KIND;
                    case BOOKIE -> COUNT_PER_KIND + MAX_NODES;
                };
        return offset + number;
    }

    @Override
    public String toString() {
        return host();
    }
}
