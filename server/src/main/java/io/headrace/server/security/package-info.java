/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Builds the TLS and access control configuration from the settings. Loading reads files, so it runs on threads that
 * may block. {@code ClusterSecurityStore} follows a cluster's accounts in ZooKeeper on its own threads.
 */
@NullMarked
package io.headrace.server.security;

import org.jspecify.annotations.NullMarked;
