/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import io.headrace.connector.ConnectionOptions;
import io.headrace.connector.SharedClient;
import java.time.Duration;
import org.apache.flink.util.UserCodeClassLoader;

/** Provides the client shared by a job's sinks in this process. */
final class SinkClientProvider {
    /** Avoids recreating the client's threads and connections when a task restarts. */
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(10);

    private SinkClientProvider() {}

    /**
     * Acquires the shared client and registers a hook that closes idle clients when the job's class loader is released.
     */
    static SharedClient acquire(ConnectionOptions connection, UserCodeClassLoader classLoader) {
        classLoader.registerReleaseHookIfAbsent("headrace-clients", SharedClient::closeUnused);
        return acquire(connection);
    }

    static SharedClient acquire(ConnectionOptions connection) {
        return SharedClient.of(connection, IDLE_TIMEOUT);
    }
}
