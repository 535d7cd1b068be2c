/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Administrative operations that the CLI and the gateway compose from several client calls. They do not block, and
 * complete on the client's event loops.
 */
@NullMarked
package io.headrace.client.spi.admin;

import org.jspecify.annotations.NullMarked;
