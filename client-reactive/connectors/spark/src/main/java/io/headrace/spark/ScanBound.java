/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.headrace.client.Administration;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReadFrom;
import io.headrace.client.Serializers;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import java.time.Instant;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The start or end position of a read. */
@FunctionalInterface
interface ScanBound {
    /** The oldest retained data. */
    ScanBound EARLIEST =
            (client, stream) -> InterruptibleCalls.await(client.administration().head(stream));

    /** The current tail. */
    ScanBound LATEST =
            (client, stream) -> InterruptibleCalls.await(client.administration().tail(stream));

    /** Resolves this bound to a stream cut. Runs on the driver. */
    StreamCut resolve(HeadraceClient client, StreamName stream);

    /**
     * Parses a bound from two mutually exclusive options.
     *
     * @param offsets the name of the option that holds {@code earliest}, {@code latest}, stream cuts in text format, or
     *     JSON
     * @param timestamp the name of the option that holds epoch milliseconds
     * @param defaultBound the bound to use if neither option is set
     * @throws IllegalArgumentException if the options are invalid
     */
    static ScanBound of(SparkConnectorOptions options, String offsets, String timestamp, ScanBound defaultBound) {
        Optional<String> time = options.getString(timestamp);
        if (time.isPresent()) {
            options.rejectIfSet("and \"" + timestamp + "\" are mutually exclusive", offsets);
            return atTimestamp(timestamp, time.get());
        }
        return options.getString(offsets).map(text -> parse(offsets, text)).orElse(defaultBound);
    }

    private static ScanBound parse(String option, String text) {
        return switch (text.toLowerCase(Locale.ROOT)) {
            case "earliest" -> EARLIEST;
            case "latest" -> LATEST;
            default -> atOffsets(option, parseOffsets(option, text));
        };
    }

    private static StreamOffsets parseOffsets(String option, String text) {
        try {
            return text.startsWith("{")
                    ? StreamOffsets.parse(text)
                    : StreamOffsets.of(Arrays.stream(text.split(","))
                            .map(String::strip)
                            .map(StreamCut::parse)
                            .toList());
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "\"" + option + "\" must be earliest, latest, a stream cut in text format, or JSON such as "
                            + StreamOffsets.EXAMPLE + ": " + e.getMessage(),
                    e);
        }
    }

    private static ScanBound atOffsets(String option, StreamOffsets offsets) {
        return (client, stream) -> {
            StreamCut cut = offsets.cuts().get(stream);
            if (cut == null) {
                throw new IllegalArgumentException("\"" + option + "\" has no offsets for stream " + stream);
            }
            Administration admin = client.administration();
            Map<Long, Long> positions = new TreeMap<>(cut.offsets());
            positions.replaceAll((segment, offset) -> offset == StreamCut.END_OF_SEGMENT
                    ? InterruptibleCalls.await(admin.segmentLength(stream, segment))
                    : offset);
            ReadFrom from = ReadFrom.cut(new StreamCut(stream, positions).withHistory(cut.history()));
            return InterruptibleCalls.await(
                    client.reader(stream, Serializers.bytes()).from(from).start());
        };
    }

    private static ScanBound atTimestamp(String option, String millis) {
        Instant time;
        try {
            time = Instant.ofEpochMilli(Long.parseLong(millis));
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException(
                    "\"" + option + "\" must be a timestamp in epoch milliseconds, got \"" + millis + "\"", e);
        }
        return (client, stream) -> InterruptibleCalls.await(client.reader(stream, Serializers.bytes())
                .from(ReadFrom.time(time))
                .start());
    }
}
