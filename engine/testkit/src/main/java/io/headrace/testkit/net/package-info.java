/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Ports on the loopback address for servers that tests start. May be called from any thread. It needs nothing but the JDK, because tests
 * with other versions of Netty, those of Pravega's client, Flink and Spark, use it too.
 */
@NullMarked
package io.headrace.testkit.net;

import org.jspecify.annotations.NullMarked;
