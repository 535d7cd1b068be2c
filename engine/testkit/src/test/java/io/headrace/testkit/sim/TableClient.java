/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.tables.TableCommand;
import io.headrace.engine.tables.TableEntry;
import io.headrace.engine.tables.TableKey;
import io.headrace.engine.tables.TableReply;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Reads and updates keys, one call at a time. Most updates are conditional on the last observed version. Every second client numbers
 * its updates and repeats them until it has a result. The history has one call for all attempts, so only one may take effect.
 */
final class TableClient {
    private static final int MAX_DELAY_MICROS = 600;
    private static final int MAX_INTERVAL_MICROS = 1_500;
    private static final int WRITERS = 16;

    private record Call(String table, int group, TableCommand command, SegmentCommand request, long invoked) {}

    private final TablesEnvironment world;
    private final int number;

    /** The last observed version of each key, which may be stale. */
    private final Map<String, Long> knownVersions = new TreeMap<>();

    private int values;
    private long sequence;
    private boolean busy;
    private boolean audited;

    TableClient(TablesEnvironment world, int number) {
        this.world = world;
        this.number = number;
    }

    void start() {
        world.simulation.after(world.random.nextInt(MAX_INTERVAL_MICROS), this::tick);
    }

    /** Returns whether the client has finished and has no call in flight. */
    boolean isDone() {
        return world.isFinishing() && !busy && audited;
    }

    private void tick() {
        if (isDone()) {
            return;
        }
        var owner = world.owner();
        if (!busy && owner != null) {
            String table = TablesEnvironment.TABLES.get(world.random.nextInt(TablesEnvironment.TABLES.size()));
            int group = world.random.nextInt(TablesEnvironment.GROUPS);
            if (world.isFinishing()) {
                audited = true;
                audit(owner);
            } else {
                send(owner, table, group, command(table, group));
            }
        }
        world.simulation.after(world.random.nextInt(MAX_INTERVAL_MICROS), this::tick);
    }

    /** Performs a final read of all keys. */
    private void audit(SimulatedPartition<SegmentCommand, SegmentReply>.Owner owner) {
        for (String table : TablesEnvironment.TABLES) {
            for (int group = 0; group < TablesEnvironment.GROUPS; group++) {
                List<ByteBuf> keys = new ArrayList<>();
                for (int key = 0; key < TablesEnvironment.KEYS; key++) {
                    keys.add(TablesEnvironment.key(group, key));
                }
                send(owner, table, group, new TableCommand.Get(keys));
            }
        }
    }

    private TableCommand command(String table, int group) {
        List<ByteBuf> keys = new ArrayList<>();
        int mask = 1 + world.random.nextInt((1 << TablesEnvironment.KEYS) - 1);
        for (int key = 0; key < TablesEnvironment.KEYS; key++) {
            if ((mask >> key & 1) == 1) {
                keys.add(TablesEnvironment.key(group, key));
            }
        }
        int kind = world.random.nextInt(100);
        if (kind < 30) {
            return new TableCommand.Get(keys);
        } else if (kind < 85) {
            List<TableEntry> entries = new ArrayList<>();
            keys.forEach(key -> entries.add(new TableEntry(key, condition(table, key), value())));
            return new TableCommand.Put(entries, TableCommand.ANY_LENGTH);
        }
        List<TableKey> removed = new ArrayList<>();
        keys.forEach(key -> removed.add(new TableKey(key, condition(table, key))));
        return new TableCommand.Remove(removed, TableCommand.ANY_LENGTH);
    }

    private long condition(String table, ByteBuf key) {
        if (world.random.nextInt(8) == 0) {
            return TableKey.ANY_VERSION;
        }
        return knownVersions.getOrDefault(name(table, key), TableKey.ABSENT);
    }

    private ByteBuf value() {
        String text = "c" + number + "-" + ++values + ":";
        int padding = world.random.nextInt(10) == 0 ? world.largeBytes : world.random.nextInt(20);
        return Unpooled.copiedBuffer(text + "x".repeat(padding), StandardCharsets.US_ASCII);
    }

    private static String name(String table, ByteBuf key) {
        return table + key.toString(StandardCharsets.US_ASCII);
    }

    private void send(
            SimulatedPartition<SegmentCommand, SegmentReply>.Owner owner,
            String table,
            int group,
            TableCommand command) {
        busy = true;
        SegmentCommand request = number % 2 == 1 && command instanceof TableCommand.Change change
                ? new SegmentCommand.UpdateTableOnce(table, change, writer(), ++sequence)
                : new SegmentCommand.TableOperation(table, command);
        attempt(owner, new Call(table, group, command, request, world.nextTimestamp()));
    }

    /** Enough writers to move the attributes of some tables to rows. */
    private UUID writer() {
        return new UUID(number, world.random.nextInt(WRITERS));
    }

    private void attempt(SimulatedPartition<SegmentCommand, SegmentReply>.Owner owner, Call call) {
        boolean isNumbered = call.request() instanceof SegmentCommand.UpdateTableOnce;
        schedule(() -> owner.submit(call.request(), new ReplyTo<>() {
            @Override
            public void reply(SegmentReply reply) {
                schedule(() -> {
                    if (isNumbered && world.random.nextInt(4) == 0) {
                        retry(call); // the connection has lost the reply
                    } else {
                        complete(call, reply);
                    }
                });
            }

            @Override
            public void lost(String reason) {
                schedule(() -> {
                    if (isNumbered) {
                        world.retriesAfterFailover++;
                        retry(call);
                    } else {
                        busy = false;
                        world.recordUnknownOutcome(call.table(), call.group(), call.command(), call.invoked());
                    }
                });
            }
        }));
    }

    private void retry(Call call) {
        var owner = world.owner();
        if (owner == null) {
            world.simulation.after(MAX_INTERVAL_MICROS, () -> retry(call));
        } else {
            attempt(owner, call);
        }
    }

    private void complete(Call call, SegmentReply reply) {
        busy = false;
        if (!(reply instanceof SegmentReply.TableResult of)) {
            throw world.simulation.violation("unexpected reply to " + call.request() + ": " + reply);
        }
        world.recordReply(call.table(), call.group(), call.command(), of.reply(), call.invoked());
        updateKnownVersions(call.table(), call.command(), of.reply());
    }

    private void updateKnownVersions(String table, TableCommand command, TableReply reply) {
        if (reply instanceof TableReply.Entries found) {
            found.entries().forEach(entry -> knownVersions.put(name(table, entry.key()), entry.version()));
        } else if (command instanceof TableCommand.Put put && reply instanceof TableReply.Stored stored) {
            for (int i = 0; i < put.entries().size(); i++) {
                knownVersions.put(
                        name(table, put.entries().get(i).key()),
                        stored.versions().get(i));
            }
        } else if (command instanceof TableCommand.Remove remove && reply instanceof TableReply.Removed) {
            remove.keys().forEach(key -> knownVersions.remove(name(table, key.key())));
        }
    }

    private void schedule(Runnable task) {
        world.simulation.after(world.random.nextInt(MAX_DELAY_MICROS), task);
    }
}
