/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Black-box compatibility tests. The Pravega client runs in the test JVM. The packaged server and the reactive client
 * programs run in separate processes, and their classes must not be on the test class path.
 */
@NullMarked
package io.headrace.compatibility;

import org.jspecify.annotations.NullMarked;
