/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Text and JSON formats of events, positions, requests and errors, shared by the gateway, the bridge and the CLI. They
 * run on the caller's thread and do not access sockets. This package is not a stable API.
 */
@NullMarked
package io.headrace.formats;

import org.jspecify.annotations.NullMarked;
