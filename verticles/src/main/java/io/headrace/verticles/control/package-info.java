/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The controller listener: implements the Pravega controller gRPC service on top of the {@code streams} partitions. It
 * runs on the event loops of its HTTP server, is stateless, and must never block. Each procedure is a table entry that
 * maps the request to a command and the reply to a response. A second table ({@code ProcedureActions}) maps each call to the
 * action that is authorized.
 *
 * <p>Responses are queued unencoded until the peer has read the previous ones. A peer is disconnected if its in-flight
 * calls exceed the memory limit ({@code InFlightCallLimiter}).
 */
@NullMarked
package io.headrace.verticles.control;

import org.jspecify.annotations.NullMarked;
