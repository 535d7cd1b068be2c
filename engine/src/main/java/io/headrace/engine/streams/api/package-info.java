/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The API of a {@code streams} partition: commands, replies, their value types, options, and the interfaces for calling
 * other partitions. Values may be read from any thread. This package must not depend on the state machine.
 */
@NullMarked
package io.headrace.engine.streams.api;

import org.jspecify.annotations.NullMarked;
