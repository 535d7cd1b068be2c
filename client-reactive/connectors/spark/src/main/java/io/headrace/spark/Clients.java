/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.headrace.connector.ConnectionOptions;
import io.headrace.connector.SharedClient;
import java.time.Duration;

/** The one client of this JVM for a server. */
final class Clients {
    /** Tasks are short, and the next one comes soon. */
    private static final Duration IDLE = Duration.ofMinutes(2);

    private Clients() {}

    static SharedClient use(ConnectionOptions connection) {
        return SharedClient.of(connection, IDLE);
    }
}
