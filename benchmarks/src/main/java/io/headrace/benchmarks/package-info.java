/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Comparative benchmarks. Workloads access a client through {@link io.headrace.benchmarks.BenchmarkDriver}. Drivers for clients
 * other than the Pravega client are in {@code benchmarks/peers}, each compiled against its own client library. Each
 * driver runs in a separate JVM, treats the server as a black box, and appends one line per value to a results file.
 */
@NullMarked
package io.headrace.benchmarks;

import org.jspecify.annotations.NullMarked;
