/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * A process's participation in a cluster: its roles and address, and its node's registration, view of the other nodes,
 * handovers, load reports and relayed requests. Joining and leaving run on threads that may block; routes and registry
 * listeners must not block.
 */
@NullMarked
package io.headrace.server.membership;

import org.jspecify.annotations.NullMarked;
