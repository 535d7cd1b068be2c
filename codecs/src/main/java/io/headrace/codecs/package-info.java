/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Formats and {@linkplain io.headrace.codecs.flow flow control} shared by the server and its clients. Performs no I/O
 * and starts no threads.
 */
@NullMarked
package io.headrace.codecs;

import org.jspecify.annotations.NullMarked;
