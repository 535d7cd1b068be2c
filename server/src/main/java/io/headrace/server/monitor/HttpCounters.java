/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.monitor;

import io.headrace.server.metrics.Metric;
import io.headrace.server.metrics.MetricSamples;
import io.vertx.ext.web.RoutingContext;
import java.util.concurrent.atomic.AtomicLongArray;

/** Counts HTTP responses by status class. Thread-safe. */
public final class HttpCounters {
    private static final int CLASSES = 6;
    private static final int PER_CLASS = 100;

    private final AtomicLongArray responses = new AtomicLongArray(CLASSES);

    /**
     * Counts the response when its headers are written, and passes the request to the next handler. WebSocket upgrades
     * are not counted.
     */
    public void count(RoutingContext context) {
        context.addHeadersEndHandler(
                ignored -> responses.incrementAndGet(context.response().getStatusCode() / PER_CLASS % CLASSES));
        context.next();
    }

    public void addTo(MetricSamples samples) {
        for (int i = 1; i < CLASSES; i++) {
            long count = responses.get(i);
            if (count > 0) {
                samples.add(Metric.HTTP_RESPONSES, count, i + "xx");
            }
        }
    }
}
