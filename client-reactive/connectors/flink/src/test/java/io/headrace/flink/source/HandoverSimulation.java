/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.flink.source.HandoverPolicy.Idleness;
import io.headrace.flink.source.HandoverPolicy.KeyOrder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.flink.runtime.event.WatermarkEvent;
import org.apache.flink.streaming.api.watermark.Watermark;
import org.apache.flink.streaming.runtime.io.PushingAsyncDataInput;
import org.apache.flink.streaming.runtime.streamrecord.LatencyMarker;
import org.apache.flink.streaming.runtime.streamrecord.RecordAttributes;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;
import org.apache.flink.streaming.runtime.watermarkstatus.StatusWatermarkValve;
import org.apache.flink.streaming.runtime.watermarkstatus.WatermarkStatus;
import org.apache.flink.util.function.ThrowingRunnable;

/**
 * A randomized simulation of event time across handovers, with the real ledger and Flink's own merging of channels. Events are
 * written in time order while the stream scales, and every message, event and watermark can be delayed. Some keys have events
 * only while their segment waits for a checkpoint, so their segments become idle. In the end, either the stream is sealed, or all
 * its segments become idle while it still scales, and each then receives a last event from the distant future.
 * In some jobs, each subtask first meets an input that is far ahead or has finished.
 */
final class HandoverSimulation {

    private static final int CELLS = 8;
    private static final int WRITING_STEPS = 600;
    private static final int MAX_STEPS = 200_000;
    private static final int CHECKPOINT_INTERVAL_STEPS = 5_000;
    private static final long DRIFT = 3;
    private static final long WINDOW = 4;
    private static final long DISTANT_TIME = 1_000_000;

    private record Event(int cell, long time) {}

    /** A segment with the cells from {@code low} to before {@code high}. */
    private static final class Segment {
        final String name;
        final int low;
        final int high;
        final List<Event> events = new ArrayList<>();
        final List<Segment> predecessors = new ArrayList<>();
        int offset;
        int backlogEnd = Integer.MAX_VALUE;
        long watermark = Long.MIN_VALUE;
        boolean isIdle;

        /** Whether the segment waits for a checkpoint, and the readers have received their holds for it. */
        boolean isWaiting;

        Segment(String name, int low, int high) {
            this.name = name;
            this.low = low;
            this.high = high;
        }

        boolean hasReadBacklog() {
            backlogEnd = Math.min(backlogEnd, events.size());
            return offset >= backlogEnd;
        }

        SegmentSplit split() {
            return new SegmentSplit(name, (double) low / CELLS, 0, Long.MAX_VALUE, false);
        }
    }

    /** A subtask. Its queues contain the actions that their messages cause. */
    private final class Reader {
        final int index;
        final List<Segment> open = new ArrayList<>();
        final Map<String, Long> finished = new HashMap<>();
        final Deque<ThrowingRunnable<Exception>> inbox = new ArrayDeque<>();
        final Deque<ThrowingRunnable<Exception>> outbox = new ArrayDeque<>();
        final Deque<ThrowingRunnable<Exception>> channel = new ArrayDeque<>();
        final Set<String> unresolved = new HashSet<>();

        /** The events that an operator in the subtask's chain keeps until their deadline, or until a barrier. */
        final List<Event> buffered = new ArrayList<>();

        /** The inputs of the subtask's next operator. */
        final StatusWatermarkValve inputs;

        final Downstream next;

        WatermarkHold sent = WatermarkHold.NONE;
        WatermarkHold hold = WatermarkHold.NONE;
        long watermark = Long.MIN_VALUE;
        boolean isIdle;
        boolean hasUnflushedEvents;
        boolean isFlushRequested;

        Reader(int index) {
            this.index = index;
            Idleness idleness = ledger.policy().idleness();
            inputs = new StatusWatermarkValve(idleness == Idleness.PER_SUBTASK ? 1 : 2);
            next = new Downstream() {
                @Override
                public void emitWatermark(Watermark merged) throws Exception {
                    valve.inputWatermark(merged, index, downstream);
                }

                @Override
                public void emitWatermarkStatus(WatermarkStatus status) throws Exception {
                    valve.inputWatermarkStatus(status, index, downstream);
                }
            };
            if (idleness != Idleness.PER_SUBTASK) {
                Watermark other = new Watermark(idleness == Idleness.PER_SOURCE ? DISTANT_TIME / 2 : Long.MAX_VALUE);
                channel.add(() -> inputs.inputWatermark(other, 1, next));
            }
        }

        void read() {
            if (!open.isEmpty() && !isPaused(watermark)) {
                read(open.get(random.nextInt(open.size())));
            }
        }

        void read(Segment segment) {
            if (!segment.isIdle && isPaused(segment.watermark)) {
                return;
            } else if (segment.offset < segment.events.size()) {
                Event event = segment.events.get(segment.offset++);
                buffered.add(event);
                hasUnflushedEvents = true;
                flush(buffersEvents ? watermark : Long.MAX_VALUE);
                segment.watermark = Math.min(event.time, DISTANT_TIME - 1);
                segment.isIdle &= event.time < DISTANT_TIME;
            } else if (!current.contains(segment)) {
                SegmentWatermark last = watermarkOf(segment);
                open.remove(segment);
                finished.put(segment.name, last.millis());
                outbox.add(() -> {
                    ledger.handovers().updateWatermarks(index, Map.of(segment.name, last));
                    ledger.finish(index, segment.name, segment.offset);
                    unresolved.add(segment.name);
                });
            } else if (hotCells.stream().noneMatch(cell -> segment.low <= cell && cell < segment.high)) {
                segment.isIdle = true;
            }
            combine();
        }

        void flush(long time) {
            Predicate<Event> isDue = event -> deadlineOf(event) <= time;
            buffered.stream().filter(isDue).forEach(event -> channel.add(() -> receive(event)));
            buffered.removeIf(isDue);
        }

        void sendBarrier() {
            flush(Long.MAX_VALUE);
            hasUnflushedEvents = false;
            isFlushRequested = false;
            channel.add(HandoverSimulation.this::receiveBarrier);
            combine();
        }

        SegmentWatermark watermarkOf(Segment segment) {
            return new SegmentWatermark(Math.max(segment.watermark, watermark), segment.isIdle);
        }

        void combine() {
            OptionalLong lowest = Stream.of(
                            open.stream().filter(segment -> !segment.isIdle).map(segment -> segment.watermark),
                            finished.values().stream(),
                            Stream.of(hold.millis()).filter(millis -> millis != Long.MAX_VALUE))
                    .flatMapToLong(limits -> limits.mapToLong(Long::longValue))
                    .min();
            if (lowest.isEmpty() && buffersEvents && hasUnflushedEvents) {
                lowest = OptionalLong.of(Long.MIN_VALUE);
                if (!isFlushRequested) {
                    isFlushRequested = true;
                    outbox.add(() -> ledger.handovers().onFlushRequested(index));
                }
            }
            if (isIdle != lowest.isEmpty()) {
                isIdle = lowest.isEmpty();
                WatermarkStatus status = isIdle ? WatermarkStatus.IDLE : WatermarkStatus.ACTIVE;
                channel.add(() -> inputs.inputWatermarkStatus(status, 0, next));
            }
            if (lowest.orElse(watermark) > watermark) {
                watermark = lowest.getAsLong();
                flush(watermark);
                Watermark emitted = new Watermark(watermark);
                channel.add(() -> inputs.inputWatermark(emitted, 0, next));
            }
        }
    }

    private final Random random;
    private final boolean hasAlignment;
    private final KeyOrder order;
    private final boolean isMostlyIdle;
    private final boolean buffersEvents;
    private final int minPauseSteps;
    private final List<Integer> hotCells;
    private final SegmentLedger ledger = new SegmentLedger();
    private final Map<String, Segment> segments = new LinkedHashMap<>();
    private final List<Segment> current = new ArrayList<>();
    private final Set<String> announced = new HashSet<>();
    private final List<Reader> readers = new ArrayList<>();
    private final StatusWatermarkValve valve;
    private final Downstream downstream = new Downstream();
    private final long[] lastTimes = new long[CELLS];
    private int epoch;
    private long written;
    private long received;
    private long checkpoint;
    private int pendingBarriers;
    private int step;
    private int nextCheckpointStep;

    HandoverSimulation(long seed) {
        random = new Random(seed);
        hasAlignment = random.nextBoolean();
        isMostlyIdle = random.nextBoolean();
        buffersEvents = random.nextBoolean();
        hotCells = random.ints(isMostlyIdle ? 1 : 2 + random.nextInt(CELLS), 0, CELLS)
                .boxed()
                .collect(Collectors.toCollection(ArrayList::new));
        minPauseSteps = isMostlyIdle ? random.nextInt(4) * 300 : 0;
        order = random.nextInt(4) == 0 ? KeyOrder.values()[random.nextInt(3)] : KeyOrder.BY_CHECKPOINT;
        Idleness idleness = random.nextInt(3) == 0 ? Idleness.values()[1 + random.nextInt(2)] : Idleness.PER_SUBTASK;
        ledger.setPolicy(new HandoverPolicy(
                order,
                order != KeyOrder.BY_SUBTASK && random.nextInt(4) > 0,
                buffersEvents,
                idleness,
                random.nextBoolean()));
        int parallelism = (isMostlyIdle ? 5 : 2) + random.nextInt(4);
        valve = new StatusWatermarkValve(parallelism);
        int width = isMostlyIdle ? 1 : CELLS;
        for (int low = 0; low < CELLS; low += width) {
            create(current.size(), low, low + width, List.of());
        }
        ledger.addInitialSegments(current.stream().map(Segment::split).toList());
        for (int i = 0; i < parallelism; i++) {
            readers.add(new Reader(i));
            ledger.register(i, List.of());
        }
        coordinate();
        // Ends the start, during which all subtasks are active.
        readers.forEach(reader -> reader.inbox.add(reader::combine));
    }

    /** Fails if an event is late, out of order for its key, or never read. */
    void run() throws Exception {
        int writingSteps = isMostlyIdle ? 5 * WRITING_STEPS : WRITING_STEPS;
        int writingInterval = (isMostlyIdle ? 40 : 5) << random.nextInt(3);
        int scalingInterval = (isMostlyIdle ? 100 : 20) << random.nextInt(isMostlyIdle ? 3 : 5);
        int coolingInterval = 30 << random.nextInt(7);
        // Unequal speeds let one subtask or channel fall far behind.
        int[] delays = random.ints(4L * readers.size(), 0, isMostlyIdle ? 2 : 4)
                .map(power -> 1 << power)
                .toArray();
        int scalingSteps = writingSteps + (random.nextBoolean() ? 0 : random.nextInt(5 * WRITING_STEPS));
        for (; step <= scalingSteps || received < written; step++) {
            assertThat(step).as("steps until all events are read").isLessThan(MAX_STEPS);
            if (step < writingSteps && step % writingInterval == 0) {
                write();
            }
            if (step == writingSteps) {
                hotCells.clear();
            } else if (hotCells.size() > 1 && random.nextInt(coolingInterval) == 0) {
                hotCells.remove(0); // leaves a subtask idle at an old watermark
            }
            if (step == scalingSteps && scalingSteps == writingSteps) {
                current.clear(); // seals the stream
            } else if (step == scalingSteps) {
                writeLastEvents();
            }
            if (step < scalingSteps && random.nextInt(scalingInterval) == 0) {
                scale();
            }
            int action = random.nextInt(delays.length);
            Reader reader = readers.get(action / 4);
            if (random.nextInt(delays[action]) == 0) {
                switch (action % 4) {
                    case 0 -> reader.read();
                    case 1 -> deliver(reader.inbox);
                    case 2 -> deliver(reader.outbox);
                    default -> deliver(reader.channel);
                }
            }
            if (random.nextInt(10) == 0) {
                coordinate();
            }
        }
    }

    private void deliver(Deque<ThrowingRunnable<Exception>> queue) throws Exception {
        for (int count = 1 + random.nextInt(8); count > 0 && !queue.isEmpty(); count--) {
            queue.remove().run();
        }
    }

    private void write() {
        write(hotCells.get(random.nextInt(hotCells.size())));
        for (Segment segment : current) {
            if (segment.isWaiting && random.nextBoolean()) {
                write(segment.low);
            }
        }
    }

    private void write(int cell) {
        Event event = new Event(cell, ++written);
        current.stream()
                .filter(segment -> segment.low <= event.cell && event.cell < segment.high)
                .forEach(segment -> segment.events.add(event));
    }

    private void writeLastEvents() {
        if (random.nextBoolean()) {
            scale(0, current.size());
        }
        for (Segment segment : current) {
            segment.events.add(new Event(segment.low, DISTANT_TIME));
            written++;
        }
    }

    private void scale() {
        int first = random.nextInt(current.size());
        scale(first, Math.min(current.size(), first + 1 + random.nextInt(3)));
    }

    private void scale(int first, int end) {
        List<Segment> range = current.subList(first, end);
        List<Segment> sealed = List.copyOf(range);
        range.clear();
        epoch++;
        create(first, sealed.get(0).low, sealed.get(sealed.size() - 1).high, sealed);
    }

    private void create(int position, int low, int high, List<Segment> sealed) {
        List<Segment> created = new ArrayList<>();
        for (int start = low; start < high; start = created.get(created.size() - 1).high) {
            Segment segment = new Segment(
                    "s/a/" + segments.size() + ".#epoch." + epoch, start, start + 1 + random.nextInt(high - start));
            sealed.stream()
                    .filter(before -> before.low < segment.high && segment.low < before.high)
                    .forEach(segment.predecessors::add);
            segments.put(segment.name, segment);
            created.add(segment);
        }
        current.addAll(position, created);
    }

    /** Like Flink, ignores subtasks that are idle or have no watermark yet. */
    private boolean isPaused(long watermark) {
        return hasAlignment
                && readers.stream()
                        .anyMatch(reader -> !reader.isIdle
                                && reader.watermark != Long.MIN_VALUE
                                && watermark > reader.watermark + DRIFT);
    }

    /** Returns the watermark at which an event is late. In a job that buffers events, that is the end of their window. */
    private long deadlineOf(Event event) {
        return buffersEvents ? event.time | (WINDOW - 1) : event.time;
    }

    private void receive(Event event) {
        assertThat(deadlineOf(event)).as("deadline of an event").isGreaterThan(downstream.watermark);
        if (order != KeyOrder.NONE) {
            assertThat(event.time).as("time of an event of cell %d", event.cell).isGreaterThan(lastTimes[event.cell]);
        }
        lastTimes[event.cell] = event.time;
        received++;
    }

    /** Does the work of the enumerator. */
    private void coordinate() {
        for (String name : ledger.awaitingSuccessors()) {
            ledger.setSuccessors(
                    name,
                    segments.values().stream()
                            .filter(segment -> segment.predecessors.contains(segments.get(name)))
                            .map(segment -> new SegmentLedger.SuccessorSplit(
                                    segment.split(),
                                    segment.predecessors.stream()
                                            .map(before -> before.name)
                                            .toList()))
                            .toList());
            ledger.setCurrentSegments(
                    Map.of("s/a", current.stream().map(segment -> segment.name).collect(Collectors.toSet())));
        }
        ledger.assign(readers.size(), 0).forEach((index, splits) -> {
            splits.forEach(split -> segments.get(split.splitId()).isWaiting = false);
            Reader reader = readers.get(index);
            reader.inbox.add(() -> splits.forEach(split -> reader.open.add(segments.get(split.splitId()))));
        });
        ledger.handovers().holds(true).forEach((index, hold) -> sendHold(readers.get(index), hold));
        ledger.awaitingCheckpoint().stream().filter(announced::add).forEach(this::markWaitingOnceHeld);
        if (!ledger.handovers().followedStreams(true).isEmpty()) {
            readers.stream()
                    .filter(reader -> reader.inbox.isEmpty() && reader.outbox.isEmpty())
                    .forEach(this::requestWatermarks);
        }
        // Other jobs have no regular checkpoints, so that they stall if the source does not trigger one that it needs.
        boolean isCheckpointDue = buffersEvents && step >= nextCheckpointStep + CHECKPOINT_INTERVAL_STEPS;
        if (pendingBarriers == 0
                && step >= nextCheckpointStep
                && (isCheckpointDue || !ledger.awaitingCheckpoint().isEmpty())) {
            ledger.checkpoint(++checkpoint);
            pendingBarriers = readers.size();
            readers.forEach(reader -> reader.inbox.add(reader::sendBarrier));
        }
    }

    private void receiveBarrier() {
        if (--pendingBarriers == 0) {
            ledger.complete(checkpoint);
            nextCheckpointStep = step + minPauseSteps;
        }
    }

    private void markWaitingOnceHeld(String name) {
        Set<Reader> uninformed = new HashSet<>(readers);
        readers.forEach(reader -> reader.inbox.add(() -> {
            uninformed.remove(reader);
            segments.get(name).isWaiting = uninformed.isEmpty() && ledger.isUnassigned(name);
        }));
    }

    private void sendHold(Reader reader, WatermarkHold hold) {
        Set<String> resolved =
                reader.unresolved.stream().filter(ledger::knowsSuccessorsOf).collect(Collectors.toSet());
        if (!hold.equals(reader.sent) || !resolved.isEmpty()) {
            reader.sent = hold;
            reader.unresolved.removeAll(resolved);
            reader.inbox.add(() -> {
                reader.hold = hold;
                reader.isFlushRequested = false;
                reader.finished.keySet().removeAll(resolved);
                reader.combine();
            });
        }
    }

    private void requestWatermarks(Reader reader) {
        Set<String> backlogs = ledger.handovers().unreadBacklogs();
        reader.inbox.add(() -> {
            if (isPaused(reader.watermark) && !reader.hold.segments().isEmpty()) {
                List.copyOf(reader.open).forEach(reader::read);
            }
            Map<String, SegmentWatermark> report =
                    reader.open.stream().collect(Collectors.toMap(segment -> segment.name, reader::watermarkOf));
            Map<String, Long> read = reader.open.stream()
                    .filter(segment -> backlogs.contains(segment.name) && segment.hasReadBacklog())
                    .collect(Collectors.toMap(segment -> segment.name, segment -> (long) segment.offset));
            reader.outbox.add(() -> ledger.handovers().onReport(reader.index, new WatermarkReport(report, read)));
        });
    }

    /** Keeps the merged watermark. */
    private static class Downstream implements PushingAsyncDataInput.DataOutput<Event> {
        long watermark = Long.MIN_VALUE;

        @Override
        public void emitWatermark(Watermark merged) throws Exception {
            watermark = merged.getTimestamp();
        }

        @Override
        public void emitWatermark(WatermarkEvent event) {}

        @Override
        public void emitRecord(StreamRecord<Event> record) {}

        @Override
        public void emitWatermarkStatus(WatermarkStatus status) throws Exception {}

        @Override
        public void emitLatencyMarker(LatencyMarker marker) {}

        @Override
        public void emitRecordAttributes(RecordAttributes attributes) {}
    }
}
