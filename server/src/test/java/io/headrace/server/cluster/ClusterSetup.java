/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import io.headrace.testkit.process.ClusterSpec;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The configuration of a {@link TestCluster}.
 *
 * @param nodes the number of nodes, including those that start later
 * @param spec the settings of all processes
 * @param separatesRoles whether each ZooKeeper server, bookie and node has its own process
 * @param smallDisks whether each process gets a file system that can be filled, which requires root
 * @param javaOptions additional JVM options for all processes
 */
record ClusterSetup(
        int nodes,
        ClusterSpec spec,
        SharedStorage.Type storage,
        boolean separatesRoles,
        boolean smallDisks,
        String javaOptions) {

    /** Returns a cluster of three machines. */
    static ClusterSetup of(ClusterSpec spec, SharedStorage.Type storage) {
        return new ClusterSetup(TestMember.COUNT_PER_KIND, spec, storage, false, false, "");
    }

    /** Returns a cluster of up to six machines. */
    static ClusterSetup growing(ClusterSpec spec) {
        return new ClusterSetup(TestMember.MAX_NODES, spec, SharedStorage.Type.FILES, false, false, "");
    }

    /** Returns all servers, including at least one spare bookie so that writes continue while a bookie is down. */
    List<TestMember> members() {
        return Stream.of(
                        TestMember.all(TestMember.Kind.ZOOKEEPER),
                        IntStream.range(0, separatesRoles ? spec.ensembleSize() + 1 : nodes)
                                .mapToObj(TestMember::bookie),
                        IntStream.range(0, nodes).mapToObj(TestMember::node))
                .flatMap(members -> members)
                .toList();
    }

    /** Returns the process in which a server runs. A shared process is named after its node. */
    TestMember processOf(TestMember member) {
        return separatesRoles ? member : TestMember.node(member.number());
    }

    List<TestMember> processes() {
        return members().stream().map(this::processOf).distinct().toList();
    }
}
