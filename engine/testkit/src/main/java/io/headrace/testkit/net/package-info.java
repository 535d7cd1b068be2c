/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Allocates loopback ports and injects network faults. Thread-safe. Depends only on the JDK, because it is also used by
 * tests that run with other Netty versions (the Pravega client, Flink and Spark).
 */
@NullMarked
package io.headrace.testkit.net;

import org.jspecify.annotations.NullMarked;
