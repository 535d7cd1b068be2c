/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.monitor;

import io.headrace.engine.log.LogAppendStats;
import io.headrace.engine.segments.tier.TierStatus;
import io.headrace.persistence.disk.DiskSpaceMonitor;
import io.headrace.server.health.ClusterMonitor;
import io.headrace.server.health.HealthReporter;
import io.headrace.server.health.Problem;
import io.headrace.server.metrics.Metric;
import io.headrace.server.metrics.MetricSamples;
import io.headrace.server.metrics.Metrics;
import io.headrace.server.partition.NodePartitions;
import io.headrace.server.storage.LongTermStorage;
import io.headrace.tiering.compression.CompressionPolicy;
import io.headrace.verticles.bus.CommandBus;
import io.headrace.verticles.control.ControlCounters;
import io.headrace.verticles.control.MirrorLagTracker;
import io.headrace.verticles.host.HostedPartition;
import io.headrace.verticles.host.PartitionHost;
import io.headrace.verticles.wire.WireCounters;
import java.util.List;
import java.util.function.Supplier;

/** Registers the metrics of a server's components. */
public final class NodeMetrics {
    private static final double NANOS_PER_SECOND = 1e9;
    private static final double MILLIS_PER_SECOND = 1e3;

    private final Metrics metrics = new Metrics();

    /** Returns the registry served at {@code GET /metrics}. */
    public Metrics metrics() {
        return metrics;
    }

    public void addPartitions(PartitionHost host) {
        metrics.add(samples -> {
            List<Long> lags = host.lagMillis();
            for (int i = 0; i < lags.size(); i++) {
                samples.add(Metric.LOOP_LAG_SECONDS, lags.get(i) / MILLIS_PER_SECOND, Integer.toString(i));
            }
            host.partitions().forEach(partition -> addPartition(partition, samples));
        });
    }

    private static void addPartition(HostedPartition<?, ?> partition, MetricSamples samples) {
        String name = partition.name();
        HostedPartition.Sample sample = partition.sample();
        samples.add(
                Metric.PARTITION_SERVING,
                partition.state() == HostedPartition.State.SERVING && !partition.isSuspended(),
                name);
        samples.add(Metric.PARTITION_OPEN_ATTEMPTS, sample.attempts(), name);
        samples.add(Metric.PARTITION_RECOVERY_SECONDS, sample.recoveryNanos() / NANOS_PER_SECOND, name);
        samples.add(Metric.PARTITION_HELD_OUTPUTS, sample.heldOutputs(), name);
        samples.add(Metric.LOG_READ_BACK_BYTES, sample.readBackBytes(), name);
        samples.add(Metric.PARTITION_CACHE_BYTES, sample.cacheBytes(), name);
        if (!NodePartitions.isSegmentsPartition(name)) {
            samples.add(Metric.PARTITION_HEAP_RATIO, sample.heapUsage(), name);
        }
    }

    /**
     * Adds the log metrics.
     *
     * @param stats supplies the append statistics of each open log
     */
    public void addLogs(Supplier<List<LogAppendStats>> stats) {
        metrics.add(new AppendLatencyHistogram(stats)::addTo);
        metrics.add(samples -> stats.get().forEach(log -> {
            String name = log.partition();
            samples.add(Metric.LOG_APPENDED_BYTES, log.bytes(), name);
            samples.add(Metric.LOG_PENDING_FRAMES, log.pendingFrames(), name);
            samples.add(Metric.LOG_PENDING_BYTES, log.pendingBytes(), name);
        }));
    }

    public void addDisk(DiskSpaceMonitor disk) {
        metrics.add(samples -> samples.add(Metric.LOG_DISK_FREE_BYTES, disk.freeBytes()));
    }

    public void addStore(WireCounters store) {
        metrics.add(samples -> {
            samples.add(Metric.STORE_CONNECTIONS, store.openConnections());
            samples.add(Metric.STORE_CONNECTION_ERRORS, store.closedByError());
            samples.add(Metric.STORE_RECEIVED_BYTES, store.bytesReceived());
            samples.add(Metric.STORE_SENT_BYTES, store.bytesSent());
            samples.add(Metric.STORE_PAUSES, store.pauses());
            samples.add(Metric.STORE_APPEND_DELAY_SECONDS, store.appendDelayMillis() / MILLIS_PER_SECOND);
            samples.add(Metric.STORE_APPENDS, store.appends());
            samples.add(Metric.STORE_EVENTS, store.events());
            samples.add(Metric.STORE_APPENDED_BYTES, store.appendedBytes());
            samples.add(Metric.STORE_READS, store.reads());
            samples.add(Metric.STORE_READ_BYTES, store.readBytes());
            store.rejections().forEach((reply, count) -> samples.add(Metric.STORE_REJECTIONS, count, reply));
        });
    }

    public void addController(ControlCounters controller, MirrorLagTracker mirrored) {
        metrics.add(samples -> {
            samples.add(Metric.CONTROLLER_CALLS, controller.calls());
            controller.failures().forEach((status, count) -> samples.add(Metric.CONTROLLER_FAILURES, count, status));
            mirrored.lags().forEach(lag -> {
                samples.add(Metric.MIRROR_LAG_BYTES, lag.missingBytes(), lag.stream());
                samples.add(Metric.MIRROR_LAG_SECONDS, lag.lagSeconds(), lag.stream());
            });
        });
    }

    /** Adds the compression counters of {@code chunks} or of the {@code log}. */
    public void addCompression(String destination, CompressionPolicy compression) {
        metrics.add(samples -> {
            samples.add(Metric.COMPRESSION_INPUT_BYTES, compression.inputBytes(), destination);
            samples.add(Metric.COMPRESSION_OUTPUT_BYTES, compression.outputBytes(), destination);
        });
    }

    public void addStorage(LongTermStorage storage) {
        addCompression("chunks", storage.compression());
        metrics.add(samples -> {
            samples.add(Metric.STORAGE_WRITERS_BLOCKED, storage.isThrottlingWriters());
            storage.retainedFiles().ifPresent(files -> {
                samples.add(Metric.STORAGE_RETAINED_BYTES, files.bytes());
                samples.add(Metric.STORAGE_OBSOLETE_BYTES, files.obsoleteBytes());
            });
            storage.calls().addTo(samples);
            storage.statuses().forEach((partition, status) -> addStorage(partition, status, samples));
        });
    }

    private static void addStorage(String partition, TierStatus status, MetricSamples samples) {
        samples.add(Metric.STORAGE_BACKLOG_BYTES, status.logBytes(), partition);
        samples.add(Metric.STORAGE_BACKLOG_AGE_SECONDS, status.waitingMillis() / MILLIS_PER_SECOND, partition);
        samples.add(Metric.STORAGE_CHUNKS, status.chunks(), partition);
        samples.add(Metric.STORAGE_INLINE_BYTES, status.inlineBytes(), partition);
        samples.add(
                Metric.STORAGE_DAMAGED_BYTES,
                status.damage().stream()
                        .mapToLong(range -> range.to() - range.from())
                        .sum(),
                partition);
        samples.add(Metric.STORAGE_CACHE_HITS, status.hits(), partition);
        samples.add(Metric.STORAGE_CACHE_MISSES, status.misses(), partition);
        boolean failing =
                status.state() == TierStatus.State.FAILING || status.state() == TierStatus.State.WRONG_STORAGE;
        samples.add(Metric.STORAGE_FAILING, failing, partition);
    }

    public void addCluster(ClusterMonitor monitor) {
        metrics.add(samples -> {
            samples.add(Metric.CLUSTER_NODES, monitor.nodes());
            samples.add(Metric.CLUSTER_UNREACHABLE_NODES, monitor.unreachableNodes());
            samples.add(Metric.CLUSTER_CLOCK_OFFSET_SECONDS, monitor.clockAheadMillis() / MILLIS_PER_SECOND);
        });
    }

    public void addBus(CommandBus<?, ?> bus) {
        metrics.add(samples -> {
            samples.add(Metric.BUS_SENT, bus.sent(), bus.kind());
            samples.add(Metric.BUS_DELAYED, bus.delayed(), bus.kind());
            samples.add(Metric.BUS_DROPPED, bus.lost(), bus.kind());
            samples.add(Metric.BUS_IN_FLIGHT_BYTES, bus.inFlightBytes(), bus.kind());
        });
    }

    public void addHealth(HealthReporter health) {
        metrics.add(samples -> samples.add(Metric.NODE_READY, health.report().healthy()));
        metrics.add(samples -> {
            List<Problem> problems = health.problems();
            for (Problem.Kind kind : Problem.Kind.values()) {
                samples.add(
                        Metric.PROBLEMS,
                        problems.stream()
                                .filter(problem -> problem.kind() == kind)
                                .count(),
                        kind.label());
            }
        });
    }
}
