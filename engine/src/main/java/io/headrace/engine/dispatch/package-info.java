/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Dispatch tables keyed by the subtypes of a sealed interface. They replace long {@code instanceof} chains and detect
 * unhandled types during initialization.
 */
@NullMarked
package io.headrace.engine.dispatch;

import org.jspecify.annotations.NullMarked;
