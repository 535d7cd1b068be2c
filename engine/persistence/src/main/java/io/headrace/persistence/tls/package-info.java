/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Mutual TLS for connections to ZooKeeper and bookies: the ZooKeeper and BookKeeper settings, and the plugin classes
 * that they reference. The plugins run on ZooKeeper's and BookKeeper's threads.
 */
@NullMarked
package io.headrace.persistence.tls;

import org.jspecify.annotations.NullMarked;
