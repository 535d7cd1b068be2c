/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import io.headrace.connector.ConnectionOptions;
import io.headrace.connector.SharedClient;
import java.time.Duration;
import org.apache.flink.util.UserCodeClassLoader;

/** The client of a job's sinks in this process. */
final class Clients {
    /** Restarts follow each other closely, and a client has threads and connections. */
    private static final Duration IDLE = Duration.ofSeconds(10);

    private Clients() {}

    /** A use of the client that ends at the latest with the job's classes. */
    static SharedClient of(ConnectionOptions connection, UserCodeClassLoader classes) {
        classes.registerReleaseHookIfAbsent("headrace-clients", SharedClient::closeUnused);
        return of(connection);
    }

    static SharedClient of(ConnectionOptions connection) {
        return SharedClient.of(connection, IDLE);
    }
}
