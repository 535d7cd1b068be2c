/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Tests the reactive client's public API against an in-process server. These tests cannot live in the client module
 * because the server depends on it.
 */
@NullMarked
package io.headrace.client.it;

import org.jspecify.annotations.NullMarked;
