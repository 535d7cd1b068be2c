/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.endpoint;

import io.headrace.client.StreamName;
import java.time.Duration;

/**
 * A stream's replication lag.
 *
 * @param missingBytes the number of bytes not yet copied to the target
 * @param behind the time since the target was last caught up
 */
public record Lag(StreamName stream, long missingBytes, Duration behind) {}
