/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Where partitions keep their logs and rows, one package for each way: the journal of a single server, BookKeeper for
 * clusters, RocksDB for rows and checkpoints. They implement the ports of {@code engine.log} and {@code engine.state};
 * {@code ensemble} runs bookies and ZooKeeper as their authors ship them. No package here knows a socket of a client.
 */
@NullMarked
package io.headrace.persistence;

import org.jspecify.annotations.NullMarked;
