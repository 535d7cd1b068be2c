/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/** Authentication fixtures shared by the listener tests. */
@NullMarked
package io.headrace.verticles.access;

import org.jspecify.annotations.NullMarked;
