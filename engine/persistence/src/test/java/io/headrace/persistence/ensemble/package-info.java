/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/** Tests and fixtures that run real ZooKeeper servers and bookies. */
@NullMarked
package io.headrace.persistence.ensemble;

import org.jspecify.annotations.NullMarked;
