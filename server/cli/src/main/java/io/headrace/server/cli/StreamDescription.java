/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.EventReader;
import io.headrace.client.HeadraceClient;
import io.headrace.client.SegmentRange;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamIdentity;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.codecs.name.SegmentName;
import io.headrace.server.cli.text.OutputRow;
import io.headrace.server.cli.text.Units;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Collects the settings, segments, size and write rate of a stream. */
final class StreamDescription {
    private StreamDescription() {}

    /** @param measure the sampling period for the write rate, or zero to omit the rate */
    static OutputRow of(HeadraceClient client, StreamName stream, Duration measure) throws InterruptedException {
        StreamConfiguration settings =
                client.administration().configuration(stream).blockingGet();
        StreamIdentity identity = client.administration().identity(stream).blockingGet();
        List<StreamSegment> current =
                client.administration().currentSegments(stream).blockingGet();
        EventReader<byte[]> reader = client.reader(stream, Serializers.bytes());
        List<SegmentRange> before = reader.ranges().toList().blockingGet();
        long startNanos = System.nanoTime();
        List<SegmentRange> now = before;
        if (!measure.isZero() && !current.isEmpty()) {
            TimeUnit.MILLISECONDS.sleep(measure.toMillis());
            now = reader.ranges().toList().blockingGet();
        }
        double seconds = (System.nanoTime() - startNanos) / 1e9;
        return row(stream, identity, settings, current, now, measure.isZero() ? null : rates(before, now, seconds));
    }

    /** Returns the write rates in bytes per second, keyed by segment ID. */
    private static Map<Long, Double> rates(List<SegmentRange> before, List<SegmentRange> now, double seconds) {
        Map<Long, Long> ends = new TreeMap<>();
        before.forEach(range -> ends.put(range.segmentId(), range.toOffset()));
        Map<Long, Double> rates = new TreeMap<>();
        now.forEach(range ->
                rates.put(range.segmentId(), (range.toOffset() - ends.getOrDefault(range.segmentId(), 0L)) / seconds));
        return rates;
    }

    private static OutputRow row(
            StreamName stream,
            StreamIdentity identity,
            StreamConfiguration settings,
            List<StreamSegment> current,
            List<SegmentRange> ranges,
            @Nullable Map<Long, Double> rates) {
        Map<Long, StreamSegment> open = current.stream()
                .collect(Collectors.toMap(StreamSegment::id, Function.identity(), (a, b) -> a, TreeMap::new));
        List<OutputRow> segments = new ArrayList<>();
        for (SegmentRange range : ranges) {
            segments.add(segmentRow(range, open.get(range.segmentId()), rates));
        }
        OutputRow row = new OutputRow()
                .with("stream", stream)
                .with("id", identity.id().map(UUID::toString).orElse(null))
                .withJsonOnly("firstSegmentNumber", identity.firstSegmentNumber())
                .with("state", current.isEmpty() ? "sealed" : "open")
                .with("format", settings.format().name().toLowerCase(Locale.ROOT))
                .with("scaling", StreamConfigOptions.format(settings.scaling()))
                .with("retention", StreamConfigOptions.format(settings.retention()))
                .with(
                        "tags",
                        List.copyOf(new TreeSet<>(settings.tags())),
                        settings.tags().isEmpty() ? "none" : String.join(", ", new TreeSet<>(settings.tags())))
                .with("currentSegments", current.size())
                .withBytes(
                        "bytes", ranges.stream().mapToLong(SegmentRange::length).sum());
        if (rates != null) {
            double sum =
                    rates.values().stream().mapToDouble(Double::doubleValue).sum();
            row.with("bytesPerSecond", Math.round(sum), Units.bytes(sum) + "/s");
        }
        Duration timeout = settings.timestampTimeout();
        if (timeout.isZero()) {
            row.withJsonOnly("timestampAggregationTimeout", 0);
        } else {
            row.with("timestampAggregationTimeout", timeout.toMillis(), Units.formatDuration(timeout));
        }
        return row.with("segments", segments);
    }

    private static OutputRow segmentRow(
            SegmentRange range, @Nullable StreamSegment open, @Nullable Map<Long, Double> rates) {
        OutputRow row = new OutputRow()
                .with("segment", SegmentName.shortName(range.segmentId()))
                .with("state", open == null ? "sealed" : "open")
                .with("keys", open == null ? null : formatKeyRange(open))
                .with("from", range.fromOffset())
                .with("to", range.toOffset())
                .withBytes("bytes", range.length());
        if (rates != null) {
            double rate = rates.getOrDefault(range.segmentId(), 0.0);
            row.with("bytesPerSecond", Math.round(rate), Units.bytes(rate) + "/s");
        }
        return row;
    }

    private static String formatKeyRange(StreamSegment segment) {
        return String.format(Locale.ROOT, "%.4f-%.4f", segment.low(), segment.high());
    }
}
