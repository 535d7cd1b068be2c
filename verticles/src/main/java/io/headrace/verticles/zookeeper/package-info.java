/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Stores the cluster registry and the immutable cluster metadata in ZooKeeper. The registry has a dedicated thread, to
 * which ZooKeeper client callbacks are dispatched. Calls made at startup or by CLI commands block the main thread. This
 * package does not decide partition ownership: placement decides it, and the log enforces it.
 *
 * <p>{@code ZooKeeperRegistry} always has one {@code RegistrySession}, and starts a new one when it ends. A session
 * reads the cluster state ({@code ViewReader}), registers this node ({@code NodeRegistrar}) and claims partitions
 * ({@code PartitionClaimer}).
 */
@NullMarked
package io.headrace.verticles.zookeeper;

import org.jspecify.annotations.NullMarked;
