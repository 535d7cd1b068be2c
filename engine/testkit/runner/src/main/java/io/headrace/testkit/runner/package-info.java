/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
/**
 * What the tests of all modules share: the tier, the seeds of simulations, the limit on waits, checks for external
 * programs, and two listeners that JUnit loads as services. The listeners dump the threads of a test that may hang
 * and record the time of each test class.
 *
 * <p>All static methods and listeners are thread-safe, because JUnit may run test classes concurrently.
 */
@NullMarked
package io.headrace.testkit.runner;

import org.jspecify.annotations.NullMarked;
