/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.bus;

import io.headrace.bridge.BridgeVerticle;
import io.headrace.verticles.cluster.ClusterView;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Supplier;

/** Publishes this node's partitions to applications when they change, and periodically because messages can be lost. */
public final class OwnershipPublisher extends VerticleBase {
    private static final long CHECK_MILLIS = 500;
    private static final int CHECKS_PER_REPEAT = 10;

    private final String nodeId;
    private final Supplier<ClusterView> view;

    /** Identifies this run of the node, within which versions increase. */
    private final String runId = UUID.randomUUID().toString();

    private List<String> partitions = List.of();
    private long version;
    private long checks;

    /**
     * Creates the verticle.
     *
     * @param view returns the current view, or an empty one while the node has no session
     */
    public OwnershipPublisher(String nodeId, Supplier<ClusterView> view) {
        this.nodeId = nodeId;
        this.view = view;
    }

    @Override
    public Future<?> start() {
        vertx.setPeriodic(CHECK_MILLIS, timer -> check());
        return Future.succeededFuture();
    }

    private void check() {
        List<String> current = view.get().owners().entrySet().stream()
                .filter(owner -> owner.getValue().equals(nodeId))
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
        if (!current.equals(partitions)) {
            partitions = current;
            version++;
        } else if (++checks % CHECKS_PER_REPEAT != 0) {
            return;
        }
        JsonObject state = JsonObject.of("op", "partitions", "node", nodeId, "id", runId)
                .put("partitions", new JsonArray(partitions))
                .put("version", version);
        vertx.eventBus().publish(BridgeVerticle.OWNERSHIP_ADDRESS, state);
    }
}
