/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Storage backends for partition logs and rows, one per package: the journal for a single server, BookKeeper for
 * clusters, and RocksDB for rows and checkpoints. They implement the interfaces in {@code engine.log} and
 * {@code engine.state}; {@code ensemble} runs stock bookies and ZooKeeper servers. None of these packages handles
 * client connections. Each documents its own threading model.
 */
@NullMarked
package io.headrace.persistence;

import org.jspecify.annotations.NullMarked;
