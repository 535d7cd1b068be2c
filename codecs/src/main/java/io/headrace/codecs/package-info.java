/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * What Headrace shares with its clients: formats, and {@linkplain io.headrace.codecs.flow flow control}. No I/O, no threads.
 */
@NullMarked
package io.headrace.codecs;

import org.jspecify.annotations.NullMarked;
