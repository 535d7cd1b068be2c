/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import io.headrace.connector.ConnectionOptions;
import io.headrace.flink.StartingPosition;
import io.headrace.flink.StoppingPosition;
import java.io.Serializable;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Source settings, serialized with the job. See {@link io.headrace.flink.HeadraceSourceBuilder}.
 *
 * @param streams the {@code scope/stream} names, or empty if a pattern is set
 * @param streamPattern a regular expression, or empty if streams are listed
 * @param end the stopping position, or null if unbounded
 * @param keyOrder whether the events of a routing key must stay in order
 * @param retentionGroup the reader group to update at each checkpoint, or empty for none
 */
public record SourceSettings(
        ConnectionOptions connection,
        List<String> streams,
        String streamPattern,
        StartingPosition start,
        @Nullable StoppingPosition end,
        boolean failOnDataLoss,
        Duration discoveryInterval,
        boolean keyOrder,
        boolean watermarksFromWriters,
        String retentionGroup)
        implements Serializable {
    public SourceSettings {
        streams = List.copyOf(streams);
    }
}
