/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Ordering of calls between partitions: detects delayed calls, duplicates and calls from a previous owner, which must
 * be ignored. Runs on the event loops of both partitions and depends on neither call contents nor clocks.
 */
@NullMarked
package io.headrace.engine.calls;

import org.jspecify.annotations.NullMarked;
