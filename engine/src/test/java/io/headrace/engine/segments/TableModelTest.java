/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.partition.PartitionOptions;
import io.headrace.engine.segments.SegmentsTestRig.ReplyCaptor;
import io.headrace.engine.segments.TableModel.ModelTable;
import io.headrace.engine.tables.TableCommand;
import io.headrace.engine.tables.TableEntry;
import io.headrace.engine.tables.TableKey;
import io.headrace.engine.tables.TableReply;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs random table commands, log stalls, checkpoints, crashes and handovers against a {@link TableModel}. Verifies
 * every reply, that no reply exposes state a crash could roll back, and all entries after each owner change.
 */
class TableModelTest {
    private static final int STEPS = 1500;
    private static final String[] NAMES = {"s/fixed_kvtable/0", "s/fixed_kvtable/1", "_system/_tables/a", "b"};

    /** An in-flight command with the model's reply and state at execution time. */
    private record PendingCommand(
            SegmentCommand command,
            ReplyCaptor result,
            SegmentReply expected,
            @Nullable ModelTable table,
            long length) {}

    private final TreeMap<Long, TableModel> history = new TreeMap<>();
    private final List<PendingCommand> inFlight = new ArrayList<>();
    private final Map<String, ByteBuf> tokens = new HashMap<>();
    private TableModel model = new TableModel();
    private Random random = new Random(0);
    private SegmentsTestRig rig = new SegmentsTestRig();

    static LongStream seeds() {
        return Seeds.select(1, 4);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @Seeded
    void matchesReferenceModel(long seed) {
        random = new Random(seed);
        rig.close();
        rig = new SegmentsTestRig(new PartitionOptions(1024, 8 << 20, 2 << 20, 300_000, 200));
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
        int kind = random.nextInt(1000);
        if (kind < 5) {
            checkInFlight();
            TableModel survivor = durable();
            rig.crash();
            restart(survivor);
        } else if (kind < 8) {
            rig.resume();
            checkInFlight();
            rig.handOver();
            restart(model);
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
        } else {
            for (int commands = random.nextInt(4); commands >= 0; commands--) {
                submitInGroup(randomCommand());
            }
            rig.run();
        }
        assertThat(rig.lost).isNull();
        recordState();
        checkInFlight();
    }

    /** A command that does not fit in the open frame seals it, and that frame holds the state before the command. */
    private void submitInGroup(SegmentCommand command) {
        TableModel before = model.copy();
        long openFrame = rig.log.lastDurable() + rig.log.unsynced() + 1;
        submit(command);
        if (rig.log.lastDurable() + rig.log.unsynced() >= openFrame) {
            history.put(openFrame, before);
        }
    }

    private void submit(SegmentCommand command) {
        ReplyCaptor result = new ReplyCaptor();
        SegmentReply expected = model.execute(command);
        ModelTable table = model.tables.get(command.segment());
        inFlight.add(new PendingCommand(command, result, expected, table, table == null ? 0 : table.length));
        rig.partition.submit(command, result);
    }

    private SegmentCommand randomCommand() {
        String name = NAMES[random.nextInt(NAMES.length)];
        boolean fixed = name.contains("kvtable");
        ModelTable table = model.tables.get(name);
        int kind = random.nextInt(table == null ? 300 : 1000);
        if (kind < 30) {
            return new SegmentCommand.CreateTable(name, fixed ? 2 : 0, 0);
        } else if (kind < 34) {
            return new SegmentCommand.DeleteTable(name, random.nextBoolean());
        } else if (kind < 37) {
            return new SegmentCommand.Seal(name);
        } else if (kind < 400) {
            int count = random.nextInt(8) == 0 ? random.nextInt(300) : random.nextInt(4);
            List<TableEntry> entries = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                ByteBuf key = key(fixed);
                entries.add(new TableEntry(key, condition(table, key), value()));
            }
            return tableOperation(name, new TableCommand.Put(entries, expectedLength(table)));
        } else if (kind < 600) {
            List<TableKey> keys = new ArrayList<>();
            for (int count = random.nextInt(5); count > 0; count--) {
                ByteBuf key = key(fixed);
                keys.add(new TableKey(key, condition(table, key)));
            }
            return tableOperation(name, new TableCommand.Remove(keys, expectedLength(table)));
        } else if (kind < 750) {
            List<ByteBuf> keys = new ArrayList<>();
            for (int count = random.nextInt(9); count > 0; count--) {
                keys.add(key(fixed));
            }
            return tableOperation(name, new TableCommand.Get(keys));
        } else if (kind < 900) {
            boolean withValues = random.nextBoolean();
            int limit = random.nextInt(20);
            ByteBuf none = Unpooled.EMPTY_BUFFER;
            if (!fixed) {
                ByteBuf token = random.nextInt(4) == 0 ? none : tokens.getOrDefault(name, none);
                return tableOperation(name, new TableCommand.ReadPage(withValues, token, none, none, limit));
            }
            ByteBuf from = random.nextInt(4) == 0 ? none : key(true);
            ByteBuf to = random.nextInt(4) == 0 ? none : key(true);
            return tableOperation(name, new TableCommand.ReadPage(withValues, none, from, to, limit));
        } else if (kind < 960) {
            long from = table == null || table.length == 0
                    ? 0
                    : random.nextLong(TableModel.FIRST_POSITION - 1, table.length + 1);
            return tableOperation(name, new TableCommand.ReadChanges(from, 1 + random.nextInt(20)));
        }
        return tableOperation(name, new TableCommand.GetInfo());
    }

    private static SegmentCommand tableOperation(String name, TableCommand command) {
        return new SegmentCommand.TableOperation(name, command);
    }

    private ByteBuf key(boolean fixed) {
        byte[] key = new byte[fixed ? 2 : 1 + random.nextInt(3)];
        for (int i = 0; i < key.length; i++) {
            key[i] = (byte) (random.nextInt(8) * 36);
        }
        return Unpooled.wrappedBuffer(key);
    }

    private ByteBuf value() {
        int kind = random.nextInt(600);
        int length = kind == 0 ? 1_040_000 : kind < 20 ? random.nextInt(50_000) : random.nextInt(30);
        byte[] value = new byte[length];
        random.nextBytes(value);
        return Unpooled.wrappedBuffer(value);
    }

    private long condition(@Nullable ModelTable table, ByteBuf key) {
        TableEntry current = table == null ? null : table.entries.get(key);
        return switch (random.nextInt(12)) {
            case 0 -> random.nextInt(100);
            case 1 -> TableKey.ABSENT;
            case 2, 3, 4, 5 -> current == null ? TableKey.ABSENT : current.version();
            default -> TableKey.ANY_VERSION;
        };
    }

    private long expectedLength(@Nullable ModelTable table) {
        int kind = random.nextInt(20);
        if (table == null || kind > 2) {
            return TableCommand.ANY_LENGTH;
        }
        return kind == 0 ? table.length + 1 : table.length;
    }

    /** Records the state expected after a crash if all frames appended so far are durable. */
    private void recordState() {
        Long oldest = history.floorKey(rig.log.lastDurable());
        if (oldest != null) {
            history.headMap(oldest).clear();
        }
        history.put(rig.log.lastDurable() + rig.log.unsynced(), model.copy());
    }

    private TableModel durable() {
        return history.floorEntry(rig.log.lastDurable()).getValue();
    }

    private void restart(TableModel survivor) {
        for (PendingCommand pending : inFlight) {
            assertThat(pending.result.lost).as("%s", pending.command).isNotNull();
        }
        inFlight.clear();
        model = survivor.copy();
        history.clear();
        recordState();
        checkFullState();
    }

    private void checkInFlight() {
        Iterator<PendingCommand> iterator = inFlight.iterator();
        while (iterator.hasNext()) {
            PendingCommand pending = iterator.next();
            SegmentReply reply = pending.result.reply;
            if (reply != null) {
                iterator.remove();
                checkReply(pending, reply);
            } else {
                assertThat(pending.result.lost).as("%s", pending.command).isNull();
                assertThat(rig.log.unsynced())
                        .as("missing reply to %s", pending.command)
                        .isPositive();
            }
        }
    }

    private void checkReply(PendingCommand pending, SegmentReply reply) {
        SegmentReply normalizedReply = reply;
        if (reply instanceof SegmentReply.TableResult of && of.reply() instanceof TableReply.Page page) {
            tokens.put(pending.command.segment(), page.token());
            normalizedReply = new SegmentReply.TableResult(new TableReply.Page(page.entries(), Unpooled.EMPTY_BUFFER));
        }
        boolean otherTable = pending.command instanceof SegmentCommand.TableOperation on
                && on.command() instanceof TableCommand.ReadPage read
                && read.token().isReadable()
                && isRejected(reply);
        if (!otherTable) {
            assertThat(normalizedReply.equals(pending.expected))
                    .as("%s returned %s, expected %s", pending.command, reply, pending.expected)
                    .isTrue();
        }
        ModelTable table = pending.table;
        if (table != null && rig.log.unsynced() > 0 && !isRejected(reply)) {
            ModelTable durable = durable().tables.get(pending.command.segment());
            assertThat(durable == null || durable.serial != table.serial || durable.length >= pending.length)
                    .as("reply sent before commit: %s", pending.command)
                    .isTrue();
        }
    }

    /** Tokens of deleted tables are rejected, which the model does not simulate. */
    private static boolean isRejected(SegmentReply reply) {
        return reply instanceof SegmentReply.TableResult of && of.reply() instanceof TableReply.BadArgument;
    }

    /** Compares all entries. */
    private void checkFullState() {
        rig.resume();
        recordState();
        checkInFlight();
        for (String name : NAMES) {
            for (int round = 0; round < 2; round++) {
                submit(tableOperation(name, new TableCommand.GetInfo()));
                submit(tableOperation(
                        name,
                        new TableCommand.ReadPage(
                                true, Unpooled.EMPTY_BUFFER, Unpooled.EMPTY_BUFFER, Unpooled.EMPTY_BUFFER, 1000)));
            }
        }
        rig.run();
        checkInFlight();
        assertThat(inFlight).isEmpty();
        assertThat(rig.machine.segmentCount()).isEqualTo(model.tables.size());
        assertThat(rig.machine.oldestFrame()).isEqualTo(Long.MAX_VALUE);
    }
}
