/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import io.headrace.server.Version;
import io.headrace.server.storage.LocalJournal;
import io.headrace.server.storage.LongTermStorage;
import io.headrace.verticles.host.HostedPartition;
import io.headrace.verticles.host.PartitionHost;
import io.headrace.verticles.wire.WireCounters;
import io.vertx.core.json.JsonObject;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Collects what {@code /health} reports. May be asked from any thread. */
public final class Health {
    /** A busy disk may take seconds for a sync. One that takes longer keeps all writers waiting, perhaps for ever. */
    public static final long SILENT_SECONDS = 10;

    private final PartitionHost host;
    private final WireCounters store;
    private final Optional<LocalJournal> journal;
    private final LongTermStorage tier2;
    private final Optional<ClusterWatch> cluster;
    private volatile boolean isOpen;

    /**
     * Reports on these parts of a server.
     *
     * @param journal the log, if that is on this machine
     * @param cluster watch of the cluster, if this is a node of one
     */
    Health(
            PartitionHost host,
            WireCounters store,
            Optional<LocalJournal> journal,
            LongTermStorage tier2,
            Optional<ClusterWatch> cluster) {
        this.host = host;
        this.store = store;
        this.journal = journal;
        this.tier2 = tier2;
        this.cluster = cluster;
    }

    /**
     * To be called when clients are let in or sent here. Until then the server is not ready, since its start may still
     * fail.
     */
    void opened() {
        isOpen = true;
    }

    /** To be called when the server begins to end, so that load balancers send no more clients. */
    void closing() {
        isOpen = false;
    }

    /**
     * Healthy means that clients are let in, that every partition that is here serves, that writers need not wait for disk
     * space, that the disk does what it is asked for, and that a node of a cluster is in it: one that is not has no partitions. Long-term storage may be away for a
     * while, and checkpoints may fail: nothing is lost by that.
     */
    HealthServer.Report report() {
        Map<String, Object> states = new TreeMap<>();
        Map<String, Object> problems = new TreeMap<>();
        boolean isShort = journal.map(each -> each.disk().isShort()).orElse(false);
        long unansweredSeconds =
                journal.map(each -> each.logs().unansweredMillis() / 1_000).orElse(0L);
        boolean healthy = isOpen
                && !isShort
                && unansweredSeconds < SILENT_SECONDS
                && cluster.map(ClusterWatch::isInCluster).orElse(true);
        for (HostedPartition<?, ?> partition : host.partitions()) {
            HostedPartition.State state = partition.state();
            states.put(partition.name(), state.name().toLowerCase(Locale.ROOT));
            healthy &= state == HostedPartition.State.SERVING;
            String problem = partition.sample().checkpointProblem();
            if (!problem.isEmpty()) {
                problems.put(partition.name(), problem);
            }
        }
        JsonObject details = new JsonObject()
                .put("status", healthy ? "ready" : "not ready")
                .put("version", Version.current())
                .put("partitions", new JsonObject(states))
                .put("longTermStorage", tier2.report())
                .put(
                        "store",
                        new JsonObject()
                                .put("connections", store.open())
                                .put("connectionsClosedByError", store.closedByError())
                                .put("bytesReceived", store.bytesReceived())
                                .put("bytesSent", store.bytesSent())
                                .put("pauses", store.pauses()));
        if (!problems.isEmpty()) {
            details.put("checkpointProblems", new JsonObject(problems));
        }
        cluster.ifPresent(watch -> details.put("cluster", watch.toJson()));
        journal.ifPresent(each -> details.put(
                "disk",
                new JsonObject()
                        .put("freeBytes", each.disk().freeBytes())
                        .put("enoughBytes", each.disk().enoughBytes())
                        .put("writersWait", isShort)
                        .put("unansweredSeconds", unansweredSeconds)));
        return new HealthServer.Report(healthy, details);
    }
}
