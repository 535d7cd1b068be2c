/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The leak check for tests that run servers in their own JVM.
 *
 * <p>{@link io.headrace.testkit.leak.LeakCheckExtension} records every reference-counted Netty buffer and every root
 * {@code ByteBudget} and {@code NodeBudget} that is created while a test class runs, on any thread. After the class has
 * stopped its servers and clients, all buffers must be released and all budgets at zero. The check counts instead of
 * sampling and needs no garbage collection. It waits for releases that are still in progress, on the test's thread.
 *
 * <p>The unit is the class, because a server that several tests share keeps data in its caches. A failure names the test
 * that created the resource. Classes must therefore not share servers or run concurrently in one JVM.
 *
 * <p>Resources that remain because a component failed to stop are leaks. The check extends the components' shutdown
 * timeouts, so that a slow machine does not cause such a failure. However, even a successful shutdown does not wait for
 * storage calls in flight. If all components stopped and a completion then finds its event loop stopped, the check therefore
 * ignores what the engine, the log and long-term storage had created until then. It still reports their later resources, and
 * all those of listeners, clients and tests.
 *
 * <p>A module enables the check through JUnit's extension autodetection. The service file is not part of this module,
 * which is also used with other Netty versions.
 */
@NullMarked
package io.headrace.testkit.leak;

import org.jspecify.annotations.NullMarked;
