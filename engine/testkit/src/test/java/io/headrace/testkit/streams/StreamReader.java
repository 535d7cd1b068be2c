/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.streams;

import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamReply.Cut;
import io.headrace.engine.streams.api.StreamReply.Successors;
import io.headrace.engine.streams.api.StreamReply.UpdateStreamStatus;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Reads a stream from its head, starting each segment only after all its predecessors are fully read. Verifies that
 * events arrive in order and without gaps per writer and key, across scaling.
 */
final class StreamReader extends Actor {
    private final SimulatedStreamHandle handle;
    private final double truncateProbability;
    private @Nullable StreamIncarnation incarnation;
    private boolean started;
    private boolean fromBeginning;

    /** Read offsets of the active segments. */
    private final SortedMap<Long, Long> offsets = new TreeMap<>();

    /** End offsets of fully read segments whose successors have not been fetched yet. */
    private final NavigableMap<Long, Long> ended = new TreeMap<>();

    /** Segments whose successors are known. */
    private final Set<Long> passed = new HashSet<>();

    /** Pending successor segments, mapped to their predecessors. */
    private final Map<Long, List<Long>> next = new HashMap<>();

    private final Map<String, Long> last = new HashMap<>();
    private final Map<Long, ByteBuf> partialEvents = new HashMap<>();

    /** @param truncateProbability probability that the reader truncates the stream at its position at any given step */
    StreamReader(
            StreamsEnvironment world, SimulatedStreamHandle handle, int maxIntervalMicros, double truncateProbability) {
        super(world, maxIntervalMicros);
        this.handle = handle;
        this.truncateProbability = truncateProbability;
    }

    @Override
    boolean isIdle() {
        return true;
    }

    @Override
    void proceed() {
        StreamIncarnation current = handle.incarnation;
        if (current == null || current != incarnation || current.deleted) {
            incarnation = current;
            restart();
            return;
        }
        if (!started) {
            begin(current);
        } else if (current.truncates
                && next.isEmpty()
                && !current.sealRequested
                && world.simulation.chance(truncateProbability)) {
            truncate(current);
        } else if (!ended.isEmpty()) {
            fetchSuccessors(current, ended.firstKey());
        } else if (!offsets.isEmpty()) {
            read(current);
        } else if (!current.sealRequested && next.isEmpty()) {
            throw world.simulation.violation("reader reached the end of unsealed stream " + handle.name);
        }
    }

    private void restart() {
        started = false;
        offsets.clear();
        ended.clear();
        passed.clear();
        next.clear();
        last.clear();
        partialEvents.clear();
    }

    private void begin(StreamIncarnation current) {
        if (!current.open && !current.sealRequested) {
            return;
        }
        request(new StreamCommand.GetHead(handle.name), reply -> {
            if (reply instanceof Cut cut && current == incarnation) {
                started = true;
                fromBeginning = !current.truncates;
                cut.cut().offsets().forEach((id, offset) -> {
                    if (offset >= 0) {
                        offsets.put(id, offset);
                    }
                });
            }
        });
    }

    private void truncate(StreamIncarnation current) {
        SortedMap<Long, Long> cut = new TreeMap<>(ended);
        offsets.forEach((id, offset) -> {
            ByteBuf partial = partialEvents.get(id);
            cut.put(id, offset - (partial == null ? 0 : partial.readableBytes()));
        });
        request(new StreamCommand.TruncateStream(handle.name, new StreamCut(cut)), reply -> {
            if (reply != UpdateStreamStatus.SUCCESS && !current.sealRequested) {
                throw world.simulation.violation("failed to truncate " + handle.name + " at " + cut + ": " + reply);
            }
        });
    }

    private void fetchSuccessors(StreamIncarnation current, long segment) {
        request(new StreamCommand.GetSuccessors(handle.name, segment), reply -> {
            if (reply instanceof Successors successors && current == incarnation) {
                ended.remove(segment);
                passed.add(segment);
                successors.successors().forEach(s -> next.put(s.segment().id(), s.predecessors()));
                next.entrySet().removeIf(entry -> {
                    boolean ready = passed.containsAll(entry.getValue());
                    if (ready) {
                        offsets.put(entry.getKey(), 0L);
                    }
                    return ready;
                });
            }
        });
    }

    private void read(StreamIncarnation current) {
        List<Long> ids = List.copyOf(offsets.keySet());
        long id = ids.get(world.random.nextInt(ids.size()));
        long offset = offsets.getOrDefault(id, 0L);
        String segment = world.nameOf(handle.name, id);
        int maxLength = 1 + world.random.nextInt(400);
        boolean[] completed = new boolean[1];
        send(
                segment,
                connectionId -> new SegmentCommand.Read(segment, offset, maxLength, connectionId),
                reply -> {
                    completed[0] = true;
                    if (current != incarnation) {
                        return;
                    }
                    if (reply instanceof SegmentReply.Data data) {
                        offsets.put(id, offset + data.data().readableBytes());
                        consume(current, id, offset, data.data());
                        if (data.endOfSegment()) {
                            end(id, offset + data.data().readableBytes());
                        }
                    } else if (current.truncates || current.sealRequested) {
                        restart();
                    } else {
                        throw world.simulation.violation(
                                "failed to read " + segment + " at offset " + offset + ": " + reply);
                    }
                },
                () -> completed[0] = true);
        // A tail read may never complete.
        world.simulation.after(20_000 + world.random.nextInt(200_000), () -> {
            if (!completed[0]) {
                data.disconnect(segment);
            }
        });
    }

    private void end(long id, long offset) {
        offsets.remove(id);
        ended.put(id, offset);
        ByteBuf partial = partialEvents.remove(id);
        if (partial != null && partial.isReadable()) {
            throw world.simulation.violation(handle.name + ": segment " + id + " ends with a partial event");
        }
    }

    /** Consumes and verifies the complete events read so far. */
    private void consume(StreamIncarnation current, long id, long offset, ByteBuf data) {
        ByteBuf all = partialEvents.computeIfAbsent(id, i -> Unpooled.buffer());
        all.writeBytes(data.duplicate());
        int completeBytes = StreamEvents.completeEventBytes(all);
        ByteBuf events = all.readSlice(completeBytes);
        for (StreamEvents.ParsedEvent event : StreamEvents.parse(events.slice(), offset, world.simulation)) {
            String writerKey = event.writer() + ":" + event.key();
            Long before = last.put(writerKey, event.number());
            long expected = before == null ? 1 : before + 1;
            if (before == null && !fromBeginning) {
                continue;
            }
            while (expected < event.number() && current.isIndeterminate(event.writer(), event.key(), expected)) {
                expected++;
            }
            if (event.number() != expected) {
                throw world.simulation.violation("reader of " + handle.name + " found " + event + " in segment " + id
                        + ", expected event number " + expected);
            }
        }
        all.discardReadBytes();
    }
}
