/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Checks what clients were told: whether there is an order of their calls that explains all answers. Runs on the caller's
 * thread; knows the tested object only by a model of it.
 */
@NullMarked
package io.headrace.testkit.history;

import org.jspecify.annotations.NullMarked;
