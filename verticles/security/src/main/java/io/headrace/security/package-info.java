/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Who may do what: principals, the resources that they ask for, and the levels that they have been granted. The faces of a
 * server ask here, at the edge; nothing behind them does.
 *
 * <p>Here are rules, files and tokens; no sockets. All types may be used from any thread. A check of a level never blocks.
 * {@link io.headrace.security.Passwords} says what takes long and where it runs.
 */
@NullMarked
package io.headrace.security;

import org.jspecify.annotations.NullMarked;
