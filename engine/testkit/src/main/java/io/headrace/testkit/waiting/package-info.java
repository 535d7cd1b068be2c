/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * How tests wait for other threads and processes. It blocks its caller, so it must never run on an event loop or in the simulator. It needs
 * nothing but the JDK, as {@code testkit.net}.
 */
@NullMarked
package io.headrace.testkit.waiting;

import org.jspecify.annotations.NullMarked;
