/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/** Problems that require operator attention. All types are immutable and thread-safe. */
@NullMarked
package io.headrace.server.health;

import org.jspecify.annotations.NullMarked;
