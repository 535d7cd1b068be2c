/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Collects the metrics of a node's partitions, HTTP requests and reader groups, and serves their history. The
 * {@code GroupSupervisor} also expires group members. Values are
 * recorded on event loops and read on the worker thread that handles a scrape.
 */
@NullMarked
package io.headrace.server.monitor;

import org.jspecify.annotations.NullMarked;
