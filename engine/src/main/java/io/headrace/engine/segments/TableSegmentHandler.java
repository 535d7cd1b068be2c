/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.codecs.name.Names;
import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.wire.MirrorTableClaim;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.state.ScanLimitReached;
import io.headrace.engine.tables.Table;
import io.headrace.engine.tables.TableCommand;
import io.headrace.engine.tables.TableReply;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Executes commands on table segments, delegating entry operations to the segment's {@link Table}.
 *
 * <p>An owner that was replaced but has not detected it holds stale values. Replies about specific keys, whether values
 * or failed conditions, therefore wait until the log confirms ownership, which makes updates and lookups linearizable.
 * Scans are not point-in-time snapshots, so their replies skip this confirmation.
 */
final class TableSegmentHandler {
    private final SegmentsState state;
    private final TableWatchHandler watches;

    TableSegmentHandler(SegmentsState state, TableWatchHandler watches) {
        this.state = state;
        this.watches = watches;
    }

    void create(
            SegmentCommand.CreateTable command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        int keyLength = command.keyLength();
        if (keyLength < 0 || keyLength > Table.MAX_KEY_BYTES) {
            turn.reply(
                    replyTo,
                    new SegmentReply.BadArgument("key length must be between 1 and " + Table.MAX_KEY_BYTES
                            + " bytes, or 0 for variable-length keys, got " + keyLength));
        } else if (SegmentsMachine.checkNameAvailable(command.segment(), state, replyTo, turn)) {
            new SegmentRecord.CreateTable(
                            state.nextId(),
                            turn.now(),
                            keyLength,
                            Math.max(0, command.rolloverBytes()),
                            command.segment())
                    .logTo(turn);
            turn.reply(replyTo, SegmentReply.Ok.INSTANCE);
        }
    }

    /** Executes a command on the entries of a table. */
    void execute(
            Segment segment,
            SegmentCommand.TableOperation operation,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        execute(segment, operation.command(), null, replyTo, turn);
    }

    /** Executes an update unless an earlier attempt has. That attempt's result is final, so it needs no confirmation. */
    void updateOnce(
            Segment segment,
            SegmentCommand.UpdateTableOnce update,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        TableUpdateReceipt receipt = new TableUpdateReceipt(segment, update);
        TableReply known = receipt.knownReply();
        if (known == null) {
            execute(segment, update.change(), receipt, replyTo, turn);
        } else {
            turn.replyAfter(segment.lastChangeFrame, replyTo, new SegmentReply.TableResult(known));
        }
    }

    private void execute(
            Segment segment,
            TableCommand requested,
            @Nullable TableUpdateReceipt receipt,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        Table table = Objects.requireNonNull(segment.table);
        TableCommand command = requested;
        if (segment.sealed && command instanceof TableCommand.Change) {
            turn.replyAfter(segment.lastChangeFrame, replyTo, new SegmentReply.Sealed(segment.name));
            return;
        }
        if (segment.mirror != null && command instanceof TableCommand.Change change) {
            if (change.expectedLength() != MirrorTableClaim.fencingToken(segment.mirror)) {
                turn.replyAfter(segment.lastChangeFrame, replyTo, new SegmentReply.Mirrored(segment.name));
                return;
            }
            command = withoutLengthCondition(change);
        }
        long previousLength = table.length();
        TableReply result;
        try {
            result = table.execute(command, turn.now(), turn::log);
        } catch (ScanLimitReached end) {
            turn.executeLater(
                    new SegmentCommand.TableOperation(segment.name, table.continuation(command, end)), replyTo);
            return;
        }
        boolean hasReceipt = receipt != null && receipt.log(result, turn);
        if (table.length() != previousLength) {
            watches.wake(segment, turn);
        }
        SegmentReply reply = new SegmentReply.TableResult(result);
        boolean isKeyOperation = command instanceof TableCommand.Get || command instanceof TableCommand.Change;
        boolean hasLogged = hasReceipt || table.length() != previousLength;
        if (isKeyOperation && !hasLogged && !(result instanceof TableReply.BadArgument)) {
            turn.replyConfirmed(segment.lastChangeFrame, replyTo, reply);
        } else {
            // The last change frame covers all state that this reply depends on, including the command's own change.
            turn.replyAfter(segment.lastChangeFrame, replyTo, reply);
        }
    }

    private static TableCommand withoutLengthCondition(TableCommand.Change change) {
        return change instanceof TableCommand.Put put
                ? new TableCommand.Put(put.entries(), TableCommand.ANY_LENGTH)
                : new TableCommand.Remove(((TableCommand.Remove) change).keys(), TableCommand.ANY_LENGTH);
    }

    /** Lists table segments from their rows, which the first step brings up to date. */
    void list(
            String scope,
            String after,
            boolean isLegacy,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        long changes = after.isEmpty() ? state.dirtySegments().lastSequence() : 0;
        turn.executeLater(new InternalSegmentCommand.ResumeListing(scope, after, isLegacy, changes), replyTo);
    }

    void resumeListing(
            InternalSegmentCommand.ResumeListing listing,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        if (state.dirtySegments().write(listing.changes())) {
            SegmentReply.TableNames found = state.rows().listTables(listing.scope(), listing.after());
            // A replaced owner would omit new tables from a backup.
            turn.replyConfirmed(
                    replyTo,
                    listing.isLegacy()
                            ? withoutTableSuffix(found)
                            : new SegmentReply.TableSegments(found.names(), found.next(), state.nextId()));
        } else {
            turn.executeLater(listing, replyTo);
        }
    }

    /** A node of version 0.4.0 does not remove the segments of key-value tables from a listing itself. */
    private static SegmentReply withoutTableSuffix(SegmentReply.TableNames found) {
        List<String> names = found.names().stream()
                .filter(segment -> SegmentName.parse(segment)
                        .filter(name -> Names.isTableStream(name.stream()))
                        .isEmpty())
                .toList();
        return new SegmentReply.TableNames(names, found.next());
    }

    void delete(
            Segment segment,
            SegmentCommand.DeleteTable command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        Table table = Objects.requireNonNull(segment.table);
        if (command.mustBeEmpty() && table.keyLength() > 0) {
            turn.reply(replyTo, new SegmentReply.TableResult(new TableReply.Unsupported()));
        } else if (command.mustBeEmpty() && table.count() > 0) {
            turn.replyConfirmed(
                    segment.lastChangeFrame, replyTo, new SegmentReply.TableResult(new TableReply.NotEmpty()));
        } else {
            new SegmentRecord.Delete(segment.id, turn.now()).logTo(turn);
            watches.wake(segment, turn);
            turn.reply(replyTo, SegmentReply.Ok.INSTANCE);
        }
    }
}
