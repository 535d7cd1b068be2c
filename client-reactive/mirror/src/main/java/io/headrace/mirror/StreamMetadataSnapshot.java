/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.codecs.name.Names;
import io.headrace.codecs.name.SegmentName;
import io.headrace.mirror.endpoint.MirrorSource;
import io.headrace.mirror.endpoint.MirrorTarget;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The metadata of a source stream, captured before its data is copied and applied afterwards.
 *
 * @param oldestEpoch the number of the oldest epoch that has not expired
 * @param segments the state that clients set without the controller, by segment ID. Only byte streams and revisioned
 *     streams have such state, so it is captured for the oldest and the current epoch if they have a single segment.
 */
record StreamMetadataSnapshot(
        Map<Long, Long> head, int oldestEpoch, StreamConfiguration settings, Map<Long, Offsets> segments) {
    /** A snapshot of every stream stays in memory, and these maps are far smaller. */
    StreamMetadataSnapshot {
        head = Map.copyOf(head);
        segments = Map.copyOf(segments);
    }

    /** A segment's start offset and {@linkplain MirrorSource#mark mark}. */
    record Offsets(long start, long mark) {}

    /** Reads the head after the oldest epoch, so that it cannot lie in an expired one. Internal streams do not scale. */
    static Future<StreamMetadataSnapshot> capture(MirrorSource source, StreamName stream) {
        return Names.isInternalName(stream.name())
                ? capture(source, stream, 0)
                : source.oldestEpoch(stream).compose(oldest -> capture(source, stream, oldest.number()));
    }

    private static Future<StreamMetadataSnapshot> capture(MirrorSource source, StreamName stream, int oldestEpoch) {
        Future<SortedMap<Long, Long>> head = source.head(stream);
        Future<StreamConfiguration> settings = source.configuration(stream);
        Future<List<StreamSegment>> current = source.currentSegments(stream);
        return Future.all(head, settings, current).compose(all -> {
            Set<Long> ids = new HashSet<>();
            if (head.result().size() == 1) {
                ids.add(head.result().firstKey());
            }
            if (current.result().size() == 1) {
                ids.add(current.result().get(0).id());
            }
            Map<Long, Offsets> segments = new HashMap<>();
            return BoundedFanOut.forEach(ids, id -> captureSegment(source, stream, id, segments))
                    .map(done -> new StreamMetadataSnapshot(head.result(), oldestEpoch, settings.result(), segments));
        });
    }

    /** Reads the mark after the start offset, because writers advance the mark before truncating. */
    private static Future<Void> captureSegment(
            MirrorSource source, StreamName stream, long id, Map<Long, Offsets> segments) {
        return source.bounds(stream, id)
                .compose(bounds -> bounds.isEmpty()
                        ? Future.succeededFuture()
                        : SyncPass.ifExists(
                                source.mark(stream, id),
                                mark -> segments.put(
                                        id, new Offsets(bounds.get().start(), mark))));
    }

    StreamMetadataSnapshot withoutTruncation() {
        Map<Long, Offsets> marks = new HashMap<>();
        segments.forEach((id, offsets) -> marks.put(id, new Offsets(0, offsets.mark())));
        return new StreamMetadataSnapshot(Map.of(), 0, settings, marks);
    }

    /** @param last the snapshot that was last applied, or null if unknown */
    Future<Void> applyTo(MirrorTarget target, StreamName stream, @Nullable StreamMetadataSnapshot last) {
        // A different head may belong to a recreated stream.
        boolean isSameHead = last != null && last.head.equals(head);
        boolean isConfigured = isSameHead
                && last != null
                && last.settings.equals(settings)
                && last.settings.lineage().equals(settings.lineage());
        boolean isUntruncated = head.entrySet().stream()
                .allMatch(entry -> SegmentName.epochOf(entry.getKey()) == 0 && entry.getValue() == 0);
        return unless(isConfigured, () -> target.configure(stream, settings))
                .compose(done -> BoundedFanOut.forEach(
                        segments.entrySet(),
                        segment -> applySegment(target, stream, segment.getKey(), segment.getValue(), last)))
                .compose(done -> unless(isSameHead || isUntruncated, () -> target.truncate(stream, head)))
                .compose(done ->
                        unless(isSameHead || oldestEpoch == 0, () -> target.expireHistory(stream, oldestEpoch)));
    }

    private Future<Void> applySegment(
            MirrorTarget target, StreamName stream, long id, Offsets offsets, @Nullable StreamMetadataSnapshot last) {
        Offsets applied = last == null ? null : last.segments.get(id);
        long knownStart = Math.max(head.getOrDefault(id, 0L), applied == null ? 0 : applied.start());
        return unless(offsets.equals(applied), () -> target.setMark(stream, id, offsets.mark()))
                .compose(done -> unless(offsets.start() <= knownStart, () -> target.skip(stream, id, offsets.start())));
    }

    private static Future<Void> unless(boolean isDone, Supplier<Future<Void>> call) {
        return isDone ? Future.succeededFuture() : call.get();
    }
}
