/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * A JUnit 5 extension that runs a standalone server inside the test JVM; see
 * {@link io.headrace.junit.HeadraceExtension}. The server is started and stopped on JUnit's threads, and runs on its own
 * Vert.x instance.
 */
@NullMarked
package io.headrace.junit;

import org.jspecify.annotations.NullMarked;
