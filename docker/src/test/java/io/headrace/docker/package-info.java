/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
/** Static checks of the container deployment files. No containers are started. */
@NullMarked
package io.headrace.docker;

import org.jspecify.annotations.NullMarked;
