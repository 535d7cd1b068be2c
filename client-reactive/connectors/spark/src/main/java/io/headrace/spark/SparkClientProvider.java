/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.headrace.connector.ConnectionOptions;
import io.headrace.connector.SharedClient;
import java.time.Duration;

/** Provides one shared client per server in this JVM. */
final class SparkClientProvider {
    /** Keeps the client open between short-lived tasks. */
    private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(2);

    private SparkClientProvider() {}

    static SharedClient acquire(ConnectionOptions connection) {
        return SharedClient.of(connection, IDLE_TIMEOUT);
    }
}
