/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Text and binary formats shared by all clients: event pointers, positions, stream cuts, watermarks and reader group
 * state. All functions are pure and thread-safe. They write the Pravega client's format and read data written by any
 * version of that client.
 */
@NullMarked
package io.headrace.client.internal.format;

import org.jspecify.annotations.NullMarked;
