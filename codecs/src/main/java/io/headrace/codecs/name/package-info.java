/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Segment and stream names, and the hash functions for routing keys, table keys and segment placement. All functions
 * are pure and may be called from any thread.
 */
@NullMarked
package io.headrace.codecs.name;

import org.jspecify.annotations.NullMarked;
