/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.doctor;

import io.headrace.codecs.node.Endpoint;
import io.headrace.persistence.bookkeeper.LogOptions;
import io.headrace.persistence.bookkeeper.QuorumDetector;
import io.headrace.persistence.bookkeeper.ReplicationReport;
import io.headrace.server.partition.NodePartitions;
import io.headrace.server.settings.Quorums;
import io.headrace.verticles.cluster.ClusterMetadata;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.ReportedProblem;
import io.headrace.verticles.zookeeper.ClusterAdmin;
import io.headrace.verticles.zookeeper.ClusterException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The state of a cluster that determines which machines may stop.
 *
 * @param voters the number of voting ZooKeeper servers
 * @param zooKeepers whether each server in the connect string grants sessions
 * @param bookies the last known address of each bookie that is running or expected, by ID
 * @param unreachableBookies the running bookies that do not accept a connection from this machine
 * @param problems the reported problems, by node ID
 * @param partitions the number of partitions
 */
record ClusterSnapshot(
        int voters,
        Map<Endpoint, Boolean> zooKeepers,
        Map<String, Endpoint> bookies,
        Set<String> unreachableBookies,
        Quorums quorums,
        ReplicationReport replication,
        ClusterView view,
        Map<String, List<ReportedProblem>> problems,
        int partitions) {
    private static final int CONNECT_MILLIS = 5_000;

    /** Returns empty if no node has opened a log yet. Blocks. */
    static Optional<ClusterSnapshot> read(LogOptions logs) throws InterruptedException {
        // The timeout allows for one attempt at each server.
        try (ClusterAdmin admin = ClusterAdmin.connect(logs.zooKeeper(), 3 * CONNECT_MILLIS)) {
            Optional<ClusterMetadata> cluster = admin.metadata();
            Optional<LogOptions> used = cluster.isEmpty() ? Optional.empty() : QuorumDetector.find(logs);
            if (used.isEmpty()) {
                return Optional.empty();
            }
            Map<Endpoint, Boolean> zooKeepers = probeZooKeepers(logs.zooKeeper());
            ReplicationReport replication = ReplicationReport.read(logs);
            Map<String, Endpoint> bookies = new TreeMap<>();
            replication.addresses().forEach((id, address) -> bookies.put(id, Endpoint.parse(address)));
            Set<String> unreachable = new TreeSet<>();
            for (ClusterAdmin.Bookie bookie : admin.bookies()) {
                bookie.address().ifPresent(address -> bookies.put(bookie.name(), address));
                bookie.address().flatMap(EndpointProbe::connect).ifPresent(error -> unreachable.add(bookie.name()));
            }
            Map<String, List<ReportedProblem>> problems = new TreeMap<>();
            admin.reports().forEach((node, report) -> problems.put(node, report.problems()));
            return Optional.of(new ClusterSnapshot(
                    admin.ensembleSize(),
                    zooKeepers,
                    bookies,
                    unreachable,
                    new Quorums(
                            used.get().ensembleSize(),
                            used.get().writeQuorum(),
                            used.get().ackQuorum()),
                    replication,
                    admin.view(),
                    problems,
                    NodePartitions.names(cluster.get()).size()));
        }
    }

    private static Map<Endpoint, Boolean> probeZooKeepers(String connectString) throws InterruptedException {
        Map<Endpoint, Boolean> serving = new LinkedHashMap<>();
        for (String server : connectString.replaceAll("/.*", "").split(",", -1)) {
            Endpoint address = Endpoint.parse(server.contains(":") ? server.strip() : server.strip() + ":2181");
            try {
                ClusterAdmin.connect(address.toString(), CONNECT_MILLIS).close();
                serving.put(address, true);
            } catch (ClusterException e) {
                serving.put(address, false);
            }
        }
        return serving;
    }
}
