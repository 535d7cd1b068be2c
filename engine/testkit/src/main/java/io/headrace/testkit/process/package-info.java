/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Runs the packaged server and other programs as child processes. Methods block the calling test thread. Depends only
 * on the JDK and Awaitility, because the Pravega client, Flink and Spark tests have their own library
 * versions.
 */
@NullMarked
package io.headrace.testkit.process;

import org.jspecify.annotations.NullMarked;
