/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Server wiring: {@code StandaloneServer} runs a standalone server and {@code ClusterNode} a cluster node. Each opens its
 * storage and partitions, and {@code ServerAssembly} adds everything that both have in common. The components are in the sibling
 * packages, which do not depend on this one.
 *
 * <p>{@code ClusterServer} is the process of {@code headrace server}, which runs a node beside a bookie and a ZooKeeper
 * server, as its {@code ProcessLayout} specifies.
 *
 * <p><b>Startup.</b> A standalone server runs its storage in-process and owns all partitions. A cluster node discovers
 * bookies and other nodes through ZooKeeper, and owns the partitions that placement assigns to it. Once all partitions
 * are serving, the listeners accept clients and the server prints {@code READY}.
 *
 * <p>Startup and shutdown run on threads that may block.
 */
@NullMarked
package io.headrace.server.node;

import org.jspecify.annotations.NullMarked;
