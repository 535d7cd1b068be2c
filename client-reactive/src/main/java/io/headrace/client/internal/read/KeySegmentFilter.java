/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.read;

import io.headrace.client.SegmentRange;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.internal.LoopResources;
import io.headrace.codecs.name.RoutingKeyHash;
import io.headrace.codecs.name.SegmentName;
import io.vertx.core.Future;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.stream.Collectors;

/** Identifies the segments to which a routing key cannot have been written. Immutable. */
public final class KeySegmentFilter {
    /** Excludes no segment. */
    public static final KeySegmentFilter NONE = new KeySegmentFilter(OptionalDouble.empty());

    private final OptionalDouble position;

    private KeySegmentFilter(OptionalDouble position) {
        this.position = position;
    }

    public static KeySegmentFilter of(ByteBuffer routingKey) {
        return new KeySegmentFilter(OptionalDouble.of(RoutingKeyHash.position(routingKey)));
    }

    boolean excludes(StreamSegment segment) {
        return position.isPresent()
                && (position.getAsDouble() < segment.low() || position.getAsDouble() > segment.high());
    }

    /** Looks up which segments are excluded. One with an unknown key range is not, so reading it reports any problem. */
    Future<Set<Long>> findExcluded(LoopResources resources, StreamName stream, Collection<Long> ids) {
        if (position.isEmpty()) {
            return Future.succeededFuture(Set.of());
        }
        List<Future<List<StreamSegment>>> epochs = ids.stream()
                .map(SegmentName::epochOf)
                .distinct()
                .map(epoch -> resources
                        .streams()
                        .retainedEpoch(stream, epoch)
                        .map(found -> found.orElse(List.of()))
                        .otherwise(List.of()))
                .toList();
        return Future.all(epochs)
                .map(all -> epochs.stream()
                        .flatMap(epoch -> epoch.result().stream())
                        .filter(this::excludes)
                        .map(StreamSegment::id)
                        .collect(Collectors.toSet()));
    }

    /** Replaces the range of each excluded segment with an empty one at its end. Must be called on the event loop. */
    public Future<List<SegmentRange>> skipExcluded(
            LoopResources resources, StreamName stream, List<SegmentRange> ranges) {
        return findExcluded(
                        resources,
                        stream,
                        ranges.stream().map(SegmentRange::segmentId).toList())
                .map(excluded -> ranges.stream()
                        .map(range -> excluded.contains(range.segmentId())
                                ? new SegmentRange(stream, range.segmentId(), range.toOffset(), range.toOffset())
                                : range)
                        .toList());
    }
}
