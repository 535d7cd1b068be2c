/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/** Tests of what is known of the local disk. */
@NullMarked
package io.headrace.persistence.disk;

import org.jspecify.annotations.NullMarked;
