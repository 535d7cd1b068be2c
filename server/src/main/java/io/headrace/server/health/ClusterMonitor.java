/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.health;

import io.headrace.codecs.node.Endpoint;
import io.headrace.server.partition.PartitionCounts;
import io.headrace.verticles.cluster.ClockSkew;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.cluster.NodeReport;
import io.headrace.verticles.cluster.PartitionMove;
import io.headrace.verticles.cluster.ReportedProblem;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Monitors event bus connectivity to other nodes, and clock skew relative to ZooKeeper. Changes are logged; the current
 * state is reported in {@code /health} and published to ZooKeeper for {@code headrace cluster status}.
 *
 * <p>{@link #check} must be called from a single thread. All other methods are thread-safe.
 */
public final class ClusterMonitor {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterMonitor.class);

    public static final long PERIOD_MILLIS = 2_000;

    /** Connect timeout for probing another node. */
    public static final int CONNECT_TIMEOUT_MILLIS = 2_000;

    /** Number of checks between reports while nothing changes. */
    static final int CHECKS_BETWEEN_REPORTS = 15;

    /**
     * Consecutive failures after which a node is considered unreachable. One is not enough, because a stopping node
     * stays in the view briefly.
     */
    private static final int FAILURE_THRESHOLD = 2;

    /** Keeps the number of connections linear in the cluster size. */
    static final int PROBES_PER_CHECK = 5;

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
    private final Function<Endpoint, Future<Optional<String>>> probe;
    private final ReportWriter reportWriter;
    private final LongSupplier clock;
    private final Map<String, Integer> failures = new ConcurrentHashMap<>();
    private int checksUntilReport;
    private long rotation;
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
     * @param probe connects to an address and yields the failure reason, or empty on success
     * @param clock the local time in epoch milliseconds
     */
    public ClusterMonitor(
            String nodeId,
            PartitionCounts partitions,
            Supplier<ClusterView> view,
            BooleanSupplier isCurrent,
            Function<Endpoint, Future<Optional<String>>> probe,
            ReportWriter reportWriter,
            LongSupplier clock) {
        this.nodeId = nodeId;
        this.partitions = partitions;
        this.view = view;
        this.isCurrent = isCurrent;
        this.probe = probe;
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

    /**
     * Probes other nodes and publishes a report if one is due. Must not be called again until the returned future
     * completes.
     */
    public Future<Void> check() {
        Map<String, String> found = new ConcurrentHashMap<>();
        List<Future<?>> attempts = new ArrayList<>();
        Map<String, NodeInfo> nodes = view.get().nodes();
        for (NodeInfo node : selectProbes(nodes)) {
            attempts.add(probe.apply(node.bus()).onSuccess(failure -> onProbeResult(node, failure, found)));
        }
        failures.keySet().retainAll(nodes.keySet());
        return Future.all(attempts).<Void>mapEmpty().onSuccess(done -> {
            List<ReportedProblem> current = problemSource.get();
            boolean changed = !found.equals(unreachable) || !current.equals(problems);
            problems = current;
            updateUnreachable(found);
            if (changed || checksUntilReport-- == 0) {
                checksUntilReport = CHECKS_BETWEEN_REPORTS;
                report();
            }
        });
    }

    /** Returns the nodes that failed their last probe, and the next few of the others in rotation. */
    private List<NodeInfo> selectProbes(Map<String, NodeInfo> nodes) {
        List<NodeInfo> others = new TreeMap<>(nodes)
                .values().stream()
                        .filter(node -> !node.id().equals(nodeId) && node.bus().port() != 0)
                        .toList();
        rotation += PROBES_PER_CHECK;
        return IntStream.range(0, others.size())
                .filter(i -> Math.floorMod(i - rotation, others.size()) < PROBES_PER_CHECK
                        || failures.containsKey(others.get(i).id()))
                .mapToObj(others::get)
                .toList();
    }

    private void onProbeResult(NodeInfo node, Optional<String> failure, Map<String, String> found) {
        if (failure.isEmpty()) {
            failures.remove(node.id());
        } else if (failures.merge(node.id(), 1, Integer::sum) >= FAILURE_THRESHOLD) {
            found.put(node.id(), node.bus() + ": " + failure.get());
        }
    }

    private void updateUnreachable(Map<String, String> found) {
        Map<String, String> before = unreachable;
        unreachable = Map.copyOf(found);
        new TreeMap<>(found).forEach((id, reason) -> {
            if (!before.containsKey(id)) {
                LOG.warn(
                        "Cannot reach node {} at its advertised event bus address ({}); commands to its"
                                + " partitions will fail. Check --advertised-bus and --advertised-host on that"
                                + " node, and the network",
                        id,
                        reason);
            }
        });
        before.keySet().stream()
                .filter(id -> !found.containsKey(id))
                .sorted()
                .forEach(id -> LOG.info("Node {} is reachable again or has left the cluster", id));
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
    boolean isInCluster() {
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
