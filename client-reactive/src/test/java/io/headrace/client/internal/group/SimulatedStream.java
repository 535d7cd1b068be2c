/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.Position;
import io.headrace.client.StreamRecord;
import io.headrace.client.internal.group.GroupRecord.FutureSegment;
import io.headrace.codecs.name.SegmentName;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** An in-memory stream that splits and merges. Each event's value is its number, starting at 0. */
final class SimulatedStream {

    static final int KEYS = 16;
    static final int EVENT_BYTES = 12;

    /** A segment for the keys from {@code low}, inclusive, to {@code high}, exclusive. */
    static final class Segment {
        final long id;
        final String name;
        final int low;
        final int high;
        final List<Segment> predecessors;
        final List<Event<ByteBuffer>> events = new ArrayList<>();
        boolean isSealed;

        Segment(long id, int low, int high, List<Segment> predecessors) {
            this.id = id;
            this.name = SegmentName.of("sc", "st", id).qualified();
            this.low = low;
            this.high = high;
            this.predecessors = predecessors;
        }

        boolean descendsFrom(Set<String> others) {
            return predecessors.stream()
                    .anyMatch(parent -> others.contains(parent.name) || parent.descendsFrom(others));
        }
    }

    final Map<String, Segment> segments = new LinkedHashMap<>();

    /** The key of each event, by event number. */
    final List<Integer> keys = new ArrayList<>();

    /** The previous event with the same key, or -1, by event number. */
    final List<Integer> previous = new ArrayList<>();

    /** The events that have been replayed, by the pointer of their letter. */
    final Map<EventPointer, Event<ByteBuffer>> letters = new HashMap<>();

    private final BitSet replayed = new BitSet();

    /** Called when data has been added or a segment sealed. */
    Runnable onChanged = () -> {};

    private final Map<Integer, Integer> lastByKey = new HashMap<>();
    private final List<Segment> current = new ArrayList<>();
    private int epoch;

    SimulatedStream(int initialSegments) {
        for (int i = 0; i < initialSegments; i++) {
            current.add(create(i * KEYS / initialSegments, (i + 1) * KEYS / initialSegments, List.of()));
        }
    }

    private Segment create(int low, int high, List<Segment> predecessors) {
        Segment segment = new Segment((long) epoch << 32 | segments.size(), low, high, predecessors);
        segments.put(segment.name, segment);
        return segment;
    }

    Segment segment(String name) {
        return Objects.requireNonNull(segments.get(name));
    }

    /** @param storesKey whether the event is a record, or a bare value whose key only determines the segment */
    void append(int key, boolean storesKey) {
        Segment segment = current.stream()
                .filter(candidate -> key < candidate.high)
                .findFirst()
                .orElseThrow();
        int number = keys.size();
        keys.add(key);
        previous.add(lastByKey.getOrDefault(key, -1));
        lastByKey.put(key, number);
        ByteBuffer value = ByteBuffer.allocate(Integer.BYTES).putInt(0, number);
        EventPointer pointer = new EventPointer(segment.name, (long) segment.events.size() * EVENT_BYTES, EVENT_BYTES);
        segment.events.add(
                storesKey
                        ? Event.of(StreamRecord.of(value).withKey("k" + key), pointer, () -> new Position(Map.of()))
                        : new Event<>(value, pointer, () -> new Position(Map.of())));
        onChanged.run();
    }

    /** Creates an event that is in no segment, and has no order relative to the others. */
    Event<ByteBuffer> addLetter(int key) {
        int number = keys.size();
        keys.add(key);
        previous.add(-1);
        replayed.set(number);
        EventPointer pointer = new EventPointer("sc/dead/0.#epoch.0", (long) number * EVENT_BYTES, EVENT_BYTES);
        ByteBuffer value = ByteBuffer.allocate(Integer.BYTES).putInt(0, number);
        Event<ByteBuffer> letter =
                Event.of(StreamRecord.of(value).withKey("k" + key), pointer, () -> new Position(Map.of()));
        letters.put(pointer, letter);
        return letter;
    }

    boolean isReplayed(int event) {
        return replayed.get(event);
    }

    /** Splits a random segment, or merges it with the next one. */
    void scale(Random random) {
        int index = random.nextInt(current.size());
        Segment first = current.get(index);
        boolean canSplit = first.high - first.low > 1;
        boolean merges = index + 1 < current.size() && (!canSplit || random.nextBoolean());
        if (merges || canSplit) {
            scale(index, merges);
        }
    }

    /** Splits the open segment with the given index, or merges it with the next one. */
    void scale(int index, boolean merges) {
        Segment first = current.get(index);
        List<Segment> replaced = current.subList(index, index + (merges ? 2 : 1));
        List<Segment> sealed = List.copyOf(replaced);
        sealed.forEach(segment -> segment.isSealed = true);
        replaced.clear();
        epoch++;
        int middle = (first.low + first.high) / 2;
        current.addAll(
                index,
                merges
                        ? List.of(create(first.low, sealed.get(1).high, sealed))
                        : List.of(create(first.low, middle, sealed), create(middle, first.high, sealed)));
        onChanged.run();
    }

    void seal() {
        current.forEach(segment -> segment.isSealed = true);
        onChanged.run();
    }

    Map<String, FutureSegment> successors(String name) {
        Map<String, FutureSegment> successors = new TreeMap<>();
        for (Segment segment : segments.values()) {
            if (segment.predecessors.contains(segment(name))) {
                Set<Long> ids =
                        segment.predecessors.stream().map(parent -> parent.id).collect(Collectors.toSet());
                successors.put(segment.name, new FutureSegment(ids, Optional.empty()));
            }
        }
        return successors;
    }
}
