/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.segments.SegmentLoad;
import io.headrace.engine.streams.Row.ColdRow;
import io.headrace.engine.streams.api.Decision;
import io.headrace.engine.streams.api.Decision.Cold;
import io.headrace.engine.streams.api.Decision.Merge;
import io.headrace.engine.streams.api.Decision.None;
import io.headrace.engine.streams.api.Decision.Reason;
import io.headrace.engine.streams.api.Decision.Split;
import io.headrace.engine.streams.api.Decision.Warm;
import io.headrace.engine.streams.api.ScaleLimits;
import io.headrace.engine.streams.api.ScalingPolicy;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.epochs.Epoch;
import io.headrace.engine.streams.epochs.Transition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Derives scaling decisions from segment load. {@link #decide} is a pure function, so it is used both to scale and to
 * preview decisions.
 */
final class ScaleRule {

    /**
     * The stream state that a decision depends on.
     *
     * @param epoch the current epoch
     * @param cold the cold markers by segment ID
     */
    record View(Epoch epoch, ScalingPolicy policy, Map<Long, ColdRow> cold) {
        static View of(StreamData stream) {
            return new View(stream.current(), stream.configuration.scaling(), stream.cold);
        }

        private boolean isCold(SegmentRange segment, long now) {
            ColdRow marker = cold.get(segment.id());
            return marker != null && marker.untilMillis() > now;
        }
    }

    private ScaleRule() {}

    /**
     * Returns the scaling decision for a segment's load. Any returned split or merge is valid for the current epoch.
     */
    static Decision decide(View stream, long segmentId, SegmentLoad load, ScaleLimits limits, long now) {
        ScalingPolicy policy = stream.policy();
        SegmentRange segment = stream.epoch().find(segmentId);
        if (policy.isFixed()) {
            return new None(Reason.FIXED);
        } else if (segment == null) {
            return new None(Reason.NOT_CURRENT);
        } else if (load.scaleType() != policy.storeType()) {
            return new None(Reason.OTHER_UNIT);
        } else if (now - load.atMillis() > limits.maxReportAgeMillis()) {
            return new None(Reason.TOO_OLD);
        } else if (load.silent()) {
            return scaleDown(stream, segment, load, limits, now);
        }
        int target = policy.targetRate();
        boolean low = isLow(load, target);
        boolean cooledDown = load.ageMillis() > limits.coolDownMillis();
        Reason high = cooledDown ? splitReason(load, target, limits) : null;
        if (high != null) {
            return split(stream, segment, parts(load, policy), high);
        } else if (!low && stream.cold().containsKey(segmentId)) {
            return new Warm(segmentId, Reason.BACK);
        } else if (!cooledDown) {
            return new None(Reason.COOLING_DOWN);
        } else if (!low) {
            return new None(Reason.WITHIN_LIMITS);
        } else if (load.ageMillis() <= limits.windows().longestMillis()) {
            return new None(Reason.LOW_TOO_BRIEFLY);
        }
        return scaleDown(stream, segment, load, limits, now);
    }

    private static @Nullable Reason splitReason(SegmentLoad load, int target, ScaleLimits limits) {
        long age = load.ageMillis();
        if (load.shortRate() > target * ScaleLimits.SHORT_FACTOR
                && age > limits.windows().shortMillis()) {
            return Reason.BURST;
        } else if (load.mediumRate() > target * ScaleLimits.MEDIUM_FACTOR
                && age > limits.windows().mediumMillis()) {
            return Reason.HIGH;
        } else if (load.longRate() > target * ScaleLimits.LONG_FACTOR
                && age > limits.windows().longMillis()) {
            return Reason.ABOVE_TARGET;
        }
        return null;
    }

    private static boolean isLow(SegmentLoad load, int target) {
        return load.shortRate() < target
                && load.mediumRate() < target
                && load.longRate() < target
                && load.longestRate() < target * ScaleLimits.LOW_FACTOR;
    }

    /**
     * Returns the number of parts for a split: the highest rate divided by the target, at least 2 and capped by the
     * scale factor.
     */
    private static int parts(SegmentLoad load, ScalingPolicy policy) {
        double highest = Math.max(load.shortRate(), Math.max(load.mediumRate(), load.longRate()));
        double desiredParts = Math.max(2, Math.floor(highest / policy.targetRate()));
        return (int) Math.min(desiredParts, Math.max(2, policy.scaleFactor()));
    }

    private static Decision split(View stream, SegmentRange segment, int desiredParts, Reason reason) {
        int maxParts = ScalingPolicy.MAX_SEGMENTS - stream.epoch().segments().size() + 1;
        if (maxParts < 2) {
            return new None(Reason.AT_MAXIMUM);
        }
        Split split = new Split(segment.id(), Math.min(desiredParts, maxParts), reason);
        boolean isDivisible = ranges(stream.epoch(), split).stream().allMatch(part -> part.low() < part.high());
        return isDivisible ? split : new None(Reason.TOO_NARROW);
    }

    private static Decision scaleDown(
            View stream, SegmentRange segment, SegmentLoad load, ScaleLimits limits, long now) {
        int removable = stream.epoch().segments().size() - stream.policy().minSegments();
        if (removable <= 0) {
            return new None(Reason.AT_MINIMUM);
        }
        List<Long> merged = withColdNeighbours(stream, segment, Math.min(ScaleLimits.MAX_MERGED, removable + 1), now);
        if (merged.size() > 1) {
            return new Merge(merged, load.silent() ? Reason.SILENT : Reason.LOW);
        }
        return markCold(stream, segment.id(), load, limits, now);
    }

    /**
     * Returns a decision to mark a segment as cold, unless it is already marked. Unlike a merge, this is allowed while
     * the stream is busy.
     */
    static Decision markCold(View stream, long segmentId, SegmentLoad load, ScaleLimits limits, long now) {
        ColdRow marker = stream.cold().get(segmentId);
        long marked = marker == null ? Long.MIN_VALUE : marker.untilMillis();
        if (load.silent() ? marked == ColdRow.NO_EXPIRY : marked > now) {
            return new None(Reason.COLD_ALREADY);
        }
        return load.silent()
                ? new Cold(segmentId, ColdRow.NO_EXPIRY, Reason.SILENT)
                : new Cold(segmentId, Math.min(now, load.atMillis()) + limits.coldMillis(), Reason.LOW);
    }

    /** Returns the segment and its cold neighbours, preferring the left one if {@code maxSegments} does not allow both. */
    private static List<Long> withColdNeighbours(View stream, SegmentRange segment, int maxSegments, long now) {
        List<SegmentRange> segments = stream.epoch().segments();
        int index = segments.indexOf(segment);
        List<Long> ids = new ArrayList<>(ScaleLimits.MAX_MERGED);
        if (index > 0 && stream.isCold(segments.get(index - 1), now)) {
            ids.add(segments.get(index - 1).id());
        }
        ids.add(segment.id());
        if (ids.size() < maxSegments && index < segments.size() - 1 && stream.isCold(segments.get(index + 1), now)) {
            ids.add(segments.get(index + 1).id());
        }
        return ids;
    }

    /** Returns the key ranges that result from a split, without IDs. */
    static List<SegmentRange> ranges(Epoch epoch, Split split) {
        SegmentRange segment = epoch.find(split.segmentId());
        return segment == null ? List.of() : Transition.split(segment, split.parts());
    }

    /** Returns the single key range that results from a merge. */
    static List<SegmentRange> ranges(Epoch epoch, Merge merge) {
        List<SegmentRange> merged = epoch.segments().stream()
                .filter(segment -> merge.segmentIds().contains(segment.id()))
                .toList();
        return List.of(SegmentRange.withoutId(
                merged.get(0).low(), merged.get(merged.size() - 1).high()));
    }
}
