/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.Load;
import io.headrace.engine.streams.Row.ColdRow;
import io.headrace.engine.streams.Row.VerdictRow;
import io.headrace.engine.streams.api.Decision;
import io.headrace.engine.streams.api.Decision.Cold;
import io.headrace.engine.streams.api.Decision.Merge;
import io.headrace.engine.streams.api.Decision.None;
import io.headrace.engine.streams.api.Decision.Reason;
import io.headrace.engine.streams.api.Decision.Split;
import io.headrace.engine.streams.api.Decision.Warm;
import io.headrace.engine.streams.api.InternalCommand.ReportLoad;
import io.headrace.engine.streams.api.ScaleLimits;
import io.headrace.engine.streams.api.ScalingPolicy;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Accepted;
import io.headrace.engine.streams.api.StreamReply.Code;
import io.headrace.engine.streams.api.StreamReply.Scaling;
import io.headrace.engine.streams.api.StreamReply.SegmentScaling;
import io.headrace.engine.streams.api.Verdict;
import io.headrace.engine.streams.epochs.Epoch;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Scales streams according to their load. Evaluates {@link ScaleRule} for each load report and applies the decision, or
 * re-evaluates it later if the stream is busy or the {@link HeapQuota} is exhausted. Also exposes decisions and their
 * reasons to clients. The latest verdict per segment is kept only in memory; verdicts that took effect are stored as
 * rows.
 */
final class AutoScaling {
    /** Maximum number of streams checked per tick. Bounds the tick duration. */
    private static final int STREAMS_PER_TICK = 16;

    private final ScaleLimits limits;
    private final NavigableMap<StreamName, Watch> watches = new TreeMap<>();

    /** The last stream checked by a tick, or null to start from the first. */
    private @Nullable StreamName swept;

    /** Load tracking state for one stream. */
    private static final class Watch {
        /** Identifies the epoch, even if the stream was recreated under the same name. */
        long epochCreatedMillis;

        /** The latest verdict for each segment in the epoch. */
        final Map<Long, Verdict> latest = new TreeMap<>();

        /** Segments to split or merge once the stream is not busy and the quota allows it. */
        final Set<Long> waiting = new LinkedHashSet<>();

        void enter(Epoch epoch) {
            if (epochCreatedMillis == epoch.createdMillis()) {
                return;
            }
            epochCreatedMillis = epoch.createdMillis();
            Set<Long> current = new HashSet<>();
            epoch.segments().forEach(segment -> current.add(segment.id()));
            latest.keySet().retainAll(current);
            waiting.retainAll(current);
        }
    }

    AutoScaling(ScaleLimits limits) {
        this.limits = limits;
    }

    void report(ReportLoad command, ReplyTo<? super StreamReply> replyTo, Context c) {
        StreamData stream = c.state().stream(command.stream());
        if (stream != null) {
            consider(stream, command.segmentId(), command.load(), c);
        }
        // The reply exposes no stream state, so skip the log confirmation, which would cost a frame.
        c.turn().reply(replyTo, Accepted.INSTANCE);
    }

    private Decision decide(StreamData stream, long segmentId, Load load, long now) {
        return stream.isOpen() && stream.isOwn()
                ? ScaleRule.decide(ScaleRule.View.of(stream), segmentId, load, limits, now)
                : new None(Reason.NOT_ACTIVE);
    }

    private void consider(StreamData stream, long segmentId, Load load, Context c) {
        Decision decision = decide(stream, segmentId, load, c.now());
        if (decision.reason() == Reason.NOT_CURRENT || decision.reason() == Reason.NOT_ACTIVE) {
            return;
        }
        Watch watch = watches.computeIfAbsent(stream.name(), name -> new Watch());
        watch.enter(stream.current());
        watch.waiting.remove(segmentId);
        boolean replaces = decision instanceof Split || decision instanceof Merge;
        if (replaces && !canScale(stream, c)) {
            watch.waiting.add(segmentId);
            if (decision instanceof Merge) {
                Decision marked = ScaleRule.mark(ScaleRule.View.of(stream), segmentId, load, limits, c.now());
                act(stream, verdict(stream, segmentId, load, marked, c), c);
            }
            decision = new None(Reason.BUSY);
        }
        Verdict verdict = verdict(stream, segmentId, load, decision, c);
        watch.latest.put(segmentId, verdict);
        act(stream, verdict, c);
    }

    private static boolean canScale(StreamData stream, Context c) {
        return !stream.isBusy() && c.quota().allowsGrowth();
    }

    private static Verdict verdict(StreamData stream, long segmentId, Load load, Decision decision, Context c) {
        int targetRate = stream.configuration.scaling().targetRate();
        return new Verdict(c.now(), stream.row.currentEpoch(), segmentId, targetRate, load, decision);
    }

    /** Applies a decision and stores the verdict if it took effect, unless it only renewed a cold marker. */
    private static void act(StreamData stream, Verdict verdict, Context c) {
        Decision decision = verdict.decision();
        boolean news = true;
        if (decision instanceof Split d) {
            news = Scale.begin(stream, Set.of(d.segmentId()), ScaleRule.ranges(stream.current(), d), c) != null;
        } else if (decision instanceof Merge d) {
            news = Scale.begin(stream, Set.copyOf(d.segmentIds()), ScaleRule.ranges(stream.current(), d), c) != null;
        } else if (decision instanceof Cold d) {
            ColdRow cold = new ColdRow(stream.name(), d.segmentId(), d.untilMillis());
            news = !stream.cold.containsKey(d.segmentId()) || cold.isForEver();
            c.put(cold);
        } else if (decision instanceof Warm d) {
            c.remove(new ColdRow(stream.name(), d.segmentId(), 0));
        } else {
            news = false;
        }
        if (news) {
            long number = stream.verdicts.isEmpty() ? 1 : stream.verdicts.lastKey() + 1;
            c.put(new VerdictRow(stream.name(), number, verdict));
        }
    }

    /** Re-evaluates postponed splits and merges if the stream is not busy and the quota allows growth. */
    void proceed(StreamData stream, Context c) {
        Watch watch = watches.get(stream.name());
        while (watch != null && !watch.waiting.isEmpty() && canScale(stream, c)) {
            long segmentId = watch.waiting.iterator().next();
            watch.waiting.remove(segmentId);
            Verdict latest = watch.latest.get(segmentId);
            if (latest != null) {
                consider(stream, segmentId, present(latest.load(), c.now()), c);
            }
        }
    }

    /** Refreshes the timestamp of an idle report, which remains valid until the segment's next report. */
    private static Load present(Load load, long now) {
        return load.silent() ? Load.silence(load.scaleType(), load.ageMillis(), now) : load;
    }

    /**
     * Resumes merges that the previous owner did not start. This is needed because an idle segment is reported only
     * once.
     */
    void recovered(StreamData stream, Context c) {
        for (ColdRow cold : stream.cold.values()) {
            if (cold.isForEver() && stream.current().contains(cold.segmentId())) {
                ScalingPolicy policy = stream.configuration.scaling();
                Load load = Load.silence(policy.storeType(), limits.measured().longestMillis(), c.now());
                Watch watch = watches.computeIfAbsent(stream.name(), name -> new Watch());
                watch.enter(stream.current());
                watch.latest.put(cold.segmentId(), verdict(stream, cold.segmentId(), load, new None(Reason.BUSY), c));
                watch.waiting.add(cold.segmentId());
            }
        }
    }

    /**
     * Stops tracking deleted streams and retries those blocked by the quota, which does not signal when heap is freed.
     */
    void tick(Context c) {
        for (int i = 0; i < STREAMS_PER_TICK && !watches.isEmpty(); i++) {
            StreamName next = swept == null ? watches.firstKey() : watches.higherKey(swept);
            swept = next;
            if (next == null) {
                return;
            }
            StreamData stream = c.state().stream(next);
            if (stream == null) {
                watches.remove(next);
            } else {
                proceed(stream, c);
            }
        }
    }

    void describe(StreamCommand.GetScaling command, ReplyTo<? super StreamReply> replyTo, Context c) {
        StreamData stream = c.state().stream(command.stream());
        if (stream == null) {
            c.fail(replyTo, Code.NOT_FOUND, "stream " + command.stream() + " does not exist");
            return;
        }
        List<SegmentScaling> segments = stream.isSealed()
                ? List.of()
                : stream.current().segments().stream()
                        .map(segment -> describe(stream, segment, c.now()))
                        .toList();
        c.reply(
                replyTo,
                new Scaling(
                        stream.name(),
                        stream.configuration.scaling(),
                        limits,
                        stream.row.currentEpoch(),
                        stream.isBusy(),
                        segments,
                        stream.verdicts.values().stream()
                                .map(VerdictRow::verdict)
                                .toList()));
    }

    private SegmentScaling describe(StreamData stream, SegmentRange segment, long now) {
        Watch watch = watches.get(stream.name());
        Verdict latest = watch == null ? null : watch.latest.get(segment.id());
        ColdRow cold = stream.cold.get(segment.id());
        long coldUntil = cold == null || cold.untilMillis() <= now ? 0 : cold.untilMillis();
        return new SegmentScaling(segment, coldUntil, latest, next(stream, segment.id(), latest, now));
    }

    private Decision next(StreamData stream, long segmentId, @Nullable Verdict latest, long now) {
        if (latest != null) {
            return decide(stream, segmentId, present(latest.load(), now), now);
        } else if (!stream.isOpen() || !stream.isOwn()) {
            return new None(Reason.NOT_ACTIVE);
        }
        return new None(stream.configuration.scaling().isFixed() ? Reason.FIXED : Reason.NO_REPORT);
    }
}
