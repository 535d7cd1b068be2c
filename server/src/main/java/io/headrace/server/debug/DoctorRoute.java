/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.debug;

import io.headrace.security.Operation;
import io.headrace.server.doctor.Doctor;
import io.headrace.server.settings.Settings;
import io.headrace.verticles.cluster.ReportedProblem;
import io.headrace.verticles.gateway.ApiRouter;
import io.headrace.verticles.gateway.HttpResponses;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Serves {@code GET /v1/doctor} with the {@code headrace doctor} findings for this server's machine, disk and cluster.
 * The checks write to disk and contact other processes, so results are cached for ten seconds. Thread-safe.
 */
public final class DoctorRoute {
    private static final long CACHE_TTL_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final Vertx vertx;
    private final Doctor doctor;
    private final Supplier<List<ReportedProblem>> problems;
    private Future<JsonObject> latest = Future.failedFuture("checks have not run yet");
    private long lastRunNanos;

    /** Creates the route; for {@code problems} see {@link Doctor#examineRunningServer}. */
    public DoctorRoute(Vertx vertx, Settings settings, Supplier<List<ReportedProblem>> problems) {
        this.problems = problems;
        this.vertx = vertx;
        this.doctor = new Doctor(settings, Optional.empty());
    }

    /** Adds the route. */
    public void mount(ApiRouter router) {
        router.get("/v1/doctor", Operation.ADMINISTER).handler(this::handle);
    }

    private synchronized Future<JsonObject> findings() {
        long now = System.nanoTime();
        if (latest.failed() || (latest.isComplete() && now - lastRunNanos > CACHE_TTL_NANOS)) {
            lastRunNanos = now;
            latest = vertx.executeBlocking(
                    () -> doctor.examineRunningServer(problems.get()).toJson(SecretMasker::mask), false);
        }
        return latest;
    }

    private void handle(RoutingContext context) {
        Future.fromCompletionStage(findings().toCompletionStage(), vertx.getOrCreateContext())
                .onSuccess(json -> HttpResponses.json(context.request(), 200, json))
                .onFailure(context::fail);
    }
}
