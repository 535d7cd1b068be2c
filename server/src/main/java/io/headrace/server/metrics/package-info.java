/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Server metrics. {@link io.headrace.server.metrics.Metric} defines every metric with its labels and description.
 * {@code MetricsTest} derives the dashboard, alerts and reference page in {@code conf/} from it, and
 * verifies that they are up to date.
 *
 * <p>Each component keeps its own values in plain event loop fields or striped counters, so recording neither allocates
 * nor locks. Values are read on a worker thread when {@code /metrics} is scraped and may be slightly stale. Collection
 * must not modify state or wait for an event loop. {@link io.headrace.server.metrics.MetricHistory} retains the last
 * hour of selected metrics for the console.
 */
@NullMarked
package io.headrace.server.metrics;

import org.jspecify.annotations.NullMarked;
