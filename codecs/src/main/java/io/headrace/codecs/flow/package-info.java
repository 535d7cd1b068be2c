/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Flow control, the same for clients and servers: how much may be in flight, and how long to pause before a retry. It runs on its
 * caller's thread, and never blocks, reads a clock or sets a timer.
 */
@NullMarked
package io.headrace.codecs.flow;

import org.jspecify.annotations.NullMarked;
