/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Problems that need the attention of an operator. The values here are immutable and may be used on any thread.
 */
@NullMarked
package io.headrace.server.health;

import org.jspecify.annotations.NullMarked;
