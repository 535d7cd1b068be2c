/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.streams;

import io.headrace.engine.streams.api.ScalingPolicy;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply.CheckScaleStatus;
import io.headrace.engine.streams.api.StreamReply.ScaleStarted;
import io.headrace.engine.streams.api.StreamReply.ScaleStatus;
import io.headrace.engine.streams.api.StreamReply.Segments;
import io.headrace.engine.streams.api.StreamReply.UpdateStreamStatus;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Splits and merges a stream's segments and changes its scaling policy. */
final class StreamScaler extends Actor {
    private static final int MAX_SEGMENTS = 5;

    /** Floating-point tolerance for comparing key range bounds. */
    private static final double EPSILON = 1e-9;

    private final SimulatedStreamHandle handle;
    private List<SegmentRange> current = List.of();
    private @Nullable StreamIncarnation scaled;
    private StreamCommand.@Nullable Scale accepted;
    private @Nullable ScaleStarted scaleReply;

    StreamScaler(StreamsEnvironment world, SimulatedStreamHandle handle, int maxIntervalMicros) {
        super(world, maxIntervalMicros);
        this.handle = handle;
    }

    @Override
    boolean isIdle() {
        return scaleReply == null;
    }

    @Override
    void proceed() {
        StreamIncarnation incarnation = handle.active();
        if (scaleReply != null && accepted != null) {
            retryOrPoll(accepted, scaleReply);
        } else if (incarnation == null || world.isFinishing()) {
            current = List.of();
        } else if (current.isEmpty()) {
            request(new StreamCommand.GetCurrentSegments(handle.name), reply -> {
                if (reply instanceof Segments segments) {
                    current = segments.segments();
                }
            });
        } else if (world.random.nextInt(4) == 0) {
            update(incarnation);
        } else {
            scale(incarnation);
        }
    }

    private void scale(StreamIncarnation incarnation) {
        StreamCommand.Scale scale = randomScale();
        current = List.of();
        request(scale, reply -> {
            ScaleStarted started = (ScaleStarted) reply;
            if (started.status() == ScaleStatus.STARTED) {
                check(scale, started);
                scaled = incarnation;
                accepted = scale;
                scaleReply = started;
            }
        });
    }

    /** Either repeats the scale request, which must return the same reply, or polls for completion. */
    private void retryOrPoll(StreamCommand.Scale scale, ScaleStarted started) {
        StreamIncarnation incarnation = scaled;
        if (incarnation == null || incarnation.deleted) {
            accepted = null;
            scaleReply = null;
        } else if (world.random.nextInt(3) == 0) {
            request(scale, reply -> {
                if (!incarnation.deleted && !reply.equals(started)) {
                    throw world.simulation.violation(
                            "retry of " + scale + " returned " + reply + ", expected " + started);
                }
            });
        } else {
            request(new StreamCommand.CheckScale(handle.name, started.epoch()), reply -> {
                if (reply != CheckScaleStatus.IN_PROGRESS) {
                    accepted = null;
                    scaleReply = null;
                }
            });
        }
    }

    private void check(StreamCommand.Scale scale, ScaleStarted started) {
        if (started.segments().size() != scale.ranges().size()) {
            throw world.simulation.violation("wrong segment count in reply to " + scale + ": " + started);
        }
        for (int i = 0; i < scale.ranges().size(); i++) {
            SegmentRange requested = scale.ranges().get(i);
            SegmentRange created = started.segments().get(i);
            if (Math.abs(requested.low() - created.low()) > EPSILON
                    || Math.abs(requested.high() - created.high()) > EPSILON) {
                throw world.simulation.violation("wrong key range in reply to " + scale + ": " + started);
            }
        }
    }

    /** Creates a request that replaces random adjacent segments with one to three new ones. */
    private StreamCommand.Scale randomScale() {
        int first = world.random.nextInt(current.size());
        int last = first + world.random.nextInt(current.size() - first);
        Set<Long> sealed = new HashSet<>();
        for (int i = first; i <= last; i++) {
            sealed.add(current.get(i).id());
        }
        double low = current.get(first).low();
        double high = current.get(last).high();
        int parts = current.size() >= MAX_SEGMENTS ? 1 : 1 + world.random.nextInt(3);
        List<SegmentRange> ranges = new ArrayList<>();
        double from = low;
        for (int i = 1; i <= parts; i++) {
            double to = i == parts ? high : low + (high - low) * i / parts;
            ranges.add(new SegmentRange(-1, from, to));
            from = to;
        }
        return new StreamCommand.Scale(handle.name, sealed, ranges);
    }

    private void update(StreamIncarnation incarnation) {
        current = List.of();
        ScalingPolicy policy = world.random.nextBoolean()
                ? ScalingPolicy.fixed(1 + world.random.nextInt(3))
                : new ScalingPolicy(
                        ScalingPolicy.Type.BY_RATE_IN_EVENTS_PER_SEC, StreamLifecycleActor.TARGET_RATE, 2, 1);
        request(new StreamCommand.UpdateStream(handle.name, handle.configuration(policy)), reply -> {
            if (reply != UpdateStreamStatus.SUCCESS && incarnation.open) {
                throw world.simulation.violation("unexpected reply to an update of " + handle.name + ": " + reply);
            }
        });
    }
}
