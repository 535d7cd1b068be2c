/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.spi.Successor;
import io.headrace.codecs.name.SegmentName;
import io.headrace.mirror.endpoint.AsyncRepeater;
import io.headrace.mirror.endpoint.MirrorSource;
import io.headrace.mirror.endpoint.StreamEpoch;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Reconstructs a stream's epochs from segment successors. Epochs are not fetched by number because some controllers
 * return incorrect segment IDs for that request. Instead, this class relies on all successors of a segment being
 * created in the epoch that sealed it.
 */
final class EpochHistory {
    private EpochHistory() {}

    /** Returns the segments of an epoch that are not part of the next epoch. */
    static List<StreamSegment> replacedSegments(StreamEpoch epoch, StreamEpoch next) {
        return epoch.segments().stream()
                .filter(segment -> !next.segments().contains(segment))
                .toList();
    }

    /**
     * Returns the epoch after the given one, or empty if it does not exist yet.
     *
     * @param successors the successors of every segment in the epoch
     */
    static Optional<StreamEpoch> nextEpoch(StreamEpoch epoch, Map<Long, List<Successor>> successors) {
        Map<Long, StreamSegment> segments = new LinkedHashMap<>();
        int number = Integer.MAX_VALUE;
        for (List<Successor> next : successors.values()) {
            for (Successor successor : next) {
                number =
                        Math.min(number, SegmentName.epochOf(successor.segment().id()));
            }
        }
        if (number == Integer.MAX_VALUE) {
            return Optional.empty();
        }
        for (StreamSegment segment : epoch.segments()) {
            List<Successor> next = successors.getOrDefault(segment.id(), List.of());
            if (next.isEmpty() || SegmentName.epochOf(next.get(0).segment().id()) != number) {
                segments.put(segment.id(), segment);
            } else {
                next.forEach(successor -> segments.put(successor.segment().id(), successor.segment()));
            }
        }
        List<StreamSegment> ordered = segments.values().stream()
                .sorted(Comparator.comparingDouble(StreamSegment::low))
                .toList();
        return Optional.of(new StreamEpoch(number, epoch.createdMillis(), ordered));
    }

    /** Returns the epoch with its creation time, if the source provides one. */
    static Future<StreamEpoch> withCreationTime(MirrorSource source, StreamName stream, StreamEpoch epoch) {
        return epoch.segments().stream()
                .map(StreamSegment::id)
                .filter(id -> SegmentName.epochOf(id) == epoch.number())
                .findFirst()
                .map(id -> source.creationTime(stream, id))
                .orElse(Future.succeededFuture(0L))
                .map(millis ->
                        new StreamEpoch(epoch.number(), Math.max(epoch.createdMillis(), millis), epoch.segments()));
    }

    /** Fetches the successors of every segment in an epoch. */
    static Future<Map<Long, List<Successor>>> successors(MirrorSource source, StreamName stream, StreamEpoch epoch) {
        Map<Long, List<Successor>> all = new TreeMap<>();
        return Future.all(epoch.segments().stream()
                        .map(segment ->
                                source.successors(stream, segment.id()).map(next -> all.put(segment.id(), next)))
                        .toList())
                .map(all);
    }

    /** Returns all epochs up to and including the oldest one that still has data. */
    static Future<List<StreamEpoch>> epochsUpToHead(MirrorSource source, StreamName stream) {
        return source.firstSegments(stream).compose(first -> source.head(stream)
                .compose(head -> withCreationTime(source, stream, new StreamEpoch(0, 0, first))
                        .compose(epoch -> {
                            List<StreamEpoch> epochs = new ArrayList<>(List.of(epoch));
                            return AsyncRepeater.until(() -> addNext(source, stream, head, epochs))
                                    .map(epochs);
                        })));
    }

    /**
     * Appends the next epoch to {@code epochs}. Returns true instead if the last epoch is already the oldest with data.
     */
    private static Future<Boolean> addNext(
            MirrorSource source, StreamName stream, Map<Long, Long> head, List<StreamEpoch> epochs) {
        StreamEpoch last = epochs.get(epochs.size() - 1);
        if (last.segments().stream().allMatch(segment -> hasData(head, segment))) {
            return Future.succeededFuture(true);
        }
        return successors(source, stream, last).compose(successors -> {
            Optional<StreamEpoch> next = nextEpoch(last, successors);
            if (next.isEmpty()
                    || replacedSegments(last, next.get()).stream().anyMatch(segment -> hasData(head, segment))) {
                return Future.succeededFuture(true);
            }
            return withCreationTime(source, stream, next.get())
                    .onSuccess(epochs::add)
                    .map(false);
        });
    }

    private static boolean hasData(Map<Long, Long> head, StreamSegment segment) {
        return head.getOrDefault(segment.id(), -1L) >= 0;
    }
}
