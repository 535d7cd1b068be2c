/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/** Tests for the BookKeeper log store, run against a real in-process ZooKeeper server and bookie. */
@NullMarked
package io.headrace.persistence.bookkeeper;

import org.jspecify.annotations.NullMarked;
