/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams.epochs;

import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.streams.api.ScalingPolicy;
import io.headrace.engine.streams.api.SegmentRange;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;

/**
 * An accepted segment replacement that leads from one epoch to the next.
 *
 * @param epoch the number of the outgoing epoch
 * @param sealed the sorted IDs of the segments to seal
 * @param created the replacement segments, in request order
 */
public record Transition(int epoch, List<Long> sealed, List<SegmentRange> created) {
    /** Tolerance for floating-point rounding: range bounds closer than this are considered equal. */
    private static final double ROUNDING_TOLERANCE = 1e-9;

    /** The result of validating a scale request. */
    public enum Fault {
        NONE,
        /** A segment to seal is not current, or too few segments would remain. */
        PRECONDITION,
        /** The new ranges do not exactly cover the sealed segments, or there would be too many segments. */
        INPUT
    }

    /**
     * Snaps client-computed ranges to the exact bounds of the replaced segments, to avoid gaps and overlaps. Returns
     * the input unchanged if a range is narrower than the rounding tolerance.
     */
    public static List<SegmentRange> aligned(Collection<SegmentRange> replaced, List<SegmentRange> ranges) {
        NavigableSet<Double> bounds = new TreeSet<>();
        for (SegmentRange segment : replaced) {
            bounds.add(segment.low());
            bounds.add(segment.high());
        }
        List<SegmentRange> aligned = ranges.stream()
                .map(r -> SegmentRange.withoutId(aligned(bounds, r.low()), aligned(bounds, r.high())))
                .toList();
        return aligned.stream().allMatch(r -> r.low() < r.high()) ? aligned : ranges;
    }

    private static double aligned(NavigableSet<Double> bounds, double bound) {
        if (bounds.contains(bound)) {
            return bound;
        }
        Double candidate = bounds.ceiling(bound - ROUNDING_TOLERANCE);
        if (candidate != null && candidate <= bound + ROUNDING_TOLERANCE) {
            return candidate;
        }
        bounds.add(bound);
        return bound;
    }

    /** Validates a scale request against the current epoch. The ranges must already be aligned. */
    public static Fault validate(Epoch epoch, Set<Long> sealed, List<SegmentRange> ranges, int minSegments) {
        if (!sealed.stream().allMatch(epoch::contains)) {
            return Fault.PRECONDITION;
        }
        if (sealed.isEmpty() || ranges.isEmpty() || ranges.stream().anyMatch(r -> !(r.low() < r.high()))) {
            return Fault.INPUT;
        }
        List<SegmentRange> old =
                epoch.segments().stream().filter(s -> sealed.contains(s.id())).toList();
        List<SegmentRange> sorted = sortedByKey(ranges);
        for (int i = 1; i < sorted.size(); i++) {
            if (sorted.get(i).low() < sorted.get(i - 1).high()) {
                return Fault.INPUT;
            }
        }
        if (!merged(old).equals(merged(sorted))) {
            return Fault.INPUT;
        }
        int count = epoch.segments().size() - sealed.size() + ranges.size();
        long highest = (long) maxNumber(epoch) + ranges.size();
        if (count > ScalingPolicy.MAX_SEGMENTS || highest > Integer.MAX_VALUE - 1) {
            return Fault.INPUT;
        }
        return count < minSegments ? Fault.PRECONDITION : Fault.NONE;
    }

    /** Creates the transition for a valid request, assigning IDs to the new segments. */
    public static Transition of(Epoch epoch, Set<Long> sealed, List<SegmentRange> ranges) {
        int number = maxNumber(epoch);
        List<SegmentRange> created = new ArrayList<>(ranges.size());
        for (SegmentRange range : ranges) {
            number++;
            created.add(new SegmentRange(SegmentName.id(epoch.number() + 1, number), range.low(), range.high()));
        }
        return new Transition(epoch.number(), List.copyOf(new TreeSet<>(sealed)), created);
    }

    /** Creates a transition that replaces all segments of an epoch with equal ranges. */
    public static Transition resplit(Epoch epoch, int count) {
        Set<Long> all = new TreeSet<>();
        epoch.segments().forEach(s -> all.add(s.id()));
        return of(epoch, all, aligned(epoch.segments(), equalRanges(count)));
    }

    /** Divides the key space into equal ranges without IDs. */
    public static List<SegmentRange> equalRanges(int count) {
        return split(SegmentRange.withoutId(0, 1), count);
    }

    /** Divides a range into equal, contiguous parts. */
    public static List<SegmentRange> split(SegmentRange range, int count) {
        double width = range.high() - range.low();
        List<SegmentRange> parts = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            double low = i == 0 ? range.low() : range.low() + width * i / count;
            double high = i == count - 1 ? range.high() : range.low() + width * (i + 1) / count;
            parts.add(SegmentRange.withoutId(low, high));
        }
        return parts;
    }

    /** Returns whether this transition matches the given scale request. */
    public boolean matches(Set<Long> requestedSealed, List<SegmentRange> ranges) {
        if (!new HashSet<>(sealed).equals(requestedSealed) || ranges.size() != created.size()) {
            return false;
        }
        for (int i = 0; i < ranges.size(); i++) {
            if (ranges.get(i).low() != created.get(i).low()
                    || ranges.get(i).high() != created.get(i).high()) {
                return false;
            }
        }
        return true;
    }

    /** Returns the epoch that results from this transition. */
    public Epoch apply(Epoch from, long nowMillis) {
        Set<Long> removed = new HashSet<>(sealed);
        List<SegmentRange> segments = new ArrayList<>(created);
        from.segments().stream().filter(s -> !removed.contains(s.id())).forEach(segments::add);
        int next = from.number() + 1;
        return new Epoch(next, next, Math.max(nowMillis, from.createdMillis() + 1), segments);
    }

    private static int maxNumber(Epoch epoch) {
        return epoch.segments().stream()
                .mapToInt(s -> SegmentName.numberOf(s.id()))
                .max()
                .orElse(-1);
    }

    private static List<SegmentRange> sortedByKey(List<SegmentRange> ranges) {
        return ranges.stream()
                .sorted(Comparator.comparingDouble(SegmentRange::low))
                .toList();
    }

    /** Returns the union of sorted, non-overlapping ranges. */
    private static List<SegmentRange> merged(List<SegmentRange> ranges) {
        List<SegmentRange> union = new ArrayList<>();
        double low = ranges.get(0).low();
        double high = ranges.get(0).high();
        for (SegmentRange range : ranges) {
            if (range.low() > high) {
                union.add(SegmentRange.withoutId(low, high));
                low = range.low();
            }
            high = Math.max(high, range.high());
        }
        union.add(SegmentRange.withoutId(low, high));
        return union;
    }
}
