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
 * What a job reads, and how; travels with the job. See the builder.
 *
 * @param streams each {@code scope/stream}; empty if there is a pattern
 * @param streamPattern regular expression; empty if there are streams
 * @param end null for a job that goes on for ever
 * @param handOverWait null for the default, which depends on whether the job takes checkpoints
 * @param retentionGroup the reader group that is told with each checkpoint what may be deleted; empty for none
 */
public record SourceSettings(
        ConnectionOptions connection,
        List<String> streams,
        String streamPattern,
        StartingPosition start,
        @Nullable StoppingPosition end,
        boolean failOnDataLoss,
        Duration discoveryInterval,
        @Nullable Duration handOverWait,
        boolean watermarksFromWriters,
        String retentionGroup)
        implements Serializable {
    public SourceSettings {
        streams = List.copyOf(streams);
    }
}
