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
    private static final class Pending {
        final int key;
        final long number;
        long segmentId = -1;
        long eventNumber;

        Pending(int key, long number) {
            this.key = key;
            this.number = number;
        }
    }

    /** Per-segment state: the connection used for the append setup and the last assigned event number. */
    private static final class Channel {
        long connection;
        long last;
    }

    private final StreamCast cast;
    private @Nullable StreamLife life;
    private int number;
    private final UUID id;
    private List<SegmentRange> view = List.of();
    private final Map<Long, Channel> channels = new HashMap<>();
    private @Nullable Pending pending;

    StreamWriter(StreamsWorld world, StreamCast cast, int paceMicros) {
        super(world, paceMicros);
        this.cast = cast;
        this.number = world.nextWriter();
        this.id = new UUID(1, number);
    }

    @Override
    boolean isIdle() {
        return pending == null;
    }

    @Override
    void proceed() {
        StreamLife now = cast.open();
        if (now == null || now != life) {
            giveUp();
            life = now;
            number = world.nextWriter();
            return;
        }
        if (pending == null) {
            if (world.isFinishing()) {
                return;
            }
            int key = world.random.nextInt(StreamLife.KEYS);
            pending = new Pending(key, now.next(number, key));
        }
        if (view.isEmpty()) {
            ask(new StreamCommand.GetCurrentSegments(cast.name), reply -> {
                if (reply instanceof Segments segments) {
                    view = segments.segments();
                }
            });
        } else {
            write(now, pending, segmentFor(pending.key));
        }
    }

    /** Resets the writer after the stream is sealed or deleted. The outcome of the pending event remains unknown. */
    private void giveUp() {
        if (pending != null && life != null) {
            life.doubt(number, pending.key, pending.number);
        }
        pending = null;
        view = List.of();
        channels.clear();
    }

    private SegmentRange segmentFor(int key) {
        double position = StreamLife.position(key);
        for (SegmentRange segment : view) {
            if (segment.low() <= position && position < segment.high()) {
                return segment;
            }
        }
        throw world.simulation.violation("no segment for key " + key + " in " + view);
    }

    private void write(StreamLife now, Pending event, SegmentRange segment) {
        String name = world.nameOf(cast.name, segment.id());
        Channel channel = channels.computeIfAbsent(segment.id(), s -> new Channel());
        if (channel.connection == 0 || channel.connection != data.connectionTo(name)) {
            setUp(now, event, segment, name, channel);
        } else {
            append(now, event, segment, name, channel);
        }
    }

    private void setUp(StreamLife now, Pending event, SegmentRange segment, String name, Channel channel) {
        long[] connection = new long[1];
        send(
                name,
                line -> {
                    connection[0] = line;
                    return new SegmentCommand.SetupAppend(name, id, line);
                },
                reply -> {
                    if (reply instanceof SegmentReply.AppendReady ready) {
                        channel.connection = connection[0];
                        if (event.segmentId == segment.id() && event.eventNumber <= ready.lastEventNumber()) {
                            now.acknowledge(number, event.key, event.number);
                            pending = null;
                        }
                    } else {
                        gone(now, event);
                    }
                },
                () -> {});
    }

    private void append(StreamLife now, Pending event, SegmentRange segment, String name, Channel channel) {
        if (event.segmentId != segment.id()) {
            event.segmentId = segment.id();
            event.eventNumber = ++channel.last;
        }
        send(
                name,
                line -> new SegmentCommand.Append(
                        name,
                        id,
                        line,
                        event.eventNumber,
                        1,
                        SegmentCommand.UNCONDITIONAL,
                        StreamEvents.encode(number, event.key, event.number)),
                reply -> {
                    if (reply instanceof SegmentReply.Appended) {
                        now.acknowledge(number, event.key, event.number);
                        pending = null;
                    } else if (reply instanceof SegmentReply.Sealed) {
                        follow(now, segment);
                    } else if (reply instanceof SegmentReply.InvalidEventNumber) {
                        data.breakOff(name);
                    } else {
                        gone(now, event);
                    }
                },
                () -> {});
    }

    /**
     * Handles a current segment that was removed by truncation. The last event sent may or may not have been written.
     */
    private void gone(StreamLife now, Pending event) {
        if (!now.truncates && !now.sealAsked) {
            throw world.simulation.violation(cast.name + " is missing one of the segments " + view);
        }
        now.doubt(number, event.key, event.number);
        pending = null;
        view = List.of();
    }

    private void follow(StreamLife now, SegmentRange sealed) {
        ask(new StreamCommand.GetSuccessors(cast.name, sealed.id()), reply -> {
            if (!(reply instanceof Successors successors)) {
                return;
            }
            if (successors.successors().isEmpty()) {
                if (!now.sealAsked) {
                    throw world.simulation.violation(cast.name + " is not sealed, but has no successors for " + sealed);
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
            view = covers(next) ? next : List.of();
        });
    }

    private static boolean covers(List<SegmentRange> segments) {
        double width = 0;
        for (SegmentRange segment : segments) {
            width += segment.high() - segment.low();
        }
        return Math.abs(width - 1) < 1e-9;
    }
}
