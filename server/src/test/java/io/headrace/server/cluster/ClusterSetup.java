/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The configuration of a {@link TestCluster}.
 *
 * @param quorums the value of {@code --bookies}
 * @param smallDisks whether each process gets a file system that can be filled, which requires root
 * @param nodeOptions additional options for {@code headrace server}
 * @param bookieOptions additional options for {@code headrace bookie}
 */
record ClusterSetup(
        String quorums,
        SharedStorage.Type storage,
        boolean smallDisks,
        List<String> nodeOptions,
        List<String> bookieOptions) {
    /** Returns all processes, including one spare bookie so that writes continue while a bookie is down. */
    List<TestMember> members() {
        int ensemble = Integer.parseInt(quorums.substring(0, quorums.indexOf('/')));
        return Stream.of(
                        TestMember.all(TestMember.Kind.ZOOKEEPER),
                        IntStream.rangeClosed(0, ensemble).mapToObj(TestMember::bookie),
                        TestMember.all(TestMember.Kind.NODE))
                .flatMap(members -> members)
                .toList();
    }
}
