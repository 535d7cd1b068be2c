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
 * @param spec the settings of the nodes
 * @param smallDisks whether each process gets a file system that can be filled, which requires root
 * @param bookieOptions additional options for {@code headrace bookie}
 * @param javaOptions additional JVM options for all processes
 */
record ClusterSetup(
        int nodes,
        ClusterSpec spec,
        SharedStorage.Type storage,
        boolean smallDisks,
        List<String> bookieOptions,
        String javaOptions) {
    /** Returns a cluster of three nodes. */
    static ClusterSetup of(ClusterSpec spec, SharedStorage.Type storage) {
        return new ClusterSetup(TestMember.COUNT_PER_KIND, spec, storage, false, List.of(), "");
    }

    /** Returns a cluster of up to six nodes. */
    static ClusterSetup growing(ClusterSpec spec) {
        return new ClusterSetup(TestMember.MAX_NODES, spec, SharedStorage.Type.FILES, false, List.of(), "");
    }

    /** Returns all processes, including one spare bookie so that writes continue while a bookie is down. */
    List<TestMember> members() {
        return Stream.of(
                        TestMember.all(TestMember.Kind.ZOOKEEPER),
                        IntStream.rangeClosed(0, spec.ensembleSize()).mapToObj(TestMember::bookie),
                        IntStream.range(0, nodes).mapToObj(TestMember::node))
                .flatMap(members -> members)
                .toList();
    }
}
