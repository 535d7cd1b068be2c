/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.health;

import io.headrace.persistence.bookkeeper.BookieProber;
import io.headrace.persistence.disk.DiskProbe;
import io.headrace.persistence.rocksdb.RocksCheckpointStore;
import io.headrace.server.metrics.Metric;
import io.headrace.server.metrics.MetricSamples;
import io.headrace.tiering.claim.StorageClaim;
import io.headrace.verticles.cluster.NodeCondition;
import io.headrace.verticles.cluster.NodeFault;
import io.headrace.verticles.host.HostedPartition;
import io.headrace.verticles.host.PartitionHost;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Determines whether a cluster node can serve partitions. Thread-safe and non-blocking. */
public final class NodeConditionMonitor {
    private final String nodeId;
    private final PartitionHost host;
    private final BookieProber bookies;
    private final DiskProbe disk;
    private final StorageClaim storage;
    private final RocksCheckpointStore checkpoints;

    public NodeConditionMonitor(
            String nodeId,
            PartitionHost host,
            BookieProber bookies,
            DiskProbe disk,
            StorageClaim storage,
            RocksCheckpointStore checkpoints) {
        this.nodeId = nodeId;
        this.host = host;
        this.bookies = bookies;
        this.disk = disk;
        this.storage = storage;
        this.checkpoints = checkpoints;
    }

    /** Returns the input for the node's ownership decisions. */
    public NodeCondition condition() {
        Set<String> blocked = new HashSet<>();
        Set<String> localState = new HashSet<>(checkpoints.cachedPartitions());
        for (HostedPartition<?, ?> partition : host.partitions()) {
            if (partition.mayOpenElsewhere()) {
                blocked.add(partition.name());
            } else if (partition.state() == HostedPartition.State.SERVING) {
                localState.add(partition.name());
            }
        }
        return new NodeCondition(faults(), blocked, localState);
    }

    private Set<NodeFault> faults() {
        Set<NodeFault> faults = EnumSet.noneOf(NodeFault.class);
        if (!bookies.canWrite()) {
            faults.add(NodeFault.BOOKIES);
        }
        disk.failure().ifPresent(reason -> faults.add(NodeFault.DISK));
        storage.failure().ifPresent(reason -> faults.add(NodeFault.STORAGE));
        return faults;
    }

    /** Returns the faults that {@link HealthReporter} does not detect itself. */
    public List<Problem> problems() {
        List<Problem> problems = new ArrayList<>();
        if (!bookies.canWrite()) {
            problems.add(new Problem(
                    Problem.Kind.BOOKIES_UNREACHABLE,
                    "bookies",
                    "node " + nodeId + " " + NodeFault.BOOKIES.description()));
        }
        disk.failure()
                .ifPresent(reason -> problems.add(new Problem(
                        Problem.Kind.DISK_FAILING,
                        "data directory",
                        "node " + nodeId + " " + NodeFault.DISK.description() + ": " + reason)));
        return problems;
    }

    public void addTo(MetricSamples to) {
        to.add(Metric.DISK_SYNC_SECONDS, disk.latencyMillis() / 1e3);
    }
}
