/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.process;

import io.headrace.testkit.process.TestMember.Kind;
import java.util.List;
import java.util.stream.Stream;

/** The servers of a {@link ProcessCluster}, and the processes in which they run. */
public record ClusterLayout(int zooKeepers, int bookies, int nodes, Grouping grouping) {
    /** The number of ZooKeeper servers in a replicated ensemble. */
    public static final int MEMBERS = 3;

    /** Which servers share a process. */
    public enum Grouping {
        MACHINES,
        SEPARATE_ROLES,
        SHARED_STORAGE
    }

    /** Returns the product's default shape: each process has a node and a bookie, and the first three also ZooKeeper. */
    public static ClusterLayout machines(int count) {
        return new ClusterLayout(MEMBERS, count, count, Grouping.MACHINES);
    }

    /** Returns three ZooKeeper servers, three nodes and the bookies, each in its own process. */
    public static ClusterLayout separateRoles(int bookies) {
        return new ClusterLayout(MEMBERS, bookies, MEMBERS, Grouping.SEPARATE_ROLES);
    }

    /**
     * Returns nodes beside one process with ZooKeeper and a bookie. This costs less, and any node can stay down. It needs the
     * quorums 1/1/1.
     */
    public static ClusterLayout sharedStorage(int nodes) {
        return new ClusterLayout(1, 1, nodes, Grouping.SHARED_STORAGE);
    }

    /** Returns all servers. */
    public List<TestMember> members() {
        return Stream.of(Kind.values()).flatMap(kind -> members(kind).stream()).toList();
    }

    public List<TestMember> members(Kind kind) {
        int count = switch (kind) {
            case ZOOKEEPER -> zooKeepers;
            case BOOKIE -> bookies;
            case NODE -> nodes;
        };
        return TestMember.first(count, kind).toList();
    }

    /** Returns the process in which a server runs. A shared process is named after its last role. */
    public TestMember processOf(TestMember member) {
        return switch (grouping) {
            case MACHINES -> TestMember.node(member.number());
            case SEPARATE_ROLES -> member;
            case SHARED_STORAGE -> member.kind() == Kind.NODE ? member : TestMember.bookie(0);
        };
    }

    public List<TestMember> processes() {
        return members().stream().map(this::processOf).distinct().toList();
    }

    /** Returns the servers of a process. */
    public List<TestMember> membersOf(TestMember process) {
        return members().stream()
                .filter(member -> processOf(member).equals(process))
                .toList();
    }
}
