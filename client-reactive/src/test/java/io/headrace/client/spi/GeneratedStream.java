/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.spi;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.StreamSegment;
import io.headrace.codecs.name.SegmentName;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;

/**
 * A stream with a random history, and the oracle for its readers. Every event is one byte long and carries its key and its
 * sequence number within that key. The oracle compares only these numbers and knows nothing about segments.
 */
public final class GeneratedStream {
    private static final int KEYS = 8;

    /**
     * A past tail position.
     *
     * @param counts the number of earlier events for each key
     */
    public record Cut(Map<Long, Long> offsets, List<Integer> counts) {}

    private record Event(int key, int sequence) {}

    private record Segment(long id, int low, int high, List<Long> predecessors, List<Event> events) {}

    private final Random random;
    private final Map<Long, Segment> segments = new TreeMap<>();
    private final List<Segment> current = new ArrayList<>();
    private final List<Integer> written = new ArrayList<>(Collections.nCopies(KEYS, 0));
    private final List<Runnable> responses = new ArrayList<>();
    private final List<Cut> cuts = new ArrayList<>();
    private int epoch;
    private boolean isSealed;

    /** The index in {@link #cuts} of the oldest retained position. */
    private int head;

    /** The next sequence number that the reader must receive for each key. */
    private List<Integer> expected = new ArrayList<>(written);

    public GeneratedStream(Random random) {
        this.random = random;
        addSegments(0, KEYS, List.of());
        recordCut();
    }

    private void addSegments(int from, int to, List<Segment> replaced) {
        int low = from;
        while (low < to) {
            int start = low;
            int end = low + 1 + random.nextInt(to - low);
            List<Long> predecessors = replaced.stream()
                    .filter(old -> old.low < end && start < old.high)
                    .map(Segment::id)
                    .toList();
            Segment segment =
                    new Segment(SegmentName.id(epoch, segments.size()), start, end, predecessors, new ArrayList<>());
            segments.put(segment.id, segment);
            current.add(segment);
            low = end;
        }
        current.sort(Comparator.comparingInt(Segment::low));
    }

    private void recordCut() {
        Map<Long, Long> offsets = new HashMap<>();
        current.forEach(segment -> offsets.put(segment.id, (long) segment.events.size()));
        cuts.add(new Cut(offsets, List.copyOf(written)));
    }

    /** Appends an event, or replaces up to three adjacent segments. */
    public void change() {
        int first = random.nextInt(current.size());
        if (random.nextInt(3) == 0) {
            List<Segment> range = current.subList(first, Math.min(current.size(), first + 1 + random.nextInt(3)));
            List<Segment> replaced = List.copyOf(range);
            range.clear();
            epoch++;
            addSegments(replaced.get(0).low, replaced.get(replaced.size() - 1).high, replaced);
        } else {
            Segment segment = current.get(first);
            int key = segment.low + random.nextInt(segment.high - segment.low);
            segment.events.add(new Event(key, written.get(key)));
            written.set(key, written.get(key) + 1);
        }
        recordCut();
    }

    /** Moves the head to a random later position. */
    public void truncate() {
        head += random.nextInt(cuts.size() - head);
    }

    public void seal() {
        isSealed = true;
    }

    /** Returns all past tail positions, oldest first. */
    public List<Cut> cuts() {
        return List.copyOf(cuts);
    }

    public Cut tail() {
        return cuts.get(cuts.size() - 1);
    }

    private Segment segment(long id) {
        return Objects.requireNonNull(segments.get(id));
    }

    public Optional<SegmentBounds> bounds(long id) {
        Map<Long, Long> starts = cuts.get(head).offsets;
        int headEpoch =
                starts.keySet().stream().mapToInt(SegmentName::epochOf).max().orElseThrow();
        if (!starts.containsKey(id) && SegmentName.epochOf(id) <= headEpoch) {
            return Optional.empty();
        }
        boolean isOpen = !isSealed && current.stream().anyMatch(segment -> segment.id == id);
        return Optional.of(new SegmentBounds(
                starts.getOrDefault(id, 0L), segment(id).events.size(), !isOpen));
    }

    /** Looks up successors now. The response arrives with a later call to {@link #respond}. */
    public Future<List<Successor>> successors(long id) {
        List<Successor> found = segments.values().stream()
                .filter(segment -> segment.predecessors.contains(id))
                .map(segment -> new Successor(
                        new StreamSegment(segment.id, segment.low / (double) KEYS, segment.high / (double) KEYS),
                        segment.predecessors))
                .toList();
        Promise<List<Successor>> response = Promise.promise();
        responses.add(() -> response.complete(found));
        return response.future();
    }

    /** Delivers a random pending response, if there is one. */
    public void respond() {
        if (!responses.isEmpty()) {
            responses.remove(random.nextInt(responses.size())).run();
        }
    }

    /** Drops the pending responses, as when the reader crashes. */
    public void dropResponses() {
        responses.clear();
    }

    public void expectReadFrom(Cut start) {
        expected = new ArrayList<>(start.counts);
    }

    /** Asserts that the event at an offset is the next one of its key. */
    public void read(long id, long offset) {
        Event event = segment(id).events.get((int) offset);
        assertThat(event.sequence).as("next event of key %s", event.key).isEqualTo(expected.get(event.key));
        expected.set(event.key, event.sequence + 1);
    }

    /** Accounts for reported data loss, asserting that the events in the range were truncated and were the next ones. */
    public void skip(long id, long from, long to) {
        List<Event> events = segment(id).events;
        for (long offset = from; offset < Math.min(to, events.size()); offset++) {
            Event event = events.get((int) offset);
            assertThat(event.sequence).isLessThan(cuts.get(head).counts.get(event.key));
            read(id, offset);
        }
    }

    /** Asserts that exactly the events before the cut have been read or reported as lost. */
    public void assertReadUpTo(Cut end) {
        assertThat(expected).isEqualTo(end.counts);
    }
}
