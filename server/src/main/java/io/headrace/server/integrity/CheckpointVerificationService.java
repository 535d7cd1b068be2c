/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.integrity;

import io.headrace.formats.ProblemException;
import io.headrace.persistence.rocksdb.CheckpointVerification;
import io.headrace.persistence.rocksdb.RocksCheckpointStore;
import io.headrace.verticles.cluster.ClusteredVertx;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.WorkerExecutor;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Verifies a partition's checkpoints on the node that owns it. Verification can take minutes, so callers poll for the
 * result.
 */
public final class CheckpointVerificationService {
    private static final String ADDRESS = "verify";
    private static final long POLL_MILLIS = 1_000;
    private static final long TIMEOUT_MILLIS = 10_000;

    private record Job(String run, Future<CheckpointVerification> result) {}

    private final Vertx vertx;
    private final RocksCheckpointStore store;
    private final Function<String, @Nullable String> ownerOf;

    /** The latest job per partition. Confined to the consumer's event loop. */
    private final Map<String, Job> jobs = new HashMap<>();

    private CheckpointVerificationService(
            Vertx vertx, RocksCheckpointStore store, Function<String, @Nullable String> ownerOf) {
        this.vertx = vertx;
        this.store = store;
        this.ownerOf = ownerOf;
    }

    /**
     * Starts accepting verification requests for this node's partitions.
     *
     * @param ownerOf returns the node that owns a partition, or null if it has no owner
     */
    public static CheckpointVerificationService start(
            Vertx vertx, RocksCheckpointStore store, String node, Function<String, @Nullable String> ownerOf) {
        CheckpointVerificationService checks = new CheckpointVerificationService(vertx, store, ownerOf);
        vertx.eventBus().consumer(ClusteredVertx.address(ADDRESS, node), checks::handle);
        return checks;
    }

    /**
     * Starts or polls the verification identified by {@code run}. The {@code done} field of the response indicates
     * completion.
     */
    Future<JsonObject> poll(String partition, String run) {
        String owner = ownerOf.apply(partition);
        if (owner == null) {
            return Future.failedFuture(new ProblemException(503, "no node owns " + partition));
        }
        return vertx.eventBus()
                .<JsonObject>request(
                        ClusteredVertx.address(ADDRESS, owner),
                        new JsonObject().put("partition", partition).put("run", run),
                        new DeliveryOptions().setSendTimeout(TIMEOUT_MILLIS))
                .map(Message::body)
                .recover(cause ->
                        Future.failedFuture(new ProblemException(503, "node " + owner + ": " + cause.getMessage())));
    }

    private void handle(Message<JsonObject> request) {
        String partition = request.body().getString("partition");
        String run = request.body().getString("run");
        Job job = jobs.get(partition);
        if (job == null || (job.result.isComplete() && !job.run.equals(run))) {
            job = new Job(run, verify(partition));
            jobs.put(partition, job);
        }
        job.result
                .timeout(POLL_MILLIS, TimeUnit.MILLISECONDS)
                .onComplete(
                        result -> request.reply(new JsonObject()
                                .put("done", true)
                                .put("files", result.files())
                                .put("repaired", new JsonArray(result.repaired()))
                                .put("lost", new JsonArray(result.lost()))),
                        cause -> {
                            if (cause instanceof TimeoutException) {
                                request.reply(new JsonObject().put("done", false));
                            } else {
                                jobs.remove(partition);
                                request.fail(0, cause.getMessage());
                            }
                        });
    }

    private Future<CheckpointVerification> verify(String partition) {
        // Avoid the shared pool, which reports a task as blocked after one minute.
        WorkerExecutor worker = vertx.createSharedWorkerExecutor("checkpoint-verify", 2, 1, TimeUnit.DAYS);
        return worker.executeBlocking(() -> store.verify(partition, bytes -> {}), false)
                .eventually(worker::close);
    }
}
