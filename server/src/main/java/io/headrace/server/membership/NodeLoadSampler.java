/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.membership;

import com.sun.management.OperatingSystemMXBean;
import io.headrace.verticles.cluster.NodeLoad;
import io.headrace.verticles.host.HostedPartition;
import io.headrace.verticles.host.PartitionHost;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.HashMap;
import java.util.Map;

/** Measures the load of this node between consecutive calls. Not thread-safe. */
public final class NodeLoadSampler {
    /** Approximates the CPU time that appended data costs outside its partition: sockets, replication and tiering. */
    private static final long NANOS_PER_BYTE = 4;

    private final String nodeId;
    private final PartitionHost host;
    private final OperatingSystemMXBean system = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
    private final ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    private final Map<Long, Long> loopNanos = new HashMap<>();
    private Map<HostedPartition<?, ?>, Long> partitionNanos = Map.of();
    private long processNanos = system.getProcessCpuTime();
    private long sampledNanos = System.nanoTime();

    public NodeLoadSampler(String nodeId, PartitionHost host) {
        this.nodeId = nodeId;
        this.host = host;
    }

    public NodeLoad sample() {
        long now = System.nanoTime();
        double elapsed = (double) Math.max(1, now - sampledNanos);
        sampledNanos = now;
        return new NodeLoad(nodeId, Math.min(1, busiestNanos() / elapsed), partitionCosts(elapsed));
    }

    /** Returns the CPU time per core, or that of an event loop if it is higher: one saturated loop already delays clients. */
    private long busiestNanos() {
        long process = system.getProcessCpuTime();
        long busiest = Math.max(0, process - processNanos) / system.getAvailableProcessors();
        processNanos = process;
        for (long thread : host.threadIds()) {
            long total = threads.getThreadCpuTime(thread);
            busiest = Math.max(busiest, total - loopNanos.getOrDefault(thread, total));
            loopNanos.put(thread, total);
        }
        return busiest;
    }

    /** Omits partitions that were not serving at the previous call, because recovery is not recurring load. */
    private Map<String, Double> partitionCosts(double elapsedNanos) {
        Map<HostedPartition<?, ?>, Long> totals = new HashMap<>();
        Map<String, Double> costs = new HashMap<>();
        for (HostedPartition<?, ?> partition : host.partitions()) {
            if (partition.state() == HostedPartition.State.SERVING) {
                HostedPartition.Usage usage = partition.usage();
                long total = usage.loopNanos() + NANOS_PER_BYTE * usage.commandBytes();
                totals.put(partition, total);
                Long previous = partitionNanos.get(partition);
                if (previous != null) {
                    costs.put(partition.name(), (total - previous) / elapsedNanos);
                }
            }
        }
        partitionNanos = totals;
        return costs;
    }
}
