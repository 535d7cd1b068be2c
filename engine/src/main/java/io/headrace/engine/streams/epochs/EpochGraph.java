/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams.epochs;

import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.streams.api.SegmentRange;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The segment history of a stream. Epochs are retained for the lifetime of the stream, so that readers can find the
 * successors of long-deleted segments.
 *
 * <p>Edges are not stored. A segment's successors are the overlapping segments in the first epoch without it; its
 * predecessors are the overlapping segments in the epoch before its creation.
 */
public final class EpochGraph {
    private final List<Epoch> epochs = new ArrayList<>();
    private final Map<Long, SegmentRange> segments = new HashMap<>();
    private final Map<Long, Integer> sealedIn = new HashMap<>();
    private int highestNumber = -1;

    public void add(Epoch epoch) {
        if (epoch.number() != epochs.size()) {
            throw new IllegalStateException("expected epoch " + epochs.size() + ", got " + epoch.number());
        }
        List<SegmentRange> shared = new ArrayList<>(epoch.segments().size());
        Set<Long> ids = new HashSet<>();
        for (SegmentRange segment : epoch.segments()) {
            SegmentRange existing = segments.putIfAbsent(segment.id(), segment);
            shared.add(existing == null ? segment : existing);
            ids.add(segment.id());
            highestNumber = Math.max(highestNumber, SegmentName.numberOf(segment.id()));
        }
        if (!epochs.isEmpty()) {
            for (SegmentRange segment : last().segments()) {
                if (!ids.contains(segment.id())) {
                    sealedIn.put(segment.id(), epoch.number());
                }
            }
        }
        epochs.add(new Epoch(epoch.number(), epoch.reference(), epoch.createdMillis(), shared));
    }

    /** Returns the number of epochs, including those that are logged but not yet current. */
    public int size() {
        return epochs.size();
    }

    public Epoch epoch(int number) {
        return epochs.get(number);
    }

    public boolean hasEpoch(int number) {
        return number >= 0 && number < epochs.size();
    }

    public Epoch last() {
        return epochs.get(epochs.size() - 1);
    }

    /**
     * Returns the number of the latest epoch created at or before the given time, or 0 if the time precedes all epochs.
     */
    public int epochAt(long millis) {
        int number = epochs.size() - 1;
        while (number > 0 && epochs.get(number).createdMillis() > millis) {
            number--;
        }
        return number;
    }

    public Iterable<Epoch> epochs() {
        return epochs;
    }

    /** Returns the highest segment number ever used. */
    public int highestNumber() {
        return highestNumber;
    }

    @Nullable
    public SegmentRange find(long segmentId) {
        return segments.get(segmentId);
    }

    /** Returns the segment with the given ID, which must exist. */
    public SegmentRange segment(long segmentId) {
        SegmentRange segment = segments.get(segmentId);
        if (segment == null) {
            throw new IllegalArgumentException("unknown segment " + segmentId);
        }
        return segment;
    }

    /**
     * Returns the first epoch that no longer contains the segment, or {@link Integer#MAX_VALUE} if the segment has not
     * been replaced.
     */
    public int sealedIn(long segmentId) {
        return sealedIn.getOrDefault(segmentId, Integer.MAX_VALUE);
    }

    /** Returns the epoch in which the segment was created. */
    public static int createdIn(long segmentId) {
        return SegmentName.epochOf(segmentId);
    }

    /** Returns a segment's immediate successors, if any. The segment must be in the history. */
    public List<SegmentRange> successors(long segmentId) {
        SegmentRange segment = segment(segmentId);
        Integer sealed = sealedIn.get(segmentId);
        return sealed == null ? List.of() : overlapping(epochs.get(sealed), segment);
    }

    /** Returns a segment's immediate predecessors; empty for segments created in epoch 0. */
    public List<SegmentRange> predecessors(SegmentRange segment) {
        int created = createdIn(segment.id());
        return created == 0 ? List.of() : overlapping(epochs.get(created - 1), segment);
    }

    /** Returns the distinct segments in an inclusive epoch range, sorted by ID. */
    public List<SegmentRange> segmentsOf(int fromEpoch, int toEpoch) {
        Map<Long, SegmentRange> found = new HashMap<>();
        for (int e = fromEpoch; e <= toEpoch; e++) {
            epochs.get(e).segments().forEach(s -> found.put(s.id(), s));
        }
        return found.values().stream()
                .sorted(Comparator.comparingLong(SegmentRange::id))
                .toList();
    }

    static List<SegmentRange> overlapping(Epoch epoch, SegmentRange range) {
        return epoch.segments().stream().filter(range::overlaps).toList();
    }
}
