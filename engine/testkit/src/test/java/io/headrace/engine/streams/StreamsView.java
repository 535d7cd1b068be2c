/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.streams.Row.StreamState;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply.TransactionState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/** A view of a {@code streams} partition's state for checkers, implemented independently of the code under test. */
public final class StreamsView {

    /**
     * A stream.
     *
     * @param epochs the segments of each epoch, from 0 to the current one
     * @param head the head offsets by segment ID; empty if the stream was never truncated
     * @param transactions the transactions in progress
     * @param subscribers the subscriptions, keyed by {@code scope/group}
     */
    public record Stream(
            StreamName name,
            boolean sealed,
            List<List<SegmentRange>> epochs,
            SortedMap<Long, Long> head,
            Map<UUID, TransactionState> transactions,
            Map<String, Subscription> subscribers) {

        /** Returns the segments that are not fully truncated, keyed by ID. */
        public SortedMap<Long, SegmentRange> retainedSegments() {
            SortedMap<Long, SegmentRange> segments = new TreeMap<>();
            epochs.forEach(epoch -> epoch.forEach(segment -> {
                if (!isBeforeHead(segment)) {
                    segments.put(segment.id(), segment);
                }
            }));
            return segments;
        }

        private boolean isBeforeHead(SegmentRange segment) {
            if (head.isEmpty() || head.containsKey(segment.id())) {
                return false;
            }
            // Later segments for a key have a higher epoch and therefore a higher ID.
            return epochs.stream()
                    .flatMap(List::stream)
                    .filter(s -> head.containsKey(s.id()) && s.overlaps(segment))
                    .allMatch(s -> s.id() > segment.id());
        }

        /** Returns the segments that have covered a key, oldest first. */
        public List<SegmentRange> segmentsForKey(double key) {
            List<SegmentRange> chain = new ArrayList<>();
            for (List<SegmentRange> epoch : epochs) {
                for (SegmentRange segment : epoch) {
                    if (segment.low() <= key && key < segment.high() && !chain.contains(segment)) {
                        chain.add(segment);
                    }
                }
            }
            return chain;
        }
    }

    /** A reader group's retention subscription to a stream. */
    public record Subscription(UUID groupId, long generation) {}

    private final StreamsState state;

    StreamsView(StreamsState state) {
        this.state = state;
    }

    /** Describes all work in progress and all resources in a transitional state. */
    public List<String> unfinished() {
        List<String> unfinished = new ArrayList<>();
        state.forEachRow(row -> {
            if (row instanceof Row.WorkRow work) {
                unfinished.add(work.toString());
            } else if (row instanceof Row.StreamRow stream
                    && stream.state() != StreamState.ACTIVE
                    && stream.state() != StreamState.SEALED) {
                unfinished.add(stream.toString());
            } else if (row instanceof Row.GroupRow group && group.state() != Row.GroupState.ACTIVE) {
                unfinished.add(group.toString());
            } else if (row instanceof Row.ScopeRow scope && scope.removing()) {
                unfinished.add(scope.toString());
            }
        });
        return unfinished;
    }

    /** Counts of streams with watermarks, streams truncated by retention, and auto-scaling decisions. */
    public record BackgroundActivity(int watermarked, int retained, int decisions) {}

    /** Counts the effects of watermarking, retention and auto-scaling. */
    public BackgroundActivity backgroundActivity() {
        int[] counts = new int[3];
        allStreams()
                .forEach(data -> data.forEachRow(row -> {
                    if (row instanceof Row.MarkRow mark && mark.last() != null) {
                        counts[0]++;
                    } else if (row instanceof Row.TruncationRow cut) {
                        StreamData stream = state.stream(cut.name());
                        counts[1] += stream != null && stream.configuration.retention() != null ? 1 : 0;
                    } else if (row instanceof Row.VerdictRow) {
                        counts[2]++;
                    }
                }));
        return new BackgroundActivity(counts[0], counts[1], counts[2]);
    }

    /** Returns all streams, including internal ones. */
    public List<Stream> streams() {
        return allStreams().stream().map(this::view).toList();
    }

    private List<StreamData> allStreams() {
        List<StreamData> streams = new ArrayList<>();
        for (String scope : state.scopes.keySet()) {
            for (String listed : state.streamRows.list(scope, "", Integer.MAX_VALUE)) {
                StreamName name = new StreamName(scope, listed);
                Optional.ofNullable(state.cache.load(name).get(name)).ifPresent(streams::add);
            }
        }
        return streams;
    }

    private Stream view(StreamData data) {
        List<List<SegmentRange>> epochs = new ArrayList<>();
        data.graph.epochs().forEach(epoch -> epochs.add(epoch.segments()));
        Map<UUID, TransactionState> transactions = new TreeMap<>();
        data.transactions.forEach((id, row) -> transactions.put(id, row.state()));
        SortedMap<Long, Long> head = data.truncation == null
                ? new TreeMap<>()
                : data.truncation.cut().offsets();
        Map<String, Subscription> subscribers = new TreeMap<>();
        state.subscribers(data.name())
                .forEach((name, row) -> subscribers.put(name, new Subscription(row.groupId(), row.generation())));
        return new Stream(data.name(), data.isSealed(), epochs, head, transactions, subscribers);
    }

    /** Returns the names of the segments before the head, which should exist without data. */
    public SortedSet<String> emptiedSegments() {
        SortedSet<String> names = new TreeSet<>();
        for (Stream stream : streams()) {
            StreamName name = stream.name();
            stream.epochs().stream()
                    .flatMap(List::stream)
                    .filter(stream::isBeforeHead)
                    .forEach(segment -> names.add(SegmentName.of(name.scope(), name.stream(), segment.id())
                            .qualified()));
        }
        return names;
    }

    /** Returns the names of the segments from the head onwards. */
    public SortedSet<String> segments() {
        SortedSet<String> names = new TreeSet<>();
        for (Stream stream : streams()) {
            StreamName name = stream.name();
            stream.retainedSegments()
                    .keySet()
                    .forEach(id -> names.add(
                            SegmentName.of(name.scope(), name.stream(), id).qualified()));
        }
        return names;
    }
}
