/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Contract tests that every partition log must pass, as a suite to extend; and logs in memory, for tests that run
 * partitions on real event loops. Never part of a server.
 */
@NullMarked
package io.headrace.testkit.log;

import org.jspecify.annotations.NullMarked;
