/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Troubleshooting support. The {@code /debug} HTTP endpoints expose JVM diagnostics and run on the server's worker
 * threads. {@code headrace debug bundle} collects these and other diagnostics into one file; it blocks the main thread
 * of a separate process. Neither exposes stream data, table data or secrets.
 */
@NullMarked
package io.headrace.server.debug;

import org.jspecify.annotations.NullMarked;
