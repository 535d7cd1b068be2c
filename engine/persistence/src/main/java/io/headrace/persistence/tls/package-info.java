/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * How the processes of a cluster encrypt their connections to ZooKeeper and bookies, and how they know each other there:
 * settings of ZooKeeper and BookKeeper, and the classes that these name.
 */
@NullMarked
package io.headrace.persistence.tls;

import org.jspecify.annotations.NullMarked;
