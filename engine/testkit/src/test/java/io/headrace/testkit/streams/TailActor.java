/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.streams;

import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamReply.Segments;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Repeatedly determines a stream's tail cut and passes it to the subclass. Successive cuts never move backwards. */
abstract class TailActor extends Actor {
    final SimulatedStreamHandle handle;
    private @Nullable StreamIncarnation incarnation;
    private final Deque<Long> remaining = new ArrayDeque<>();
    private SortedMap<Long, Long> tail = new TreeMap<>();
    private @Nullable StreamIncarnation known;
    private final Map<Long, Long> maxLengths = new HashMap<>();

    TailActor(StreamsEnvironment world, SimulatedStreamHandle handle, int maxIntervalMicros) {
        super(world, maxIntervalMicros);
        this.handle = handle;
    }

    @Override
    boolean isIdle() {
        return true;
    }

    @Override
    void proceed() {
        StreamIncarnation current = handle.active();
        if (current == null || world.isFinishing()) {
            incarnation = null;
        } else if (current != incarnation) {
            begin(current);
        } else if (remaining.isEmpty()) {
            incarnation = null;
            onTailCut(current, new StreamCut(tail));
        } else {
            fetchLength(remaining.getFirst());
        }
    }

    private void begin(StreamIncarnation current) {
        request(new StreamCommand.GetCurrentSegments(handle.name), reply -> {
            if (reply instanceof Segments segments && !segments.segments().isEmpty()) {
                if (known != current) {
                    known = current;
                    maxLengths.clear();
                }
                incarnation = current;
                remaining.clear();
                tail = new TreeMap<>();
                segments.segments().stream().map(SegmentRange::id).forEach(remaining::add);
            }
        });
    }

    private void fetchLength(long id) {
        String segment = world.nameOf(handle.name, id);
        send(
                segment,
                connectionId -> new SegmentCommand.GetInfo(segment),
                reply -> {
                    if (reply instanceof SegmentReply.Info info) {
                        // A stale owner may report a shorter length than previously observed.
                        tail.put(id, maxLengths.merge(id, info.length(), Math::max));
                        remaining.removeFirst();
                    } else {
                        incarnation = null;
                    }
                },
                () -> {});
    }

    /** Handles a recent tail cut, sending at most one command. */
    abstract void onTailCut(StreamIncarnation current, StreamCut end);

    final void expect(boolean condition, String message) {
        if (!condition) {
            throw world.simulation.violation(handle.name + ": " + message);
        }
    }
}
