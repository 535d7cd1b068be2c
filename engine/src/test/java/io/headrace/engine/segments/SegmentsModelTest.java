/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.partition.PartitionOptions;
import io.headrace.engine.segments.SegmentsModel.ModelSegment;
import io.headrace.engine.segments.SegmentsTestRig.ReplyCaptor;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs random commands, log stalls, checkpoints, crashes and handovers against a {@link SegmentsModel}. Verifies every reply,
 * that no reply exposes state a crash could roll back, and the full state after each owner change.
 */
class SegmentsModelTest {
    private static final int STEPS = 4000;
    private static final int NAMES = 8;
    private static final UUID[] IDS = {new UUID(1, 1), new UUID(1, 2), new UUID(77, 1)};
    private static final UUID SERVER = new UUID(88, 1);

    /** An in-flight command with the model's state at execution time. */
    private record PendingCommand(
            SegmentCommand command,
            ReplyCaptor result,
            @Nullable SegmentReply expected,
            @Nullable ModelSegment segment) {}

    private final TreeMap<Long, SegmentsModel> history = new TreeMap<>();
    private final List<PendingCommand> inFlight = new ArrayList<>();
    private SegmentsModel model = new SegmentsModel();
    private Random random = new Random(0);
    private SegmentsTestRig rig = new SegmentsTestRig();

    static LongStream seeds() {
        return Seeds.select(1, 8);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @Seeded
    void matchesReferenceModel(long seed) {
        random = new Random(seed);
        rig.close();
        rig = new SegmentsTestRig(new PartitionOptions(1024, 8 << 20, 2 << 20, 100_000, 200));
        recordState();
        for (int step = 0; step < STEPS; step++) {
            try {
                step();
            } catch (RuntimeException | AssertionError e) {
                throw new AssertionError("step " + step, e);
            }
        }
        checkFullState();
    }

    @AfterEach
    void tearDown() {
        rig.close();
    }

    private void step() {
        rig.now += random.nextInt(3);
        int kind = random.nextInt(1000);
        if (kind < 5) {
            crash();
        } else if (kind < 8) {
            rig.resume();
            checkInFlight();
            rig.handOver();
            checkLost();
            model = model.recovered();
            restart();
        } else if (kind < 12) {
            checkFullState();
        } else if (kind < 60) {
            rig.partition.tick();
            rig.run();
        } else if (kind < 100) {
            rig.log.paused = true;
        } else if (kind < 130) {
            rig.resume();
        } else if (kind < 180) {
            rig.log.sync(1 + random.nextInt(3));
            rig.run();
        } else if (kind < 200) {
            execute(randomCommand(1_200_000 + random.nextInt(2_000_000)));
        } else {
            for (int commands = random.nextInt(4); commands >= 0; commands--) {
                submitInGroup(randomCommand(random.nextInt(10) == 0 ? 40_000 : 100));
            }
            rig.run();
        }
        assertThat(rig.lost).isNull();
        recordState();
        checkInFlight();
    }

    private void execute(SegmentCommand command) {
        submit(command);
        rig.run();
    }

    /** A command that does not fit in the open frame seals it, and that frame holds the state before the command. */
    private void submitInGroup(SegmentCommand command) {
        SegmentsModel before = model.copy();
        long openFrame = rig.log.lastDurable() + rig.log.unsynced() + 1;
        submit(command);
        if (rig.log.lastDurable() + rig.log.unsynced() >= openFrame) {
            history.put(openFrame, before);
        }
    }

    private void submit(SegmentCommand command) {
        ReplyCaptor result = new ReplyCaptor();
        if (command instanceof SegmentCommand.Read) {
            inFlight.add(new PendingCommand(command, result, null, model.segments.get(command.segment())));
            rig.partition.submit(command, result);
            return;
        }
        if (command instanceof SegmentCommand.Disconnected disconnected) {
            inFlight.removeIf(pending -> pending.command instanceof SegmentCommand.Read read
                    && read.connection() == disconnected.connection()
                    && mustWait(read, pending.segment));
        }
        // Both the partition clock and the test clock are monotonic, so they agree.
        SegmentReply expected = model.execute(command, rig.now);
        if (expected != null) {
            inFlight.add(new PendingCommand(command, result, expected, model.segments.get(command.segment())));
        }
        rig.partition.submit(command, result);
    }

    private SegmentCommand randomCommand(int bytes) {
        String name = name();
        ModelSegment segment = model.segments.get(name);
        int length = segment == null ? 10 : segment.bytes.length;
        long connection = 1L + random.nextInt(3);
        UUID id = IDS[random.nextInt(IDS.length)];
        long value = segment == null ? SegmentCommand.NO_VALUE : SegmentsModel.value(segment, id);
        int kind = bytes > 100_000 ? 21 : random.nextInt(100);
        if (kind < 6) {
            return new SegmentCommand.Create(name, random.nextInt(3), random.nextInt(100), random.nextInt(2) * 4096L);
        } else if (kind < 8) {
            return new SegmentCommand.CreateTransient(name, connection);
        } else if (kind < 18) {
            return new SegmentCommand.SetupAppend(name, id, connection);
        } else if (kind < 21) {
            byte[] data = new byte[1 + random.nextInt(bytes)];
            random.nextBytes(data);
            long offset = random.nextInt(3) == 0 ? random.nextInt(length + 2) : length;
            return new SegmentCommand.AppendAt(name, SERVER, offset, Unpooled.wrappedBuffer(data));
        } else if (kind < 55) {
            byte[] data = new byte[random.nextInt(bytes)];
            random.nextBytes(data);
            Long bound = segment == null ? null : segment.bindings.get(id);
            long number = value == SegmentCommand.NO_VALUE ? 1 : value + random.nextInt(8) - (long) random.nextInt(2);
            long expected = random.nextInt(5) > 0 ? -1 : length + random.nextInt(2);
            return new SegmentCommand.Append(
                    name,
                    id,
                    bound != null && random.nextInt(10) > 0 ? bound : connection,
                    number,
                    1 + random.nextInt(5),
                    expected,
                    Unpooled.wrappedBuffer(data));
        } else if (kind < 78) {
            int near = random.nextInt(4);
            long offset = near == 0 ? length + random.nextInt(20) - 2 : random.nextInt(length + 1);
            int maxLength = random.nextInt(3) == 0 ? 1 + random.nextInt(50) : random.nextInt(3 << 20);
            return new SegmentCommand.Read(name, offset, maxLength, connection);
        } else if (kind < 82) {
            return new SegmentCommand.GetInfo(name);
        } else if (kind < 84) {
            return new SegmentCommand.GetAttribute(
                    name, random.nextBoolean() ? id : new UUID(Long.MIN_VALUE, random.nextInt(5)));
        } else if (kind < 87) {
            long expected = random.nextInt(3) == 0 ? 5 : value;
            return new SegmentCommand.UpdateAttribute(
                    name, id, random.nextInt(3) == 0 ? SegmentCommand.NO_VALUE : random.nextInt(100), expected);
        } else if (kind < 88) {
            return new SegmentCommand.UpdatePolicy(name, random.nextInt(3), random.nextInt(1000));
        } else if (kind < 89) {
            return new SegmentCommand.Seal(name);
        } else if (kind < 92) {
            return new SegmentCommand.Truncate(name, random.nextInt(length + 2) - (random.nextInt(9) == 0 ? 5 : 0));
        } else if (kind < 94 || length > 6 << 20) {
            return new SegmentCommand.Delete(name);
        } else if (kind < 97) {
            var condition = new SegmentCommand.AttributeCondition(id, 4, 9, random.nextBoolean() ? value : 7);
            return new SegmentCommand.Merge(name, name(), random.nextBoolean() ? List.of() : List.of(condition));
        } else if (kind < 98) {
            return new SegmentCommand.MergeBatch(name, List.of(name(), name()));
        }
        return new SegmentCommand.Disconnected(connection);
    }

    private String name() {
        return "s" + random.nextInt(NAMES);
    }

    /** Records the state expected after a crash if all frames appended so far are durable. */
    private void recordState() {
        history.headMap(history.isEmpty() ? 0 : floorOrFirstFrame(rig.log.lastDurable()))
                .clear();
        history.put(rig.log.lastDurable() + rig.log.unsynced(), model.copy());
    }

    private long floorOrFirstFrame(long frame) {
        Long floor = history.floorKey(frame);
        return floor == null ? history.firstKey() : floor;
    }

    private SegmentsModel durable() {
        return history.floorEntry(rig.log.lastDurable()).getValue();
    }

    private void crash() {
        checkInFlight();
        SegmentsModel survivor = durable();
        rig.crash();
        checkLost();
        model = survivor.recovered();
        restart();
    }

    private void restart() {
        history.clear();
        recordState();
        checkFullState();
    }

    private void checkLost() {
        for (PendingCommand pending : inFlight) {
            assertThat(pending.result.lost).as("%s", pending.command).isNotNull();
        }
        inFlight.clear();
    }

    private boolean mustWait(SegmentCommand.Read read, @Nullable ModelSegment segment) {
        return segment != null
                && model.segments.get(read.segment()) == segment
                && read.offset() >= segment.bytes.length
                && read.maxLength() > 0
                && !segment.sealed;
    }

    private void checkInFlight() {
        Iterator<PendingCommand> iterator = inFlight.iterator();
        while (iterator.hasNext()) {
            PendingCommand pending = iterator.next();
            SegmentReply reply = pending.result.reply;
            if (reply != null) {
                iterator.remove();
                if (pending.command instanceof SegmentCommand.Read read) {
                    checkRead(read, pending.result, reply, pending.segment);
                } else {
                    checkReply(pending, reply);
                }
            } else {
                assertThat(pending.result.lost).as("%s", pending.command).isNull();
                boolean waits = pending.command instanceof SegmentCommand.Read read && mustWait(read, pending.segment);
                assertThat(waits || rig.log.unsynced() > 0)
                        .as("missing reply to %s", pending.command)
                        .isTrue();
            }
        }
    }

    private void checkReply(PendingCommand pending, SegmentReply reply) {
        if (pending.expected instanceof SegmentReply.BadArgument) {
            assertThat(reply).isInstanceOf(SegmentReply.BadArgument.class);
            return;
        }
        assertThat(reply).as("%s", pending.command).isEqualTo(pending.expected);
        ModelSegment segment = pending.segment;
        long length = 0;
        if (reply instanceof SegmentReply.Appended appended) {
            length = appended.length();
        } else if (pending.command instanceof SegmentCommand.AppendAt append && reply instanceof SegmentReply.Ok) {
            length = append.offset() + 1;
        }
        if (length > 0 && rig.log.unsynced() > 0 && segment != null) {
            ModelSegment durable = durable().segments.get(pending.command.segment());
            boolean other = durable == null || durable.serial != segment.serial;
            assertThat(other || (durable != null && durable.bytes.length >= length))
                    .as("acknowledged before it is durable: %s", pending.command)
                    .isTrue();
        }
    }

    private void checkRead(
            SegmentCommand.Read read, ReplyCaptor result, SegmentReply reply, @Nullable ModelSegment segment) {
        boolean ended = segment == null || model.segments.get(read.segment()) != segment;
        if (reply instanceof SegmentReply.NoSuchSegment) {
            assertThat(ended).isTrue();
            return;
        }
        if (reply instanceof SegmentReply.BadArgument) {
            assertThat(read.offset() < 0 || read.maxLength() < 1).isTrue();
            return;
        }
        assertThat(segment).isNotNull();
        if (segment == null) {
            return;
        }
        if (reply instanceof SegmentReply.Truncated truncated) {
            assertThat(read.offset()).isLessThan(segment.start);
            assertThat(truncated.startOffset()).isLessThanOrEqualTo(segment.start);
            return;
        }
        byte[] data = result.data;
        assertThat(data).isNotNull();
        if (data == null) {
            return;
        }
        long end = read.offset() + data.length;
        assertThat(data.length).isLessThanOrEqualTo(Math.min(read.maxLength(), 2 << 20));
        assertThat(data.length > 0 || result.endOfSegment())
                .as("unexpected empty reply")
                .isTrue();
        if (result.endOfSegment()) {
            assertThat(segment.sealed && end >= segment.bytes.length && data.length < read.maxLength())
                    .isTrue();
        }
        if (data.length > 0) {
            assertThat(Arrays.equals(data, Arrays.copyOfRange(segment.bytes, (int) read.offset(), (int) end)))
                    .isTrue();
        }
        ModelSegment durable = durable().segments.get(read.segment());
        if (rig.log.unsynced() > 0 && !ended && durable != null && durable.serial == segment.serial) {
            assertThat(data.length == 0 || durable.bytes.length >= end)
                    .as("data was read before it was durable")
                    .isTrue();
            assertThat(durable.sealed || !result.endOfSegment()).isTrue();
        }
    }

    /** Compares all state that is observable through commands. */
    private void checkFullState() {
        rig.resume();
        recordState();
        checkInFlight();
        long bytes = 0;
        for (int i = 0; i < NAMES; i++) {
            String name = "s" + i;
            ModelSegment segment = model.segments.get(name);
            if (segment == null) {
                assertThat(rig.get(new SegmentCommand.GetInfo(name))).isEqualTo(new SegmentReply.NoSuchSegment(name));
                continue;
            }
            assertThat(rig.info(name))
                    .isEqualTo(new SegmentReply.Info(
                            segment.sealed, segment.modified, segment.bytes.length, segment.start));
            for (UUID id : IDS) {
                assertThat(rig.attribute(name, id)).isEqualTo(SegmentsModel.value(segment, id));
            }
            assertThat(rig.attribute(name, SERVER)).isEqualTo(SegmentsModel.value(segment, SERVER));
            for (int kept = 0; kept < 5; kept++) {
                UUID id = new UUID(Long.MIN_VALUE, kept);
                assertThat(rig.attribute(name, id)).isEqualTo(SegmentsModel.value(segment, id));
            }
            byte[] data = rig.readAll(name, segment.start, segment.bytes.length);
            assertThat(Arrays.equals(data, Arrays.copyOfRange(segment.bytes, segment.start, segment.bytes.length)))
                    .as("data of %s", name)
                    .isTrue();
            bytes += data.length;
        }
        assertThat(rig.machine.segmentCount()).isEqualTo(model.segments.size());
        assertThat(rig.machine.dataBytes()).isEqualTo(bytes);
        long waiting = inFlight.stream()
                .filter(pending ->
                        pending.command instanceof SegmentCommand.Read read && mustWait(read, pending.segment))
                .count();
        assertThat(rig.machine.waitingReads()).isEqualTo((int) waiting);
        assertThat(rig.machine.oldestFrame()).isGreaterThanOrEqualTo(rig.log.firstFrame());
    }
}
