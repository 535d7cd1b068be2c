/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.streams;

import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply.Segments;
import io.headrace.engine.streams.api.StreamReply.Successors;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Writes events one at a time, exactly once. After reconnecting, it queries the segment's last event number; when a
 * segment is sealed, it continues in the successors.
 */
final class StreamWriter extends Actor {

    /** An unacknowledged event, with the segment and event number of its last send attempt, if any. */
    private static final class PendingEvent {
        final int key;
        final long number;
        long segmentId = -1;
        long eventNumber;

        PendingEvent(int key, long number) {
            this.key = key;
            this.number = number;
        }
    }

    /** Per-segment state: the connection used for the append setup and the last assigned event number. */
    private static final class Channel {
        long connection;
        long last;
    }

    private final SimulatedStreamHandle handle;
    private @Nullable StreamIncarnation incarnation;
    private int number;
    private final UUID id;
    private List<SegmentRange> view = List.of();
    private final Map<Long, Channel> channels = new HashMap<>();
    private @Nullable PendingEvent pending;

    StreamWriter(StreamsEnvironment world, SimulatedStreamHandle handle, int maxIntervalMicros) {
        super(world, maxIntervalMicros);
        this.handle = handle;
        this.number = world.nextWriter();
        this.id = new UUID(1, number);
    }

    @Override
    boolean isIdle() {
        return pending == null;
    }

    @Override
    void proceed() {
        StreamIncarnation current = handle.active();
        if (current == null || current != incarnation) {
            reset();
            incarnation = current;
            number = world.nextWriter();
            return;
        }
        if (pending == null) {
            if (world.isFinishing()) {
                return;
            }
            int key = world.random.nextInt(StreamIncarnation.KEYS);
            pending = new PendingEvent(key, current.next(number, key));
        }
        if (view.isEmpty()) {
            request(new StreamCommand.GetCurrentSegments(handle.name), reply -> {
                if (reply instanceof Segments segments) {
                    view = segments.segments();
                }
            });
        } else {
            write(current, pending, segmentFor(pending.key));
        }
    }

    /** Resets the writer after the stream is sealed or deleted. The outcome of the pending event remains unknown. */
    private void reset() {
        if (pending != null && incarnation != null) {
            incarnation.markIndeterminate(number, pending.key, pending.number);
        }
        pending = null;
        view = List.of();
        channels.clear();
    }

    private SegmentRange segmentFor(int key) {
        double position = StreamIncarnation.position(key);
        for (SegmentRange segment : view) {
            if (segment.low() <= position && position < segment.high()) {
                return segment;
            }
        }
        throw world.simulation.violation("no segment for key " + key + " in " + view);
    }

    private void write(StreamIncarnation current, PendingEvent event, SegmentRange segment) {
        String name = world.nameOf(handle.name, segment.id());
        Channel channel = channels.computeIfAbsent(segment.id(), s -> new Channel());
        if (channel.connection == 0 || channel.connection != data.connectionTo(name)) {
            setUp(current, event, segment, name, channel);
        } else {
            append(current, event, segment, name, channel);
        }
    }

    private void setUp(
            StreamIncarnation current, PendingEvent event, SegmentRange segment, String name, Channel channel) {
        long[] connection = new long[1];
        send(
                name,
                connectionId -> {
                    connection[0] = connectionId;
                    return new SegmentCommand.SetupAppend(name, id, connectionId);
                },
                reply -> {
                    if (reply instanceof SegmentReply.AppendReady ready) {
                        channel.connection = connection[0];
                        if (event.segmentId == segment.id() && event.eventNumber <= ready.lastEventNumber()) {
                            current.acknowledge(number, event.key, event.number);
                            pending = null;
                        }
                    } else {
                        onSegmentMissing(current, event);
                    }
                },
                () -> {});
    }

    private void append(
            StreamIncarnation current, PendingEvent event, SegmentRange segment, String name, Channel channel) {
        if (event.segmentId != segment.id()) {
            event.segmentId = segment.id();
            event.eventNumber = ++channel.last;
        }
        send(
                name,
                connectionId -> new SegmentCommand.Append(
                        name,
                        id,
                        connectionId,
                        event.eventNumber,
                        1,
                        SegmentCommand.UNCONDITIONAL,
                        StreamEvents.encode(number, event.key, event.number)),
                reply -> {
                    if (reply instanceof SegmentReply.Appended) {
                        current.acknowledge(number, event.key, event.number);
                        pending = null;
                    } else if (reply instanceof SegmentReply.Sealed) {
                        fetchSuccessors(current, segment);
                    } else if (reply instanceof SegmentReply.InvalidEventNumber) {
                        data.disconnect(name);
                    } else {
                        onSegmentMissing(current, event);
                    }
                },
                () -> {});
    }

    /**
     * Handles a current segment that was removed by truncation. The last event sent may or may not have been written.
     */
    private void onSegmentMissing(StreamIncarnation current, PendingEvent event) {
        if (!current.truncates && !current.sealRequested) {
            throw world.simulation.violation(handle.name + " is missing one of the segments " + view);
        }
        current.markIndeterminate(number, event.key, event.number);
        pending = null;
        view = List.of();
    }

    private void fetchSuccessors(StreamIncarnation current, SegmentRange sealed) {
        request(new StreamCommand.GetSuccessors(handle.name, sealed.id()), reply -> {
            if (!(reply instanceof Successors successors)) {
                return;
            }
            if (successors.successors().isEmpty()) {
                if (!current.sealRequested) {
                    throw world.simulation.violation(
                            handle.name + " is not sealed, but has no successors for " + sealed);
                }
                return;
            }
            List<SegmentRange> next = new ArrayList<>(view);
            next.remove(sealed);
            for (var successor : successors.successors()) {
                // A merged segment also replaces predecessors that are sealed later.
                next.removeIf(other -> other.overlaps(successor.segment()));
                next.add(successor.segment());
            }
            // Update only the changed ranges; if gaps remain, refetch the current segments.
            view = coversKeySpace(next) ? next : List.of();
        });
    }

    private static boolean coversKeySpace(List<SegmentRange> segments) {
        double width = 0;
        for (SegmentRange segment : segments) {
            width += segment.high() - segment.low();
        }
        return Math.abs(width - 1) < 1e-9;
    }
}
