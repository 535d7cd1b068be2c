/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.NotFoundException;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.spi.SegmentBounds;
import io.headrace.mirror.endpoint.AsyncRepeater;
import io.headrace.mirror.endpoint.ByteRange;
import io.headrace.mirror.endpoint.MirrorSource;
import io.headrace.mirror.endpoint.MirrorTarget;
import io.headrace.mirror.endpoint.StreamEpoch;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** A snapshot of the byte ranges of a stream that have not yet been copied to the target. */
public record MirrorBacklog(StreamName stream, List<ByteRange> parts) {
    public MirrorBacklog {
        parts = List.copyOf(parts);
    }

    /** Returns the backlog size in bytes. */
    public long missingBytes() {
        return parts.stream().mapToLong(ByteRange::bytes).sum();
    }

    /** Computes the backlog of a stream, which need not exist on the target yet. Must be called on the event loop. */
    public static Future<MirrorBacklog> of(MirrorSource source, MirrorTarget target, StreamName stream) {
        return target.epoch(stream)
                .compose(epoch -> EpochHistory.isExpired(source, stream, epoch.orElse(0))
                        .map(isExpired -> isExpired ? Optional.<Integer>empty() : epoch))
                .compose(epoch -> epoch.isPresent()
                        ? target.contents()
                                .currentSegments(stream)
                                .map(segments -> new StreamEpoch(epoch.get(), 0, segments))
                        : EpochHistory.initialEpochs(source, stream).map(history -> history.get(history.size() - 1)))
                .compose(epoch -> targetLengths(target, stream, epoch.segments())
                        .compose(lengths -> parts(source, stream, epoch, lengths)))
                .map(parts -> new MirrorBacklog(stream, parts));
    }

    private static Future<Map<Long, Long>> targetLengths(
            MirrorTarget target, StreamName stream, List<StreamSegment> segments) {
        Map<Long, Long> lengths = new TreeMap<>();
        return BoundedFanOut.forEach(
                        segments,
                        segment -> targetLength(target, stream, segment.id()).map(end -> {
                            lengths.put(segment.id(), end);
                            return null;
                        }))
                .map(lengths);
    }

    private static Future<Long> targetLength(MirrorTarget target, StreamName stream, long segment) {
        return target.contents()
                .bounds(stream, segment)
                .map(bounds -> bounds.map(SegmentBounds::end).orElse(0L))
                .recover(cause ->
                        cause instanceof NotFoundException ? Future.succeededFuture(0L) : Future.failedFuture(cause));
    }

    /** Collects the missing ranges in the given epoch and all later epochs. */
    private static Future<List<ByteRange>> parts(
            MirrorSource source, StreamName stream, StreamEpoch first, Map<Long, Long> lengths) {
        List<ByteRange> parts = new ArrayList<>();
        Set<Long> seen = new HashSet<>();
        Deque<StreamEpoch> pending = new ArrayDeque<>(List.of(first));
        return AsyncRepeater.until(() -> {
                    StreamEpoch epoch = pending.remove();
                    List<StreamSegment> unseen = epoch.segments().stream()
                            .filter(segment -> seen.add(segment.id()))
                            .toList();
                    return BoundedFanOut.forEach(
                                    unseen,
                                    segment -> source.bounds(stream, segment.id())
                                            .map(bounds -> {
                                                bounds.ifPresent(segmentBounds ->
                                                        addMissingRange(segment.id(), segmentBounds, lengths, parts));
                                                return null;
                                            }))
                            .compose(done -> EpochHistory.successors(source, stream, epoch))
                            .map(successors -> {
                                EpochHistory.nextEpoch(epoch, successors).ifPresent(pending::add);
                                return pending.isEmpty();
                            });
                })
                .map(parts);
    }

    private static void addMissingRange(
            long segment, SegmentBounds bounds, Map<Long, Long> lengths, List<ByteRange> parts) {
        long from = Math.max(bounds.start(), lengths.getOrDefault(segment, 0L));
        if (from < bounds.end()) {
            parts.add(new ByteRange(segment, from, bounds.end()));
        }
    }

    /** Returns how many bytes of this backlog have since been copied. Must be called on the event loop. */
    public Future<Long> copiedBytes(MirrorTarget target) {
        long[] bytes = new long[1];
        return BoundedFanOut.forEach(
                        parts,
                        part -> targetLength(target, stream, part.segment()).map(end -> {
                            bytes[0] += Math.max(0, Math.min(end, part.to()) - part.from());
                            return null;
                        }))
                .map(done -> bytes[0]);
    }
}
