/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Test utilities for waiting on other threads and processes. They block, so they must never run on an event loop or in
 * the simulator. This package depends only on the JDK and Awaitility, which the tests of all modules have.
 */
@NullMarked
package io.headrace.testkit.waiting;

import org.jspecify.annotations.NullMarked;
