/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.process;

import java.util.Locale;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Identifies one server in a test cluster, or the process that runs it. */
public record TestMember(Kind kind, int number) {
    /** The roles of a server, in the order in which they start. */
    public enum Kind {
        ZOOKEEPER,
        BOOKIE,
        NODE;

        /** Returns the name in the setting {@code roles}, which is also that of the server's subdirectory. */
        public String role() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    public static TestMember zooKeeper(int number) {
        return new TestMember(Kind.ZOOKEEPER, number);
    }

    public static TestMember bookie(int number) {
        return new TestMember(Kind.BOOKIE, number);
    }

    public static TestMember node(int number) {
        return new TestMember(Kind.NODE, number);
    }

    static Stream<TestMember> first(int count, Kind kind) {
        return IntStream.range(0, count).mapToObj(number -> new TestMember(kind, number));
    }

    /** Returns the name of the process, of its node and, in a network with names, of its host. */
    public String host() {
        return kind.role() + "-" + number;
    }

    @Override
    public String toString() {
        return host();
    }
}
