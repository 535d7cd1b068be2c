/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/** Tests for the local disk utilities. */
@NullMarked
package io.headrace.persistence.disk;

import org.jspecify.annotations.NullMarked;
