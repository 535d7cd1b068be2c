/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.endpoint;

import io.headrace.client.StreamSegment;
import java.util.List;

/**
 * A stream's segments between two scaling operations.
 *
 * @param number the epoch number, starting at 0
 * @param createdMillis the creation time in milliseconds since the Unix epoch
 */
public record StreamEpoch(int number, long createdMillis, List<StreamSegment> segments) {
    public StreamEpoch {
        segments = List.copyOf(segments);
    }
}
