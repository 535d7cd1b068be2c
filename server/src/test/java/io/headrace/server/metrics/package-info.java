/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/** Tests for metric output and for consistent metric names across generated files. */
@NullMarked
package io.headrace.server.metrics;

import org.jspecify.annotations.NullMarked;
