/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.health;

import io.headrace.server.partition.PartitionCounts;
import io.headrace.verticles.cluster.ClockSkew;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.FailureDetector;
import io.headrace.verticles.cluster.NodeReport;
import io.headrace.verticles.cluster.PartitionMove;
import io.headrace.verticles.cluster.ReportedProblem;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports this node's view of the cluster, its problems, and its clock skew relative to ZooKeeper. They appear in
 * {@code /health}, and are published to ZooKeeper for {@code headrace cluster status}.
 *
 * <p>{@link #check} must be called from a single thread. All other methods are thread-safe.
 */
public final class ClusterMonitor {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterMonitor.class);

    public static final long PERIOD_MILLIS = 2_000;

    /** Number of checks between reports while nothing changes. */
    static final int CHECKS_BETWEEN_REPORTS = 15;

    /** Keeps {@code /health} small, because load balancers poll it. */
    private static final int MAX_RECENT_MOVES = 50;

    /** Publishes node reports. */
    @FunctionalInterface
    public interface ReportWriter {
        /**
         * Writes a report on a best-effort basis.
         *
         * @param written called on success with ZooKeeper's timestamp for the write, in epoch milliseconds
         */
        void write(NodeReport report, LongConsumer written);
    }

    private final String nodeId;
    private final PartitionCounts partitions;
    private final Supplier<ClusterView> view;
    private final BooleanSupplier isCurrent;
    private final Supplier<Map<String, FailureDetector.Failure>> failures;
    private final ReportWriter reportWriter;
    private final LongSupplier clock;
    private int checksUntilReport;
    private List<ReportedProblem> problems = List.of();
    private volatile Supplier<List<ReportedProblem>> problemSource = List::of;
    private volatile Optional<Supplier<JsonObject>> hazelcast = Optional.empty();
    private volatile Map<String, String> unreachable = Map.of();
    private volatile long aheadMillis;

    /**
     * Creates a monitor without running a check.
     *
     * @param nodeId this node's ID
     * @param partitions the cluster's partition counts
     * @param isCurrent whether the view is up to date
     * @param failures see {@link FailureDetector#failures}
     * @param clock the local time in epoch milliseconds
     */
    public ClusterMonitor(
            String nodeId,
            PartitionCounts partitions,
            Supplier<ClusterView> view,
            BooleanSupplier isCurrent,
            Supplier<Map<String, FailureDetector.Failure>> failures,
            ReportWriter reportWriter,
            LongSupplier clock) {
        this.nodeId = nodeId;
        this.partitions = partitions;
        this.view = view;
        this.isCurrent = isCurrent;
        this.failures = failures;
        this.reportWriter = reportWriter;
        this.clock = clock;
    }

    /** Sets the source of the problems included in this node's reports. The source must not block. */
    public void reportProblems(Supplier<List<ReportedProblem>> source) {
        problemSource = source;
    }

    /** Adds the state of Hazelcast to {@link #toJson}. The source must not block. */
    public void reportHazelcast(Supplier<JsonObject> source) {
        hazelcast = Optional.of(source);
    }

    /** Publishes a report if one is due. */
    public void check() {
        Map<String, String> found = new TreeMap<>();
        failures.get().forEach((node, failure) -> found.put(node, failure.toString()));
        found.keySet().retainAll(view.get().nodes().keySet());
        List<ReportedProblem> current = problemSource.get();
        boolean changed = !found.equals(unreachable) || !current.equals(problems);
        problems = current;
        unreachable = found;
        if (changed || checksUntilReport-- == 0) {
            checksUntilReport = CHECKS_BETWEEN_REPORTS;
            report();
        }
    }

    /** Returns a problem for each {@linkplain ClusterView#unreachable unreachable} node, which may be this one. */
    public List<Problem> problems() {
        ClusterView snapshot = isInCluster() ? view.get() : ClusterView.EMPTY;
        return snapshot.unreachable().stream()
                .sorted()
                .map(node -> new Problem(
                        Problem.Kind.NODE_ISOLATED,
                        node,
                        "most nodes cannot connect to node " + node + " at "
                                + Objects.requireNonNull(snapshot.nodes().get(node))
                                        .bus() + ", so it receives no partitions"))
                .toList();
    }

    /** Returns whether this node can serve clients, which needs a session and the replies of other nodes. */
    boolean isReady() {
        return isInCluster() && !view.get().unreachable().contains(nodeId);
    }

    private void report() {
        long before = clock.getAsLong();
        reportWriter.write(new NodeReport(before, unreachable, problems), written -> {
            // ZooKeeper wrote the report between the two clock readings, so use their midpoint.
            compareClocks((before + clock.getAsLong()) / 2 - written);
        });
    }

    private void compareClocks(long ahead) {
        boolean hadSkew = hasClockSkew();
        aheadMillis = ahead;
        if (hasClockSkew() && !hadSkew) {
            LOG.warn(
                    "This node's clock {}; synchronize the clocks. The skew does not affect durability,"
                            + " but it shifts time-based features such as retention",
                    ClockSkew.describe(ahead));
        } else if (hadSkew && !hasClockSkew()) {
            LOG.info("This node's clock is back in sync with ZooKeeper's");
        }
    }

    private boolean hasClockSkew() {
        return ClockSkew.exceedsTolerance(aheadMillis);
    }

    /** Returns whether this node has a ZooKeeper session and is therefore a cluster member. */
    private boolean isInCluster() {
        return isCurrent.getAsBoolean();
    }

    public int nodes() {
        return isInCluster() ? view.get().nodes().size() : 0;
    }

    public int unreachableNodes() {
        return unreachable.size();
    }

    /** Returns how far this node's clock is ahead of ZooKeeper's; negative if it is behind. */
    public long clockAheadMillis() {
        return aheadMillis;
    }

    /** Returns the cluster section of {@code /health}. */
    JsonObject toJson() {
        ClusterView snapshot = view.get();
        JsonObject reasons = new JsonObject();
        new TreeMap<>(unreachable).forEach(reasons::put);
        JsonObject weights = new JsonObject();
        new TreeMap<>(snapshot.nodes()).forEach((id, node) -> weights.put(id, node.weight()));
        JsonObject moves = new JsonObject();
        PendingMoves.of(partitions.segmentsPartitions(), partitions.streamsPartitions(), snapshot)
                .forEach(moves::put);
        JsonObject json = new JsonObject()
                .put("node", nodeId)
                .put("zooKeeper", isInCluster() ? "connected" : "session lost")
                .put(
                        "nodes",
                        new JsonArray(
                                snapshot.nodes().keySet().stream().sorted().toList()))
                .put("weights", weights)
                .put("moves", moves)
                .put(
                        "recentMoves",
                        new JsonArray(snapshot.assignment().history().stream()
                                .limit(MAX_RECENT_MOVES)
                                .map(PartitionMove::toJson)
                                .toList()))
                .put(
                        "flapping",
                        new JsonArray(List.copyOf(
                                snapshot.assignment().flappingWarnings().keySet())))
                .put("unreachable", reasons)
                .put("clockAheadMillis", aheadMillis)
                .put("clockDiffers", hasClockSkew());
        hazelcast.ifPresent(source -> json.put("hazelcast", source.get()));
        return json;
    }
}
