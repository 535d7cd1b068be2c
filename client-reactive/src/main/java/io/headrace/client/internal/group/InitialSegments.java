/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.NotFoundException;
import io.headrace.client.Position.SegmentPosition;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.ReaderGroupConfiguration.Bounds;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.SegmentOperations;
import io.headrace.client.internal.group.GroupRecord.AcquireSegment;
import io.headrace.client.internal.group.GroupRecord.AddReader;
import io.headrace.client.internal.group.GroupRecord.CompleteSegment;
import io.headrace.client.internal.group.GroupRecord.RemoveReader;
import io.headrace.client.internal.group.GroupRecord.Replace;
import io.headrace.client.internal.group.GroupRecord.Start;
import io.headrace.client.internal.loop.FanOutLimiter;
import io.headrace.client.spi.ReadFrontier;
import io.headrace.codecs.name.SegmentName;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A reader group's initial segments. A cut taken during scaling may contain both a fully read segment and a partially
 * read successor. If both were assigned, completing the predecessor could reintroduce the successor after it had been
 * finished. The initializing client therefore completes such segments itself, using a synthetic reader.
 *
 * @param completions the records that follow the start record
 */
record InitialSegments(Map<String, SegmentPosition> starts, Map<String, Long> ends, List<GroupRecord> completions) {
    private static final String SYNTHETIC_READER = "beginning";

    /** Resolves the initial segments for a group configuration. Must be called on the event loop. */
    static Future<InitialSegments> of(LoopResources resources, GroupConfig config) {
        Map<String, SegmentPosition> starts = new TreeMap<>();
        Map<String, Long> ends = new TreeMap<>();
        List<Future<Void>> requests = new ArrayList<>();
        config.settings().streams().forEach((name, bounds) -> {
            StreamName stream = StreamName.of(name);
            requests.add(startOffsets(resources, stream, bounds).map(offsets -> {
                offsets.forEach((id, offset) -> starts.put(
                        SegmentOperations.nameOf(stream, id), new SegmentPosition(offset, Optional.empty())));
                return null;
            }));
            bounds.to()
                    .ifPresent(cut -> StreamCutConverter.bySegment(cut)
                            .forEach((segment, offset) ->
                                    ends.put(segment, offset == StreamCut.END_OF_SEGMENT ? Long.MAX_VALUE : offset)));
        });
        return Future.all(requests)
                .compose(all -> {
                    ends.putAll(StreamMarkers.missing(GroupState.of(new Start(config, starts, ends))));
                    return complete(resources, GroupState.of(new Start(config, starts, ends)));
                })
                .map(completions -> new InitialSegments(starts, ends, completions));
    }

    /** Fails if a start or end cut follows lost events. The stored settings no longer have the histories of their cuts. */
    static Future<Void> checkCuts(LoopResources resources, ReaderGroupConfiguration settings) {
        return resources
                .streams()
                .lineages()
                .checkAll(settings.streams().values().stream()
                        .flatMap(bounds -> Stream.concat(bounds.from().stream(), bounds.to().stream()))
                        .toList());
    }

    /** Fails with {@link NotFoundException} if a stream without a start cut is missing, as {@link #of} would. */
    static Future<Void> checkStreams(LoopResources resources, ReaderGroupConfiguration settings) {
        FanOutLimiter limiter = new FanOutLimiter();
        return Future.all(settings.streams().entrySet().stream()
                        .filter(stream -> stream.getValue().from().isEmpty())
                        .map(stream -> limiter.submit(() -> resources.streams().head(StreamName.of(stream.getKey()))))
                        .toList())
                .mapEmpty();
    }

    /** Resolves the start offsets by segment ID. The result is empty if the start is past the end cut. */
    private static Future<SortedMap<Long, Long>> startOffsets(
            LoopResources resources, StreamName stream, Bounds bounds) {
        Future<SortedMap<Long, Long>> start = bounds.from().isPresent()
                ? Future.succeededFuture(bounds.from().get().offsets())
                : resources.streams().head(stream);
        ReadFrontier frontier = new ReadFrontier(
                segment -> resources.streams().successors(stream, segment),
                bounds.to().<Map<Long, Long>>map(StreamCut::offsets).orElse(Map.of()));
        return start.compose(frontier::initialOffsets);
    }

    private static Future<List<GroupRecord>> complete(LoopResources resources, GroupState start) {
        // Complete the oldest segment first, while its successors are still in the group.
        Iterator<String> finished = start.unassigned().entrySet().stream()
                .filter(entry -> entry.getValue() < 0)
                .map(Map.Entry::getKey)
                .sorted(Comparator.comparingLong(
                        segment -> SegmentName.parse(segment).orElseThrow().id()))
                .iterator();
        if (!finished.hasNext()) {
            return Future.succeededFuture(List.of());
        }
        AddReader join = new AddReader(SYNTHETIC_READER);
        return complete(
                new GroupSuccessorResolver(resources), finished, start.apply(join), new ArrayList<>(List.of(join)));
    }

    private static Future<List<GroupRecord>> complete(
            GroupSuccessorResolver successors, Iterator<String> finished, GroupState state, List<GroupRecord> changes) {
        if (!finished.hasNext()) {
            changes.add(new RemoveReader(SYNTHETIC_READER, Map.of()));
            return Future.succeededFuture(changes);
        }
        String segment = finished.next();
        return successors.resolve(segment, state).compose(nextSegments -> {
            AcquireSegment acquire = new AcquireSegment(SYNTHETIC_READER, segment);
            CompleteSegment complete = new CompleteSegment(SYNTHETIC_READER, segment, Optional.empty(), nextSegments);
            changes.add(acquire);
            changes.add(complete);
            return complete(successors, finished, state.apply(acquire).withCompletedSegment(complete), changes);
        });
    }

    /** Returns the records that reset the group to this configuration from any state. */
    List<GroupRecord> resetRecords(GroupConfig config) {
        Start start = new Start(config, starts, ends);
        List<GroupRecord> all = new ArrayList<>(List.of(start));
        all.addAll(GroupState.of(start).recordsFor(completions));
        return all;
    }

    /**
     * Returns the single initial record of a new group. A full state includes a checkpoint at the start position,
     * because the Pravega client treats a state without one as fully read.
     */
    GroupRecord initialRecord(GroupConfig config) {
        Start start = new Start(config, starts, ends);
        if (completions.isEmpty()) {
            return start;
        }
        GroupState state = GroupState.of(start);
        for (GroupRecord change : state.recordsFor(completions)) {
            state = state.apply(change);
        }
        return new Replace(state.withCheckpoint(Map.of()));
    }
}
