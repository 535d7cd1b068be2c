/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Checks that one client cannot harm another. For every operation of every protocol, one owner repeats it with high
 * concurrency, stalls halfway or stops reading, while others must complete their work. Tests assert progress, not latency.
 */
@NullMarked
package io.headrace.verticles.it.isolation;

import org.jspecify.annotations.NullMarked;
