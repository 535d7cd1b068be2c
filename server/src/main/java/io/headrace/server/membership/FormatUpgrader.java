/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.membership;

import io.headrace.platform.DaemonThreads;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.host.FeatureLevel;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Completes a rolling upgrade by raising the cluster's stored feature level, which keeps older nodes from starting. An older
 * node that is merely restarting is not among the live nodes, so these must first support the level for a whole delay.
 *
 * <p>An older node that was suspended for longer rejoins without reading the stored level. It is drained, and lowers the
 * {@link #level} until it leaves. Checks run on a dedicated thread, because they block.
 */
public final class FormatUpgrader implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(FormatUpgrader.class);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

    /** Changes the cluster state in ZooKeeper. */
    interface ClusterUpdater {
        /** Stores a level durably. Returns false if the attempt must be repeated later. */
        boolean raise(FeatureLevel level) throws InterruptedException;

        void drain(String node) throws InterruptedException;
    }

    private final ScheduledExecutorService executor =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.factory("format-upgrader"));
    private final Supplier<ClusterView> view;
    private final Duration delay;
    private final ClusterUpdater cluster;
    private volatile FeatureLevel storedLevel;

    /** Counting checks instead of reading a clock excludes the time for which this process was suspended. */
    private long passedChecks;

    FormatUpgrader(FeatureLevel storedLevel, Supplier<ClusterView> view, Duration delay, ClusterUpdater cluster) {
        this.storedLevel = storedLevel;
        this.view = view;
        this.delay = delay;
        this.cluster = cluster;
    }

    void start() {
        if (!storedLevel.supports(FeatureLevel.LATEST)) {
            LOG.info(
                    "The formats of feature level {} stay disabled until no older node has run for {} s",
                    FeatureLevel.LATEST.number(),
                    delay.toSeconds());
        }
        var unused = executor.scheduleWithFixedDelay(this::check, 0, CHECK_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Returns the level that may be used now: the stored one, unless an older node is known. Thread-safe and non-blocking. */
    public FeatureLevel level() {
        FeatureLevel stored = storedLevel;
        ClusterView current = view.get();
        FeatureLevel live = current.featureLevel();
        return current.nodes().isEmpty() || live.supports(stored) ? stored : live;
    }

    void check() {
        try {
            if (storedLevel.supports(FeatureLevel.LATEST)) {
                drainOlderNodes();
            } else {
                raiseLevelIfDue();
            }
        } catch (RuntimeException e) {
            LOG.warn("Failed to complete the upgrade of the cluster, will retry: {}", e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void raiseLevelIfDue() throws InterruptedException {
        passedChecks = view.get().featureLevel().supports(FeatureLevel.LATEST) ? passedChecks + 1 : 0;
        if (passedChecks > delay.dividedBy(CHECK_INTERVAL) && cluster.raise(FeatureLevel.LATEST)) {
            storedLevel = FeatureLevel.LATEST;
            LOG.info("Enabled the formats of feature level {}; older nodes can no longer start", storedLevel.number());
        }
    }

    private void drainOlderNodes() throws InterruptedException {
        List<NodeInfo> older = view.get().nodes().values().stream()
                .filter(node -> node.weight() > 0 && !node.featureLevel().supports(storedLevel))
                .toList();
        for (NodeInfo node : older) {
            LOG.warn(
                    "Draining node {}: it has feature level {}, but the cluster requires {}; upgrade it",
                    node.id(),
                    node.featureLevel().number(),
                    storedLevel.number());
            cluster.drain(node.id());
        }
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }
}
