/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.spark.sql.connector.read.streaming.Offset;

/**
 * Byte offsets by stream and segment, as stored in Spark checkpoints: {@code {"shop/orders":{"0":634}}}. Equal offsets
 * produce identical JSON. A fully read segment is retained at least until all its successors have started.
 * A stream that is not in history 0 also has the field {@code history}.
 */
final class StreamOffsets extends Offset {
    /** Example JSON for error messages. */
    static final String EXAMPLE = "{\"shop/orders\":{\"0\":634}}";

    private static final String HISTORY = "history";

    private final SortedMap<StreamName, StreamCut> cuts;

    private StreamOffsets(SortedMap<StreamName, StreamCut> cuts) {
        this.cuts = Collections.unmodifiableSortedMap(cuts);
    }

    static StreamOffsets of(Collection<StreamCut> cuts) {
        SortedMap<StreamName, StreamCut> all = new TreeMap<>(Comparator.comparing(StreamName::toString));
        cuts.forEach(cut -> all.put(cut.stream(), cut));
        return new StreamOffsets(all);
    }

    /** Converts an offset that Spark may have loaded from a checkpoint. */
    static StreamOffsets of(Offset offset) {
        return offset instanceof StreamOffsets streamOffsets ? streamOffsets : parse(offset.json());
    }

    /**
     * Parses offsets from JSON.
     *
     * @throws IllegalArgumentException if the JSON is malformed
     */
    static StreamOffsets parse(String json) {
        Map<StreamName, StreamCut> cuts = new LinkedHashMap<>();
        try {
            for (Map.Entry<String, Object> stream : new JsonObject(json)) {
                StreamName name = StreamName.of(stream.getKey());
                cuts.put(name, parseCut(name, stream.getValue()));
            }
        } catch (DecodeException | IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "expected offsets in the form " + EXAMPLE + ", got " + json + ": " + e.getMessage(), e);
        }
        return of(cuts.values());
    }

    private static StreamCut parseCut(StreamName stream, Object segments) {
        if (!(segments instanceof JsonObject object)) {
            throw new IllegalArgumentException("expected a JSON object of segment offsets, got " + segments);
        }
        Map<Long, Long> offsets = new TreeMap<>();
        OptionalLong history = OptionalLong.empty();
        for (Map.Entry<String, Object> segment : object) {
            if (!(segment.getValue() instanceof Integer || segment.getValue() instanceof Long)) {
                throw new IllegalArgumentException("offset must be an integer, got " + segment.getValue());
            }
            long value = ((Number) segment.getValue()).longValue();
            if (segment.getKey().equals(HISTORY)) {
                history = OptionalLong.of(value);
            } else {
                offsets.put(Long.parseLong(segment.getKey()), value);
            }
        }
        return new StreamCut(stream, offsets).withHistory(history);
    }

    /** Returns these offsets in the histories of the given tails, to which they must belong. */
    StreamOffsets inHistoriesOf(StreamOffsets tails) {
        return of(cuts.values().stream()
                .map(cut -> cut.withHistory(
                        tails.cuts.getOrDefault(cut.stream(), cut).history()))
                .toList());
    }

    /** Returns the stream cuts by stream name. */
    SortedMap<StreamName, StreamCut> cuts() {
        return cuts;
    }

    @Override
    public String json() {
        Map<String, Object> streams = new LinkedHashMap<>();
        cuts.forEach((stream, cut) -> {
            Map<String, Object> segments = new LinkedHashMap<>();
            cut.offsets().forEach((id, offset) -> segments.put(Long.toString(id), offset));
            if (cut.history().orElse(0) != 0) {
                segments.put(HISTORY, cut.history().getAsLong());
            }
            streams.put(stream.toString(), segments);
        });
        return new JsonObject(streams).encode();
    }
}
