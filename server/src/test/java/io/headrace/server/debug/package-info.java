/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/** Tests for {@code headrace debug bundle} and the HTTP endpoints that it uses. */
@NullMarked
package io.headrace.server.debug;

import org.jspecify.annotations.NullMarked;
