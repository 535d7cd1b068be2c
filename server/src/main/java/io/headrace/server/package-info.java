/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The server application. Each package below may depend only on those listed before it:
 *
 * <ul>
 *   <li>this package: shared startup and shutdown support ({@code StartedComponents}, {@code StartException})
 *   <li>{@code settings} (in the {@code cli} module): setting definitions, descriptions and defaults
 *   <li>{@code ports}: addresses, and sockets that are bound before the server is ready
 *   <li>{@code storage}: the data directory, the journal and long-term storage
 *   <li>{@code audit}: the audit log of logins, denials and changes
 *   <li>{@code node}: the wiring of a standalone server and of a cluster node
 *   <li>{@code launch}: server and operator commands
 * </ul>
 *
 * <p>{@code cli} contains the user commands; {@code doctor}, {@code debug}, {@code metrics} and {@code demo} implement
 * the features of the same names. Except for HTTP handlers, all code runs on threads that may block.
 */
@NullMarked
package io.headrace.server;

import org.jspecify.annotations.NullMarked;
