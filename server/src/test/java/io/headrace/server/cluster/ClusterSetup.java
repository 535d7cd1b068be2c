/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The configuration of a {@link TestCluster}.
 *
 * @param nodes the number of nodes, including those that start later
 * @param quorums the value of {@code --bookies}
 * @param smallDisks whether each process gets a file system that can be filled, which requires root
 * @param nodeOptions additional options for {@code headrace server}
 * @param bookieOptions additional options for {@code headrace bookie}
 * @param javaOptions additional JVM options for all processes
 */
record ClusterSetup(
        int nodes,
        String quorums,
        SharedStorage.Type storage,
        boolean smallDisks,
        List<String> nodeOptions,
        List<String> bookieOptions,
        String javaOptions) {

    ClusterSetup(
            int nodes,
            String quorums,
            SharedStorage.Type storage,
            boolean smallDisks,
            List<String> nodeOptions,
            List<String> bookieOptions) {
        this(nodes, quorums, storage, smallDisks, nodeOptions, bookieOptions, "");
    }

    /** Returns a cluster of up to six nodes with the production partition counts. */
    static ClusterSetup growing() {
        return new ClusterSetup(
                TestMember.MAX_NODES,
                "2/2/2",
                SharedStorage.Type.FILES,
                false,
                List.of("--segments-partitions", "", "--streams-partitions", ""),
                List.of());
    }

    /** Returns all processes, including one spare bookie so that writes continue while a bookie is down. */
    List<TestMember> members() {
        int ensemble = Integer.parseInt(quorums.substring(0, quorums.indexOf('/')));
        return Stream.of(
                        TestMember.all(TestMember.Kind.ZOOKEEPER),
                        IntStream.rangeClosed(0, ensemble).mapToObj(TestMember::bookie),
                        IntStream.range(0, nodes).mapToObj(TestMember::node))
                .flatMap(members -> members)
                .toList();
    }
}
