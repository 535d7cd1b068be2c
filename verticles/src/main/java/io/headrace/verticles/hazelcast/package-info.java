/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Connects applications to the nodes' event bus through the Vert.x Hazelcast cluster manager. Hazelcast only locates
 * applications and their consumers. Nodes locate each other in ZooKeeper, so a Hazelcast outage or split affects neither
 * partition ownership nor clients of the other protocols.
 *
 * <p>Hazelcast calls can block for minutes. They run on one dedicated thread and on the workers of a private Vert.x
 * instance, never on the node's event loops or workers. Nodes with security enabled do not use this package, because the
 * free edition of Hazelcast has neither TLS nor authentication.
 */
@NullMarked
package io.headrace.verticles.hazelcast;

import org.jspecify.annotations.NullMarked;
