/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.codecs.name.Names;
import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.streams.Row.RetiredTableRow;
import io.headrace.engine.streams.Row.TableRow;
import io.headrace.engine.streams.Row.TableState;
import io.headrace.engine.streams.WaiterRegistry.Event;
import io.headrace.engine.streams.Work.Subject;
import io.headrace.engine.streams.api.ScalingPolicy;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Code;
import io.headrace.engine.streams.api.StreamReply.CreateTableStatus;
import io.headrace.engine.streams.api.StreamReply.DeleteTableStatus;
import io.headrace.engine.streams.api.StreamReply.Segments;
import io.headrace.engine.streams.api.StreamReply.Table;
import io.headrace.engine.streams.api.StreamReply.TableStatus;
import io.headrace.engine.streams.api.TableConfiguration;
import io.headrace.engine.streams.epochs.Transition;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Manages key-value tables in the controller. A table has a configuration and a fixed number of table segments that
 * divide the key space evenly. A recreated table gets new segment numbers, so that a client that still has the old
 * table open cannot write to the new one.
 */
final class KeyValueTableLifecycle implements Workflow {

    void create(StreamCommand.CreateTable command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        ScopeData scope = c.state().scope(command.scope());
        TableConfiguration configuration = command.configuration();
        if (!configuration.isValid()) {
            c.fail(
                    replyTo,
                    Code.INVALID_ARGUMENT,
                    "table must have 1 to " + ScalingPolicy.MAX_SEGMENTS + " partitions, a total key length of 1 to "
                            + TableConfiguration.MAX_KEY_BYTES + " bytes and a primary key of at least 1 byte, got "
                            + configuration);
        } else if (!Names.isUserName(command.table())) {
            c.reply(replyTo, CreateTableStatus.INVALID_TABLE_NAME);
        } else if (scope == null || scope.row.removing()) {
            c.reply(replyTo, CreateTableStatus.SCOPE_NOT_FOUND);
        } else if (!c.rejectIfNameNeedsUpgrade(command.table(), replyTo)) {
            create(scope, command, replyTo, c);
        }
    }

    private static void create(
            ScopeData scope,
            StreamCommand.CreateTable command,
            ReplyTo<? super StreamReply> replyTo,
            StreamsContext c) {
        Subject subject = new Subject.OfTable(command.scope(), command.table());
        TableRow table = scope.tables.get(command.table());
        if (table != null) {
            switch (table.state()) {
                case CREATING -> c.park(subject, Event.CREATED, replyTo);
                case DELETING -> c.enqueue(subject, command, replyTo);
                case ACTIVE -> c.reply(replyTo, CreateTableStatus.TABLE_EXISTS);
            }
            return;
        }
        if (!c.quota().allowsCreation(command.scope())) {
            c.failQuotaExceeded(replyTo);
            return;
        }
        int first = c.state().firstTableNumber(command.scope(), command.table());
        TableConfiguration configuration = command.configuration();
        if ((long) first + configuration.partitions() > Integer.MAX_VALUE) {
            c.reply(replyTo, CreateTableStatus.FAILURE);
            return;
        }
        c.put(new TableRow(command.scope(), command.table(), TableState.CREATING, first, configuration));
        c.park(subject, Event.CREATED, replyTo);
        c.begin(subject, new Work.CreateTable());
    }

    void configuration(
            StreamCommand.GetTableConfiguration command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        TableRow table = findActive(command.scope(), command.table(), c);
        c.reply(
                replyTo,
                table == null
                        ? new Table(TableStatus.TABLE_NOT_FOUND, null, null)
                        : new Table(TableStatus.SUCCESS, table.configuration(), Identities.of(c.state(), table)));
    }

    void segments(StreamCommand.GetTableSegments command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        TableRow table = findActive(command.scope(), command.table(), c);
        if (table == null) {
            c.fail(replyTo, Code.NOT_FOUND, "table " + command.table() + " does not exist in scope " + command.scope());
        } else {
            c.reply(replyTo, new Segments(segments(table)));
        }
    }

    void delete(StreamCommand.DeleteTable command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        Subject subject = new Subject.OfTable(command.scope(), command.table());
        TableRow table = find(command.scope(), command.table(), c);
        if (table == null) {
            c.reply(replyTo, DeleteTableStatus.TABLE_NOT_FOUND);
            return;
        }
        switch (table.state()) {
            case CREATING -> c.enqueue(subject, command, replyTo);
            case DELETING -> c.park(subject, Event.DELETED, replyTo);
            case ACTIVE -> {
                c.put(with(table, TableState.DELETING));
                c.park(subject, Event.DELETED, replyTo);
                c.begin(subject, new Work.DeleteTable());
            }
        }
    }

    @Override
    public List<Call> calls(Subject subject, StreamsContext c) {
        Subject.OfTable key = (Subject.OfTable) subject;
        TableRow table = find(key.scope(), key.table(), c);
        List<Call> calls = new ArrayList<>();
        if (table == null) {
            return calls;
        }

        boolean creation = c.state().work(subject) instanceof Work.CreateTable;
        for (SegmentCommand create : createCommands(table)) {
            calls.add(creation ? new Call.ToSegment(create) : WorkflowCalls.delete(create.segment()));
        }
        return calls;
    }

    /** Returns the commands that create a table's segments. */
    static List<SegmentCommand.CreateTable> createCommands(TableRow table) {
        TableConfiguration configuration = table.configuration();
        int keyLength = configuration.primaryKeyLength() + configuration.secondaryKeyLength();
        return segments(table).stream()
                .map(segment -> new SegmentCommand.CreateTable(
                        SegmentNames.tableSegment(table.scope(), table.table(), segment.id()),
                        keyLength,
                        configuration.rolloverBytes()))
                .toList();
    }

    @Override
    public void onStepCompleted(Subject subject, CallResults results, StreamsContext c) {
        Subject.OfTable key = (Subject.OfTable) subject;
        TableRow table = find(key.scope(), key.table(), c);
        if (table == null) {
            return;
        }
        if (c.state().work(subject) instanceof Work.CreateTable) {
            c.put(with(table, TableState.ACTIVE));
            c.end(subject);
            c.notifyWaiters(subject, Event.CREATED, CreateTableStatus.SUCCESS);
        } else {
            int next = table.firstNumber() + table.configuration().partitions();
            c.put(new RetiredTableRow(table.scope(), table.table(), next));
            StreamName evicted =
                    c.state().retiredTables.evictionCandidate(c.quota().limitBytes());
            if (evicted != null) {
                c.remove(new RetiredTableRow(evicted.scope(), evicted.stream(), 0));
            }
            c.end(subject);
            c.remove(table);
            c.notifyWaiters(subject, Event.DELETED, DeleteTableStatus.SUCCESS);
        }
    }

    private static List<SegmentRange> segments(TableRow table) {
        List<SegmentRange> segments = new ArrayList<>();
        for (SegmentRange range : Transition.equalRanges(table.configuration().partitions())) {
            long id = SegmentName.id(0, table.firstNumber() + segments.size());
            segments.add(new SegmentRange(id, range.low(), range.high()));
        }
        return segments;
    }

    private static TableRow with(TableRow table, TableState state) {
        return new TableRow(table.scope(), table.table(), state, table.firstNumber(), table.configuration());
    }

    private static @Nullable TableRow find(String scope, String table, StreamsContext c) {
        ScopeData data = c.state().scope(scope);
        return data == null ? null : data.tables.get(table);
    }

    /**
     * Returns the table if it is active, otherwise null. Clients cannot see tables that are being created or deleted.
     */
    private static @Nullable TableRow findActive(String scope, String table, StreamsContext c) {
        TableRow row = find(scope, table, c);
        return row != null && row.state() == TableState.ACTIVE ? row : null;
    }
}
