/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Clients for the controller service. Each instance is confined to the event loop it was created for. Protocol messages
 * stay within this package, and error statuses are mapped to client exceptions.
 */
@NullMarked
package io.headrace.client.internal.control;

import org.jspecify.annotations.NullMarked;
