/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The checks behind {@code headrace doctor}, which detects problems early and suggests remedies. The command blocks the
 * main thread of a separate process. Its only side effect is a temporary file in the data directory.
 */
@NullMarked
package io.headrace.server.doctor;

import org.jspecify.annotations.NullMarked;
