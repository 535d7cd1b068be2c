/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Reads and writes PEM files for the listeners, the cluster connections and the command line. This is a separate module
 * so that the client and the connectors do not depend on Bouncy Castle. All methods may be called from any thread.
 */
@NullMarked
package io.headrace.pem;

import org.jspecify.annotations.NullMarked;
