/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.tables.TableCommand;
import io.headrace.engine.tables.TableEntry;
import io.headrace.engine.tables.TableKey;
import io.headrace.engine.tables.TableReply;
import io.headrace.testkit.history.LinearizabilityChecker;
import io.headrace.testkit.history.Operation;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** State shared by the table clients of one partition: the tables and the call history. */
final class TablesEnvironment {
    static final List<String> TABLES = List.of("s/t_kvtable/0.#epoch.0", "s/t_kvtable/1.#epoch.0", "_system/_tables/a");
    /** The indexes of the segments with fixed-length keys, which form one key-value table. */
    static final List<Long> WATCHED_SEGMENTS = List.of(0L, 1L);

    static final int GROUPS = 4;
    static final int KEYS = 3;

    final Simulation simulation;
    final RandomGenerator random;
    final SimulatedPartition<SegmentCommand, SegmentReply> partition;

    /** Size of a large value, in bytes. In some runs, three such values exceed one frame. */
    final int largeBytes;

    private final List<Operation<TableCommand, TableReply>> history = new ArrayList<>();
    private final Map<String, String> valuesByVersion = new TreeMap<>();
    private long logicalTime;
    private boolean finishing;
    long incompleteCalls;
    long retriesAfterFailover;

    TablesEnvironment(Simulation simulation, SimulatedPartition<SegmentCommand, SegmentReply> partition) {
        this.simulation = simulation;
        this.random = simulation.random();
        this.partition = partition;
        this.largeBytes = random.nextInt(4) == 0 ? 400_000 : 2_000;
    }

    static SegmentCommand createCommand(String table) {
        return new SegmentCommand.CreateTable(table, table.contains("_kvtable") ? 2 : 0, 0);
    }

    static ByteBuf key(int group, int number) {
        return Unpooled.copiedBuffer("" + (char) ('a' + group) + number, StandardCharsets.US_ASCII);
    }

    /** Signals clients to complete their current work and stop. */
    void finish() {
        finishing = true;
    }

    boolean isFinishing() {
        return finishing;
    }

    /** Returns a serving owner, usually the newest, or null if there is none. */
    SimulatedPartition<SegmentCommand, SegmentReply>.@Nullable Owner owner() {
        var serving =
                partition.owners().stream().filter(owner -> owner.isServing()).toList();
        if (serving.isEmpty()) {
            return null;
        }
        boolean stale = !finishing && random.nextInt(4) == 0;
        return serving.get(stale ? random.nextInt(serving.size()) : serving.size() - 1);
    }

    /** Returns the next logical timestamp. Timestamps are strictly increasing. */
    long nextTimestamp() {
        return ++logicalTime;
    }

    /** Records a completed call. */
    void recordReply(String table, int group, TableCommand command, TableReply reply, long invoked) {
        if (command instanceof TableCommand.Put put && reply instanceof TableReply.Stored stored) {
            for (int i = 0; i < put.entries().size(); i++) {
                checkVersion(table, put.entries().get(i), stored.versions().get(i));
            }
        } else if (reply instanceof TableReply.Entries found) {
            found.entries().stream()
                    .filter(entry -> entry.version() != TableKey.ABSENT)
                    .forEach(entry -> checkVersion(table, entry, entry.version()));
        } else if (reply instanceof TableReply.BadArgument bad) {
            throw simulation.violation(command + " was rejected: " + bad.message());
        }
        history.add(new Operation<>(table + "/" + group, command, reply, invoked, nextTimestamp()));
    }

    /** Records a call with an unknown outcome. Reads are omitted because they have no effect. */
    void recordUnknownOutcome(String table, int group, TableCommand command, long invoked) {
        if (!(command instanceof TableCommand.Get)) {
            incompleteCalls++;
            history.add(new Operation<>(table + "/" + group, command, null, invoked, Operation.NEVER));
        }
    }

    /** Verifies that a version is never assigned to two different entries of a table. */
    void checkVersion(String table, TableEntry entry, long version) {
        String text =
                entry.key().toString(StandardCharsets.US_ASCII) + "=" + TableKeyGroupModel.fingerprint(entry.value());
        String before = valuesByVersion.putIfAbsent(table + "@" + version, text);
        if (before != null && !before.equals(text)) {
            throw simulation.violation(
                    "version " + version + " of " + table + " is assigned to both " + before + " and " + text);
        }
    }

    int size() {
        return history.size();
    }

    void verify() {
        String violation = new LinearizabilityChecker<>(TableKeyGroupModel.MODEL).check(history);
        if (violation != null) {
            throw simulation.violation(violation);
        }
    }
}
