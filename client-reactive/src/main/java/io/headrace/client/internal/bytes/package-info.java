/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Byte stream support: operations on the stream's single segment, and writes split into pieces. Runs on the event loop.
 * Pieces must be stored contiguously, with no bytes inserted or omitted.
 */
@NullMarked
package io.headrace.client.internal.bytes;

import org.jspecify.annotations.NullMarked;
