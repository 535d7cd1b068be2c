/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.SegmentLoad;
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
import io.headrace.engine.streams.api.ScalingVerdict;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Accepted;
import io.headrace.engine.streams.api.StreamReply.Code;
import io.headrace.engine.streams.api.StreamReply.Scaling;
import io.headrace.engine.streams.api.StreamReply.SegmentScaling;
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
final class AutoScaler {
    /** Maximum number of streams checked per tick. Bounds the tick duration. */
    private static final int STREAMS_PER_TICK = 16;

    private final ScaleLimits limits;
    private final NavigableMap<StreamName, StreamLoadState> loadStates = new TreeMap<>();

    /** The last stream checked by a tick, or null to start from the first. */
    private @Nullable StreamName lastChecked;

    /** Load tracking state for one stream. */
    private static final class StreamLoadState {
        /** Identifies the epoch, even if the stream was recreated under the same name. */
        long epochCreatedMillis;

        /** The latest verdict for each segment in the epoch. */
        final Map<Long, ScalingVerdict> latest = new TreeMap<>();

        /** Segments to split or merge once the stream is not busy and the quota allows it. */
        final Set<Long> waiting = new LinkedHashSet<>();

        void enterEpoch(Epoch epoch) {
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

    AutoScaler(ScaleLimits limits) {
        this.limits = limits;
    }

    void onLoadReport(ReportLoad command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        StreamData stream = c.state().stream(command.stream());
        if (stream != null) {
            evaluate(stream, command.segmentId(), command.load(), c);
        }
        // The reply exposes no stream state, so skip the log confirmation, which would cost a frame.
        c.turn().reply(replyTo, Accepted.INSTANCE);
    }

    private Decision decide(StreamData stream, long segmentId, SegmentLoad load, long now) {
        return stream.isOpen() && stream.isLocallyManaged()
                ? ScaleRule.decide(ScaleRule.View.of(stream), segmentId, load, limits, now)
                : new None(Reason.NOT_ACTIVE);
    }

    private void evaluate(StreamData stream, long segmentId, SegmentLoad load, StreamsContext c) {
        Decision decision = decide(stream, segmentId, load, c.now());
        if (decision.reason() == Reason.NOT_CURRENT || decision.reason() == Reason.NOT_ACTIVE) {
            return;
        }
        StreamLoadState loadState = loadStates.computeIfAbsent(stream.name(), name -> new StreamLoadState());
        loadState.enterEpoch(stream.current());
        loadState.waiting.remove(segmentId);
        boolean replacesSegments = decision instanceof Split || decision instanceof Merge;
        if (replacesSegments && !canScale(stream, c)) {
            loadState.waiting.add(segmentId);
            if (decision instanceof Merge) {
                // The stream may be evicted before the merge can start.
                c.checks().requestSoon(stream, c);
                Decision marked = ScaleRule.markCold(ScaleRule.View.of(stream), segmentId, load, limits, c.now());
                applyDecision(stream, verdict(stream, segmentId, load, marked, c), c);
            }
            decision = new None(Reason.BUSY);
        }
        ScalingVerdict verdict = verdict(stream, segmentId, load, decision, c);
        loadState.latest.put(segmentId, verdict);
        applyDecision(stream, verdict, c);
    }

    private static boolean canScale(StreamData stream, StreamsContext c) {
        return !stream.isBusy() && c.quota().allowsAutoScaling(stream.name().scope());
    }

    private static ScalingVerdict verdict(
            StreamData stream, long segmentId, SegmentLoad load, Decision decision, StreamsContext c) {
        int targetRate = stream.configuration.scaling().targetRate();
        return new ScalingVerdict(c.now(), stream.row.currentEpoch(), segmentId, targetRate, load, decision);
    }

    /** Applies a decision and stores the verdict if it took effect, unless it only renewed a cold marker. */
    private static void applyDecision(StreamData stream, ScalingVerdict verdict, StreamsContext c) {
        Decision decision = verdict.decision();
        boolean shouldRecord = true;
        if (decision instanceof Split d) {
            shouldRecord = ScaleWorkflow.begin(stream, Set.of(d.segmentId()), ScaleRule.ranges(stream.current(), d), c)
                    != null;
        } else if (decision instanceof Merge d) {
            shouldRecord =
                    ScaleWorkflow.begin(stream, Set.copyOf(d.segmentIds()), ScaleRule.ranges(stream.current(), d), c)
                            != null;
        } else if (decision instanceof Cold d) {
            ColdRow cold = new ColdRow(stream.name(), d.segmentId(), d.untilMillis());
            shouldRecord = !stream.cold.containsKey(d.segmentId()) || cold.neverExpires();
            c.put(cold);
        } else if (decision instanceof Warm d) {
            c.remove(new ColdRow(stream.name(), d.segmentId(), 0));
        } else {
            shouldRecord = false;
        }
        if (shouldRecord) {
            long number = stream.verdicts.isEmpty() ? 1 : stream.verdicts.lastKey() + 1;
            c.put(new VerdictRow(stream.name(), number, verdict));
        }
    }

    /** Re-evaluates postponed splits and merges if the stream is not busy and the quota allows growth. */
    void proceed(StreamData stream, StreamsContext c) {
        StreamLoadState loadState = loadStates.get(stream.name());
        while (loadState != null && !loadState.waiting.isEmpty() && canScale(stream, c)) {
            long segmentId = loadState.waiting.iterator().next();
            loadState.waiting.remove(segmentId);
            ScalingVerdict latest = loadState.latest.get(segmentId);
            if (latest != null) {
                evaluate(stream, segmentId, refreshIfIdle(latest.load(), c.now()), c);
            }
        }
    }

    /** Refreshes the timestamp of an idle report, which remains valid until the segment's next report. */
    private static SegmentLoad refreshIfIdle(SegmentLoad load, long now) {
        return load.silent() ? SegmentLoad.idle(load.scaleType(), load.ageMillis(), now) : load;
    }

    /**
     * Resumes merges that the previous owner did not start. This is needed because an idle segment is reported only
     * once.
     */
    void recovered(StreamData stream, StreamsContext c) {
        for (ColdRow cold : stream.cold.values()) {
            if (cold.neverExpires() && stream.current().contains(cold.segmentId())) {
                ScalingPolicy policy = stream.configuration.scaling();
                SegmentLoad load =
                        SegmentLoad.idle(policy.storeType(), limits.windows().longestMillis(), c.now());
                StreamLoadState loadState = loadStates.computeIfAbsent(stream.name(), name -> new StreamLoadState());
                loadState.enterEpoch(stream.current());
                ScalingVerdict postponed = verdict(stream, cold.segmentId(), load, new None(Reason.BUSY), c);
                if (loadState.latest.putIfAbsent(cold.segmentId(), postponed) == null) {
                    loadState.waiting.add(cold.segmentId());
                }
            }
        }
    }

    /** Retries the merges of a stream that is due, including those that were postponed before it was evicted. */
    void check(StreamData stream, StreamsContext c) {
        if (stream.cold.isEmpty()) {
            return;
        }
        recovered(stream, c);
        proceed(stream, c);
        if (!canScale(stream, c)) {
            c.checks().requestSoon(stream, c);
        }
    }

    void onEvicted(StreamName stream) {
        loadStates.remove(stream);
    }

    /**
     * Stops tracking deleted streams and retries those blocked by the quota, which does not signal when heap is freed.
     */
    void tick(StreamsContext c) {
        for (int i = 0; i < STREAMS_PER_TICK && !loadStates.isEmpty(); i++) {
            StreamName next = lastChecked == null ? loadStates.firstKey() : loadStates.higherKey(lastChecked);
            lastChecked = next;
            if (next == null) {
                return;
            }
            StreamData stream = c.state().cachedStream(next);
            if (stream == null) {
                loadStates.remove(next);
            } else {
                proceed(stream, c);
            }
        }
    }

    void describe(StreamCommand.GetScaling command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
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
        StreamLoadState loadState = loadStates.get(stream.name());
        ScalingVerdict latest = loadState == null ? null : loadState.latest.get(segment.id());
        ColdRow cold = stream.cold.get(segment.id());
        long coldUntil = cold == null || cold.untilMillis() <= now ? 0 : cold.untilMillis();
        return new SegmentScaling(segment, coldUntil, latest, nextDecision(stream, segment.id(), latest, now));
    }

    private Decision nextDecision(StreamData stream, long segmentId, @Nullable ScalingVerdict latest, long now) {
        if (latest != null) {
            return decide(stream, segmentId, refreshIfIdle(latest.load(), now), now);
        } else if (!stream.isOpen() || !stream.isLocallyManaged()) {
            return new None(Reason.NOT_ACTIVE);
        }
        return new None(stream.configuration.scaling().isFixed() ? Reason.FIXED : Reason.NO_REPORT);
    }
}
