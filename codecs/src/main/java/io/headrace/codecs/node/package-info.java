/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Node addresses and limits, which both the settings and the server use. All types are immutable.
 */
@NullMarked
package io.headrace.codecs.node;

import org.jspecify.annotations.NullMarked;
