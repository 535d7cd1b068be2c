/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Creates Headrace's ZooKeeper clients, so that all of them leave a lost server equally fast. {@code FailoverHostProvider}
 * runs on each client's threads, and depends on private fields; review it when upgrading ZooKeeper.
 */
@NullMarked
package io.headrace.persistence.zookeeper;

import org.jspecify.annotations.NullMarked;
