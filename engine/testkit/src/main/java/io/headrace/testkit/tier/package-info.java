/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The test tier of the current build. Stateless and usable from any thread.
 */
@NullMarked
package io.headrace.testkit.tier;

import org.jspecify.annotations.NullMarked;
