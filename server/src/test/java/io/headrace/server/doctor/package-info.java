/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/** Tests for the individual {@code headrace doctor} checks. */
@NullMarked
package io.headrace.server.doctor;

import org.jspecify.annotations.NullMarked;
