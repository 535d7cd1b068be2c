/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The controller listener: implements the Pravega controller gRPC service on top of the {@code streams} partitions. It
 * runs on the event loops of its HTTP server, is stateless, and must never block. Each procedure is a table entry that
 * maps the request to a command and the reply to a response. A second table ({@code ProcedureActions}) maps each call to the
 * action that is authorized.
 *
 * <p>Memory is charged to the caller's account, or to its address before login and without security. An owner that exceeds its
 * share with received data loses its largest connection ({@code InFlightCallLimiter}). Calls whose decoded requests do not fit
 * are refused, and those that return a list wait for their owner's turn ({@code CallScheduler}). Responses are queued
 * unencoded until the peer has read the previous ones ({@code ResponseQueue}). Owners also take turns at being read
 * ({@code ConnectionReadScheduler}).
 */
@NullMarked
package io.headrace.verticles.control;

import org.jspecify.annotations.NullMarked;
