/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import io.headrace.client.EventWriter;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes events without transactions. They are visible immediately and may be duplicated after a failure. */
final class DirectOutput implements StreamOutput {
    private static final Logger LOG = LoggerFactory.getLogger(DirectOutput.class);

    private final StreamName stream;
    private final EventWriter<byte[]> writer;
    private final InFlightEventTracker inFlight;
    private @Nullable Instant lastReportedTime;

    DirectOutput(StreamName stream, EventWriter<byte[]> writer, InFlightEventTracker inFlight) {
        this.stream = stream;
        this.writer = writer;
        this.inFlight = inFlight;
    }

    @Override
    public void write(StreamRecord<byte[]> record) throws InterruptedException {
        inFlight.send(writer.write(record), stream.toString(), record);
    }

    @Override
    public Optional<PreparedTransaction> prepare(@Nullable Instant time) {
        if (time != null && !time.equals(lastReportedTime)) {
            lastReportedTime = time;
            // A failure delays the readers' watermark but loses no events.
            var unused = writer.noteTime(time)
                    .subscribe(
                            () -> {},
                            cause -> LOG.warn(
                                    "Failed to report event time for stream {}: {}", stream, cause.getMessage()));
        }
        return Optional.empty();
    }

    @Override
    public void close() {
        var unused = writer.close()
                .subscribe(
                        () -> {},
                        cause -> LOG.debug("Lost events while closing the writer for stream {}", stream, cause));
    }
}
