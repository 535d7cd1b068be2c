/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Health reports and the problems that require operator attention. {@code HealthServer} responds before the other
 * listeners do, because it reports readiness. {@code ClusterMonitor} probes the event buses of the other nodes every
 * few seconds. Both run on event loops and must not block. {@code ClusterProblems} serves commands and blocks on
 * ZooKeeper.
 */
@NullMarked
package io.headrace.server.health;

import org.jspecify.annotations.NullMarked;
