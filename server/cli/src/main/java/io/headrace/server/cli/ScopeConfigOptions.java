/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.CombinedStream;
import io.headrace.client.ScopeConfiguration;
import io.headrace.client.StreamConfiguration;
import io.headrace.server.cli.text.OutputRow;
import io.headrace.server.cli.text.Units;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Command-line options for a scope's configuration. */
final class ScopeConfigOptions {
    @Option(
            names = "--create-on-append",
            negatable = true,
            description = "Whether the first append to a stream creates it.")
    @Nullable
    Boolean createOnAppend;

    @Option(
            names = "--delete-empty-after",
            paramLabel = "TIME",
            description =
                    "Deletes a one-segment stream that an append has created once it has been empty for this long; 0s keeps it.")
    @Nullable
    Duration deleteEmptyAfter;

    @Option(names = "--max-streams", paramLabel = "N", description = "Maximum number of streams; 0 removes the limit.")
    @Nullable
    Long maxStreams;

    @Option(
            names = "--combined-stream",
            paramLabel = "NAME",
            description =
                    "Adds a stream that receives a copy of each event of all others. The scope must have no streams yet.")
    @Nullable
    String combinedStream;

    @Option(
            names = "--combined-segments",
            paramLabel = "N",
            description = "The segments of the combined stream (default: 1).")
    @Nullable
    Integer combinedSegments;

    @Mixin
    private final StreamConfigOptions streams = new StreamConfigOptions();

    boolean isEmpty() {
        return createOnAppend == null
                && deleteEmptyAfter == null
                && maxStreams == null
                && combinedStream == null
                && combinedSegments == null
                && streams.isEmpty();
    }

    /**
     * Returns the given configuration with these options applied.
     *
     * @throws IllegalArgumentException if the options conflict or are out of range
     */
    ScopeConfiguration applyTo(ScopeConfiguration current) {
        ScopeConfiguration next =
                ScopeConfiguration.defaults().withMaxStreams(maxStreams == null ? current.maxStreams() : maxStreams);
        Optional<CombinedStream> combined = combinedStream(current);
        if (combined.isPresent()) {
            next = next.withCombinedStream(combined.get().name(), combined.get().segments());
        }
        if (createOnAppend == null ? current.createOnAppend().isPresent() || combined.isPresent() : createOnAppend) {
            return next.withCreateOnAppend(
                            streams.applyTo(current.createOnAppend().orElse(StreamConfiguration.fixed(1))))
                    .withDeleteEmptyAfter(deleteEmptyAfter == null ? current.deleteEmptyAfter() : deleteEmptyAfter);
        }
        if (combined.isPresent()) {
            throw new IllegalArgumentException("a combined stream requires --create-on-append");
        }
        if (!streams.isEmpty() || (deleteEmptyAfter != null && !deleteEmptyAfter.isZero())) {
            throw new IllegalArgumentException("stream settings and --delete-empty-after require --create-on-append");
        }
        return next;
    }

    private Optional<CombinedStream> combinedStream(ScopeConfiguration current) {
        Optional<CombinedStream> existing = current.combinedStream();
        Optional<String> name = Optional.ofNullable(combinedStream).or(() -> existing.map(CombinedStream::name));
        if (name.isEmpty() && combinedSegments != null) {
            throw new IllegalArgumentException("--combined-segments requires --combined-stream");
        }
        int segments = combinedSegments == null
                ? existing.map(CombinedStream::segments).orElse(1)
                : combinedSegments;
        return name.map(stream -> new CombinedStream(stream, segments));
    }

    static OutputRow addTo(OutputRow row, ScopeConfiguration settings) {
        long limit = settings.maxStreams();
        Duration expiry = settings.deleteEmptyAfter();
        row.with("maxStreams", limit, limit == 0 ? "unlimited" : Units.count(limit))
                .with("createOnAppend", settings.createOnAppend().isPresent());
        settings.createOnAppend()
                .ifPresent(stream -> row.with("format", stream.format().name().toLowerCase(Locale.ROOT))
                        .with("segments", stream.scaling().minSegments())
                        .with("scaling", StreamConfigOptions.format(stream.scaling()))
                        .with("retention", StreamConfigOptions.format(stream.retention()))
                        .with("deleteEmptyAfter", expiry.isZero() ? "never" : Units.formatDuration(expiry)));
        settings.combinedStream()
                .ifPresent(stream ->
                        row.with("combinedStream", stream.name()).with("combinedSegments", stream.segments()));
        return row;
    }
}
