/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.membership;

import io.headrace.platform.DaemonThreads;
import io.headrace.verticles.cluster.FeatureLevel;
import java.time.Duration;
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
 * <p>An older node that was suspended for longer rejoins without reading the stored level. It then lowers the live level, and
 * rejects the partitions that already have a newer format. Checks run on a dedicated thread, because they block.
 */
public final class FormatUpgrader implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(FormatUpgrader.class);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

    /** Stores a level durably. */
    interface LevelStore {
        /** Returns false if the attempt must be repeated later. */
        boolean raise(FeatureLevel level) throws InterruptedException;
    }

    private final ScheduledExecutorService executor =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.factory("format-upgrader"));
    private final Supplier<FeatureLevel> liveLevel;
    private final Duration delay;
    private final LevelStore store;
    private volatile FeatureLevel storedLevel;

    /** Counting checks instead of reading a clock excludes the time for which this process was suspended. */
    private long passedChecks;

    FormatUpgrader(FeatureLevel storedLevel, Supplier<FeatureLevel> liveLevel, Duration delay, LevelStore store) {
        this.storedLevel = storedLevel;
        this.liveLevel = liveLevel;
        this.delay = delay;
        this.store = store;
    }

    void start() {
        if (!storedLevel.supports(FeatureLevel.LATEST)) {
            LOG.info(
                    "The formats of feature level {} stay disabled until no older node has run for {} s",
                    FeatureLevel.LATEST.number(),
                    delay.toSeconds());
            var unused =
                    executor.scheduleWithFixedDelay(this::check, 0, CHECK_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    /** Returns the level whose formats may be written now. Thread-safe and non-blocking. */
    public FeatureLevel writableLevel() {
        FeatureLevel stored = storedLevel;
        FeatureLevel live = liveLevel.get();
        return live.supports(stored) ? stored : live;
    }

    void check() {
        passedChecks = liveLevel.get().supports(FeatureLevel.LATEST) ? passedChecks + 1 : 0;
        try {
            if (passedChecks > delay.dividedBy(CHECK_INTERVAL) && store.raise(FeatureLevel.LATEST)) {
                storedLevel = FeatureLevel.LATEST;
                LOG.info(
                        "Enabled the formats of feature level {}; older nodes can no longer start",
                        storedLevel.number());
                executor.shutdown();
            }
        } catch (RuntimeException e) {
            LOG.warn("Failed to store the feature level, will retry: {}", e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }
}
