/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.StreamName;
import io.headrace.codecs.name.RoutingKeyHash;
import io.headrace.codecs.name.SegmentName;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A dead letter that a group must process again; see {@link ReplayTracker}.
 *
 * <p>Like {@link StreamMarkers}, a replay is stored as an end offset in a stream that does not exist, because other clients
 * preserve only those in their snapshots. The stream's name holds the fields, and the offset counts the failed attempts.
 *
 * @param letter the address of the letter in its dead-letter stream
 * @param origin the group's stream that the event came from
 * @param keyPosition the position of the event's key in the key space, from 0 to 1
 */
public record Replay(EventPointer letter, StreamName origin, double keyPosition) {
    private static final String PREFIX = "_REPLAY~";
    private static final int FIELDS = 7;

    /** The order of the letters, which is the order of each key's events. */
    static final Comparator<Replay> ORDER = Comparator.comparingLong(
                    (Replay replay) -> replay.letterSegment().id())
            .thenComparingLong(replay -> replay.letter.offset());

    /** Creates the replay of a letter. */
    public static Replay of(Event<?> letter, StreamName origin) {
        return new Replay(
                letter.pointer(),
                origin,
                letter.keyBytes().map(RoutingKeyHash::position).orElse(0.0));
    }

    private SegmentName letterSegment() {
        return SegmentName.parse(letter.segment()).orElseThrow();
    }

    /** Returns the key under which this replay is stored. */
    String marker() {
        SegmentName segment = letterSegment();
        String fields = String.join(
                "~",
                segment.stream(),
                Long.toString(letter.offset()),
                Integer.toString(letter.length()),
                origin.scope(),
                origin.name(),
                Long.toHexString(Double.doubleToLongBits(keyPosition)));
        return SegmentName.of(segment.scope(), PREFIX + fields, segment.id()).qualified();
    }

    /** Returns the replay that a key of {@link GroupState#ends} stands for, if any. */
    static Optional<Replay> parse(String marker) {
        if (!marker.contains(PREFIX)) {
            return Optional.empty();
        }
        try {
            return SegmentName.parse(marker)
                    .flatMap(Replay::parse)
                    .filter(replay -> replay.marker().equals(marker));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    private static Optional<Replay> parse(SegmentName name) {
        String[] fields = name.stream().split("~", -1);
        if (fields.length != FIELDS) {
            return Optional.empty();
        }
        StreamName letters = new StreamName(name.scope(), fields[1]);
        EventPointer letter = new EventPointer(
                SegmentName.of(letters.scope(), letters.name(), name.id()).qualified(),
                Long.parseUnsignedLong(fields[2]),
                Integer.parseUnsignedInt(fields[3]));
        return Optional.of(new Replay(
                letter, new StreamName(fields[4], fields[5]), Double.longBitsToDouble(Long.parseLong(fields[6], 16))));
    }

    /** Returns the markers of a group's replays whose origin is a {@code scope/stream}. */
    static SortedMap<String, Long> markersOf(GroupState state, String stream) {
        SortedMap<String, Long> markers = new TreeMap<>(state.ends());
        markers.keySet()
                .removeIf(marker -> parse(marker)
                        .filter(replay -> replay.origin.toString().equals(stream))
                        .isEmpty());
        return markers;
    }

    /** Returns a copy of the state with additional markers. Existing ones keep their failed attempts. */
    static GroupState add(GroupState state, Map<String, Long> markers) {
        Map<String, Long> ends = new TreeMap<>(markers);
        ends.putAll(state.ends());
        return state.withEnds(ends);
    }
}
