/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.StreamName;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.SegmentOperations;
import io.headrace.codecs.name.SegmentName;
import io.vertx.core.Future;
import java.util.Collection;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Remembers one segment of each unbounded stream of a group. A fully read stream leaves no other trace in the group's
 * state, and any one of its segments is enough to tell it from a later stream of the same name.
 *
 * <p>The state format is shared with the Pravega client and has no room for new fields. A marker is therefore an end
 * offset in a stream with a reserved name, {@code _READ<stream>}, which no group reads. Every client preserves end
 * offsets until the group is reset, and applies them only to the streams that it reads. Markers are written with the
 * initial state or, if another client wrote that, by the first member that joins.
 */
final class StreamMarkers {
    private static final String PREFIX = "_READ";
    private static final Comparator<Long> BY_NUMBER = Comparator.comparingInt(SegmentName::numberOf);

    private StreamMarkers() {}

    /** Returns the end offsets to add for unbounded streams that have segments but no marker. */
    static Map<String, Long> missing(GroupState state) {
        Map<String, Long> markers = new TreeMap<>();
        state.config().settings().streams().forEach((name, bounds) -> {
            StreamName stream = StreamName.of(name);
            if (bounds.to().isEmpty() && marked(state, stream).findAny().isEmpty()) {
                state.segmentIds(stream).stream().max(BY_NUMBER).ifPresent(id -> markers.put(marker(stream, id), 0L));
            }
        });
        return markers;
    }

    /** Returns a copy of the state with the {@linkplain #missing missing} markers. */
    static GroupState addMissing(GroupState state) {
        SortedMap<String, Long> ends = new TreeMap<>(state.ends());
        ends.putAll(missing(state));
        return state.withEnds(ends);
    }

    /** Returns a copy of the state whose marker names one of the stream's present segments. */
    static GroupState renew(GroupState state, StreamName stream) {
        SortedMap<String, Long> ends = new TreeMap<>(state.ends());
        marked(state, stream).forEach(id -> ends.remove(marker(stream, id)));
        return addMissing(state.withEnds(ends));
    }

    /**
     * Checks whether an unbounded stream that the group has finished is a new stream. Fails with
     * {@link io.headrace.client.NotFoundException} if it does not exist.
     */
    static Future<Boolean> isRecreated(LoopResources resources, StreamName stream, GroupState state) {
        // Other clients neither write nor renew markers, but their last checkpoint may name a segment.
        Optional<Long> newest = Stream.concat(
                        marked(state, stream), ids(state.checkpoints().last().keySet(), stream.toString()))
                .max(BY_NUMBER);
        return resources
                .streams()
                .identities()
                .of(stream)
                .compose(identity -> newest.filter(identity::isFormerSegment).isPresent()
                        ? Future.succeededFuture(true)
                        : hasOpenSegment(resources, stream));
    }

    /** Only a sealed stream can be finished. While it is being sealed, the controller still lists its sealed segments. */
    private static Future<Boolean> hasOpenSegment(LoopResources resources, StreamName stream) {
        return resources
                .streams()
                .currentSegments(stream)
                .compose(current -> current.isEmpty()
                        ? Future.succeededFuture(false)
                        : SegmentOperations.bounds(
                                        resources,
                                        SegmentOperations.nameOf(
                                                stream, current.get(0).id()))
                                .map(bounds -> bounds.filter(found -> !found.isSealed())
                                        .isPresent()));
    }

    private static String marker(StreamName stream, long segmentId) {
        return SegmentName.of(stream.scope(), PREFIX + stream.name(), segmentId).qualified();
    }

    private static Stream<Long> marked(GroupState state, StreamName stream) {
        return ids(state.ends().keySet(), stream.scope() + '/' + PREFIX + stream.name());
    }

    /** Returns the IDs of the named segments that belong to a {@code scope/stream}. */
    static Stream<Long> ids(Collection<String> segments, String stream) {
        return segments.stream()
                .flatMap(segment -> SegmentName.parse(segment).stream())
                .filter(name -> name.scopedStream().equals(stream))
                .map(SegmentName::id);
    }
}
