/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.read;

import io.headrace.client.Position;
import io.headrace.client.Position.Place;
import io.headrace.client.ReadFrom;
import io.headrace.client.StreamName;
import io.headrace.client.internal.Resources;
import io.headrace.client.internal.Segments;
import io.headrace.codecs.name.SegmentName;
import io.vertx.core.Future;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** Resolves a {@link ReadFrom} to a start position per segment ID. Must be called on the event loop. */
final class StartPlaces {
    private StartPlaces() {}

    static Future<SortedMap<Long, Place>> of(Resources resources, StreamName stream, ReadFrom from) {
        if (from instanceof ReadFrom.Latest) {
            return Segments.tails(resources, stream).map(StartPlaces::places);
        }
        if (from instanceof ReadFrom.Cut cut) {
            return Future.succeededFuture(places(cut.cut().offsets()));
        }
        if (from instanceof ReadFrom.At at) {
            return Future.succeededFuture(placesOf(at.position(), stream));
        }
        if (from instanceof ReadFrom.Time time) {
            return resources.streams().at(stream, millis(time.time())).map(StartPlaces::places);
        }
        return resources.streams().head(stream).map(StartPlaces::places);
    }

    /**
     * Converts an instant to epoch milliseconds, rounded down to the server's one-second resolution and clamped to
     * avoid overflow.
     */
    private static long millis(Instant time) {
        return 1000 * Math.max(0, Math.min(time.getEpochSecond(), Long.MAX_VALUE / 1000));
    }

    static SortedMap<Long, Place> placesOf(Position position, StreamName stream) {
        SortedMap<Long, Place> places = new TreeMap<>();
        position.places().forEach((segment, place) -> SegmentName.parse(segment)
                .filter(name -> name.scopedStream().equals(stream.toString()))
                .ifPresent(name -> places.put(name.id(), place)));
        if (places.isEmpty()) {
            throw new IllegalArgumentException("position contains no segments of stream " + stream);
        }
        return places;
    }

    private static SortedMap<Long, Place> places(Map<Long, Long> offsets) {
        SortedMap<Long, Place> places = new TreeMap<>();
        offsets.forEach((id, offset) -> places.put(id, new Place(offset, Optional.empty())));
        return places;
    }
}
