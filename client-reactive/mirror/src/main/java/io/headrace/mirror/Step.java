/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.ConflictException;
import io.headrace.client.StreamSegment;
import io.headrace.client.internal.control.MirrorCalls.Epoch;
import io.headrace.codecs.name.SegmentName;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** What brings a mirrored stream closer to its source. The choice depends on nothing but what both have. */
sealed interface Step {
    /**
     * Copies what segments have more at the source.
     *
     * @param isAll whether the target then has everything that the source had, if it takes all of that at once
     */
    record Copy(List<Stretch> missing, boolean isAll) implements Step {
        public Copy {
            missing = List.copyOf(missing);
        }
    }

    /** What follows in a segment is gone at the source up to an offset. */
    record Skip(long segment, long to) implements Step {}

    /** Everything is there of the segments that the next epoch replaces. */
    record Advance(Epoch next) implements Step {}

    /** Everything is there, and nothing more will come. */
    record Seal() implements Step {}

    /** There is nothing to do before the source has changed. */
    record Rest(boolean isAll) implements Step {}

    /**
     * The next one.
     *
     * @throws ConflictException if the target has more than the source: then they are not the same stream
     */
    static Step next(Mirrored target, Seen source) {
        if (target.isSealed()) {
            return new Rest(true);
        }
        Optional<Epoch> next = EpochHistory.after(target.epoch(), source.successors());
        List<Stretch> missing = new ArrayList<>();
        boolean isAll = next.isEmpty();
        int sealed = 0;
        for (StreamSegment segment : target.epoch().segments()) {
            long id = segment.id();
            SegmentBounds bounds = source.allBounds().get(id);
            if (bounds == null) {
                continue;
            }
            long length = target.lengths().getOrDefault(id, 0L);
            if (bounds.end() < length) {
                throw new ConflictException("the segment " + SegmentName.shortName(id) + " ends at " + length
                        + " at the target and at " + bounds.end()
                        + " at the source: this is not the source that it was copied from, or it has lost data");
            }
            if (bounds.start() > length) {
                return new Skip(id, bounds.start());
            }
            if (bounds.end() > length) {
                missing.add(new Stretch(id, length, bounds.end()));
            }
            sealed += bounds.isSealed() ? 1 : 0;
        }
        if (next.isPresent()
                && EpochHistory.replaced(target.epoch(), next.get()).stream()
                        .allMatch(segment -> isComplete(segment.id(), target, source))) {
            return new Advance(next.get());
        }
        boolean isSealed = isAll && sealed == target.epoch().segments().size();
        if (!missing.isEmpty()) {
            return new Copy(missing, isAll && !isSealed);
        }
        return isSealed ? new Seal() : new Rest(isAll);
    }

    private static boolean isComplete(long segment, Mirrored target, Seen source) {
        SegmentBounds bounds = source.allBounds().get(segment);
        return bounds == null
                || (bounds.isSealed() && bounds.end() == target.lengths().getOrDefault(segment, 0L));
    }
}
