/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The contract test suite for partition logs, and in-memory logs for tests that run partitions on real event loops. For
 * tests only.
 */
@NullMarked
package io.headrace.testkit.log;

import org.jspecify.annotations.NullMarked;
