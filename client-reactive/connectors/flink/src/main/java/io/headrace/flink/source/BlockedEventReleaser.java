/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import org.apache.flink.api.connector.source.SplitEnumeratorContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Releases the enumerator's events that Flink still holds back for a failed subtask. Flink 2.3.0 does so only in a global failover,
 * and otherwise lets the next checkpoint wait for them until its timeout. The source API does not support this, so this class uses
 * Flink internals. Confined to the enumerator thread.
 */
final class BlockedEventReleaser {
    private static final Logger LOG = LoggerFactory.getLogger(BlockedEventReleaser.class);

    private final SplitEnumeratorContext<?> context;

    /** By subtask. Flink has already dropped a subtask's gateway when it reports the reset. */
    private final Map<Integer, Runnable> releases = new HashMap<>();

    BlockedEventReleaser(SplitEnumeratorContext<?> context) {
        this.context = context;
    }

    void onRegistered(int subtask) {
        try {
            Object gateways = FlinkInternals.read(context, "subtaskGateways");
            Method getter = FlinkInternals.method(gateways, "getOnlyGatewayAndCheckReady", int.class);
            releases.put(subtask, releaseOf(getter.invoke(gateways, subtask)));
        } catch (ReflectiveOperationException | RuntimeException e) {
            warn(e);
        }
    }

    void onReset(int subtask) {
        Runnable release = releases.remove(subtask);
        if (release != null) {
            release.run();
        }
    }

    /** Returns an action that opens a subtask's gateway, on the JobManager's main thread. The events then fail to be delivered. */
    static Runnable releaseOf(Object gateway) throws ReflectiveOperationException {
        Executor mainThread = (Executor) FlinkInternals.read(gateway, "mainThreadExecutor");
        Method open = FlinkInternals.method(gateway, "openGatewayAndUnmarkAllCheckpoint");
        return () -> mainThread.execute(() -> {
            try {
                open.invoke(gateway);
            } catch (ReflectiveOperationException e) {
                warn(e);
            }
        });
    }

    private static void warn(Throwable cause) {
        LOG.warn(
                "Cannot release blocked events with this Flink version; a checkpoint may time out after a failover",
                cause);
    }
}
