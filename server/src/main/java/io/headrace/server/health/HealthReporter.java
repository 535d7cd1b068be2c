/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.health;

import io.headrace.persistence.disk.DiskProbe;
import io.headrace.persistence.ensemble.BookieReport;
import io.headrace.persistence.rocksdb.RocksCheckpointStore;
import io.headrace.server.cli.Version;
import io.headrace.server.storage.LocalJournal;
import io.headrace.server.storage.LongTermStorage;
import io.headrace.verticles.cluster.ReportedProblem;
import io.headrace.verticles.host.HostedPartition;
import io.headrace.verticles.host.PartitionHost;
import io.headrace.verticles.wire.WireCounters;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;

/** Builds the {@code /health} report. Thread-safe. */
public final class HealthReporter {
    /**
     * A sync that takes this long is considered stalled. A busy disk may need several seconds, but a stalled one blocks
     * all writers, possibly indefinitely.
     */
    public static final long DISK_STALL_SECONDS = DiskProbe.STALL_SECONDS;

    /** The maximum number of problems of one kind in a node's report. */
    public static final int MAX_REPORTED_PER_KIND = 32;

    private static final int SLOW_RECOVERY_SECONDS = 10;

    private final PartitionHost host;
    private final WireCounters store;
    private final Optional<LocalJournal> journal;
    private final LongTermStorage tier2;
    private final Optional<ClusterMonitor> cluster;
    private final List<Supplier<List<Problem>>> sources = new CopyOnWriteArrayList<>();
    private volatile Optional<Supplier<BookieReport>> bookie = Optional.empty();
    private volatile boolean isOpen;

    /** Set once a cluster node has been ready. After a failover, all nodes would otherwise leave the load balancer together. */
    private volatile boolean toleratesTakeovers;

    /**
     * Creates a reporter for the given components.
     *
     * @param journal the local journal; empty on a cluster node
     * @param cluster the cluster monitor; empty on a standalone server
     */
    public HealthReporter(
            PartitionHost host,
            WireCounters store,
            Optional<LocalJournal> journal,
            LongTermStorage tier2,
            Optional<ClusterMonitor> cluster) {
        this.host = host;
        this.store = store;
        this.journal = journal;
        this.tier2 = tier2;
        this.cluster = cluster;
    }

    /**
     * Call when the server starts accepting clients or is registered in the cluster. Until then it is not ready,
     * because startup may still fail.
     */
    public void markStarted() {
        isOpen = true;
    }

    /** Call at the beginning of shutdown, so that load balancers stop routing clients to this server. */
    public void markStopping() {
        isOpen = false;
    }

    /** Adds a problem source, which may be called from any thread and must not block. */
    public void addSource(Supplier<List<Problem>> source) {
        sources.add(source);
    }

    /** Includes the bookie of this process in the report. */
    public void watchBookie(Supplier<BookieReport> report) {
        bookie = Optional.of(report);
    }

    /** Returns this node's current problems. */
    public List<Problem> problems() {
        List<Problem> problems = new ArrayList<>();
        host.partitions().forEach(partition -> addPartitionProblems(partition, problems));
        journal.ifPresent(local -> addDiskProblems(local, problems));
        new TreeMap<>(tier2.statuses()).forEach((partition, status) -> {
            if (!status.problem().isEmpty()) {
                problems.add(new Problem(Problem.Kind.STORAGE_FAILS, partition, status.problem()));
            }
            status.damage().stream()
                    .filter(range -> !range.skipped())
                    .forEach(range -> problems.add(new Problem(
                            Problem.Kind.DATA_DAMAGED,
                            range.segment(),
                            "offsets " + range.from() + " to " + range.to() + " are damaged: " + range.cause())));
        });
        tier2.claim()
                .failure()
                .ifPresent(error -> problems.add(new Problem(Problem.Kind.STORAGE_FAILS, "long-term storage", error)));
        tier2.retainedFiles()
                .ifPresent(files -> files.problems()
                        .forEach((subject, error) ->
                                problems.add(new Problem(Problem.Kind.CLEANING_BLOCKED, subject, error))));
        sources.forEach(source -> problems.addAll(source.get()));
        return problems;
    }

    /** Returns a limited number of problems of each kind, because a report must fit into a znode. */
    public List<ReportedProblem> reportedProblems() {
        return summarize(problems());
    }

    /** Applies {@link #MAX_REPORTED_PER_KIND}. The last listed problem of a kind says how many were omitted. */
    static List<ReportedProblem> summarize(List<Problem> problems) {
        Map<Problem.Kind, Integer> counts = new EnumMap<>(Problem.Kind.class);
        List<ReportedProblem> reported = new ArrayList<>();
        for (Problem problem : problems) {
            int number = counts.merge(problem.kind(), 1, Integer::sum);
            if (number <= MAX_REPORTED_PER_KIND) {
                reported.add(
                        (number < MAX_REPORTED_PER_KIND ? problem : withOmittedCount(problem, problems)).toReported());
            }
        }
        return reported;
    }

    private static Problem withOmittedCount(Problem last, List<Problem> all) {
        long omitted =
                all.stream().filter(problem -> problem.kind() == last.kind()).count() - MAX_REPORTED_PER_KIND;
        return omitted == 0
                ? last
                : new Problem(
                        last.kind(),
                        last.subject(),
                        last.message() + " (" + omitted + " more of this kind will be listed as these are resolved)");
    }

    /** Returns why a partition cannot serve. A queued recovery is no reason, because it starts when a client needs it. */
    private static Optional<String> outageOf(HostedPartition<?, ?> partition) {
        return partition
                .failure()
                .map(cause -> Objects.requireNonNullElse(cause.getMessage(), cause.toString()))
                .or(() -> partition.sample().attempts() == 0
                                || partition.openingTime().toSeconds() < SLOW_RECOVERY_SECONDS
                        ? Optional.empty()
                        : Optional.of("recovery has been running for more than " + SLOW_RECOVERY_SECONDS + " s"));
    }

    /** A brief failure, such as a lost bookie, often affects all nodes, which must not leave the load balancer together. */
    private static boolean hasLastingOutage(HostedPartition<?, ?> partition) {
        return outageOf(partition).isPresent() && partition.unavailableTime().toSeconds() >= SLOW_RECOVERY_SECONDS;
    }

    private static void addPartitionProblems(HostedPartition<?, ?> partition, List<Problem> problems) {
        outageOf(partition)
                .ifPresent(reason ->
                        problems.add(new Problem(Problem.Kind.PARTITION_UNAVAILABLE, partition.name(), reason)));
        String checkpointProblem = partition.sample().checkpointProblem();
        if (!checkpointProblem.isEmpty()) {
            problems.add(new Problem(Problem.Kind.CHECKPOINT_FAILING, partition.name(), checkpointProblem));
        }
    }

    private static void addDiskProblems(LocalJournal journal, List<Problem> problems) {
        journal.shortage()
                .ifPresent(shortage -> problems.add(
                        new Problem(Problem.Kind.DISK_FAILING, "journal", shortage + "; writers are paused")));
        if (journal.logs().pendingIoMillis() >= DISK_STALL_SECONDS * 1_000) {
            problems.add(new Problem(
                    Problem.Kind.DISK_FAILING,
                    "journal",
                    "a sync has been pending for more than " + DISK_STALL_SECONDS + " s"));
        }
    }

    /**
     * Returns the current report. The server is healthy if it accepts clients, all local partitions are serving, the
     * disk is responsive and has enough space, and, in a cluster, the node has a ZooKeeper session and is
     * reachable. Long-term storage outages and checkpoint failures lose no data, so they do not affect the status.
     */
    public HealthServer.Report report() {
        Map<String, Object> states = new TreeMap<>();
        Map<String, Object> problems = new TreeMap<>();
        boolean lowOnSpace = journal.flatMap(LocalJournal::shortage).isPresent();
        long stalledSeconds =
                journal.map(local -> local.logs().pendingIoMillis() / 1_000).orElse(0L);
        boolean healthy = isOpen
                && !lowOnSpace
                && stalledSeconds < DISK_STALL_SECONDS
                && cluster.map(ClusterMonitor::isReady).orElse(true);
        for (HostedPartition<?, ?> partition : host.partitions()) {
            HostedPartition.State state = partition.state();
            states.put(
                    partition.name(),
                    partition.isSuspended() ? "suspended" : state.name().toLowerCase(Locale.ROOT));
            healthy &= state == HostedPartition.State.SERVING || (toleratesTakeovers && !hasLastingOutage(partition));
            String problem = partition.sample().checkpointProblem();
            if (!problem.isEmpty()) {
                problems.put(partition.name(), problem);
            }
        }
        Optional<BookieReport> own = bookie.map(Supplier::get);
        // A rolling restart continues when this process is first ready, and then depends on its replicas.
        healthy &= toleratesTakeovers || !own.map(BookieReport::isVerifying).orElse(false);
        if (healthy && cluster.isPresent()) {
            toleratesTakeovers = true;
        }
        JsonObject details = new JsonObject()
                .put("status", healthy ? "ready" : "not ready")
                .put("version", Version.current())
                .put("problems", ReportedProblem.toJson(reportedProblems()))
                .put("partitions", new JsonObject(states))
                .put("longTermStorage", tier2.report())
                .put(
                        "store",
                        new JsonObject()
                                .put("connections", store.openConnections())
                                .put("connectionsClosedByError", store.closedByError())
                                .put("bytesReceived", store.bytesReceived())
                                .put("bytesSent", store.bytesSent())
                                .put("pauses", store.pauses()));
        if (!problems.isEmpty()) {
            details.put("checkpointProblems", new JsonObject(problems));
        }
        cluster.ifPresent(watch -> details.put("cluster", watch.toJson()));
        own.ifPresent(report -> details.put(
                "bookie",
                JsonObject.of(
                        "id", report.id(),
                        "zone", report.zone().orElse(null),
                        "problems", new JsonArray(report.problems()))));
        journal.ifPresent(local -> details.put(
                "disk",
                new JsonObject()
                        .put("freeBytes", local.disk().freeBytes())
                        .put("enoughBytes", local.disk().resumeBytes())
                        .put("writersWait", lowOnSpace)
                        .put("unansweredSeconds", stalledSeconds)));
        return new HealthServer.Report(healthy, details);
    }

    /** Reports checkpoints that cannot be copied to long-term storage, and files that verification could not repair. */
    public void watch(RocksCheckpointStore checkpoints) {
        checkpoints
                .replicator()
                .ifPresent(replicator -> addSource(() -> replicator.failures().entrySet().stream()
                        .map(failure -> new Problem(
                                Problem.Kind.STORAGE_FAILS, "checkpoints of " + failure.getKey(), failure.getValue()))
                        .toList()));
        addSource(() -> checkpoints.lostFiles().entrySet().stream()
                .flatMap(lost -> lost.getValue().stream()
                        .map(file -> new Problem(
                                Problem.Kind.CHECKPOINT_CORRUPT, lost.getKey(), file + " has no intact copy")))
                .toList());
    }
}
