/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.codecs.wire.AttributeLifetime;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.tables.TableCommand;
import io.headrace.engine.tables.TableReply;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the record of a writer's last update of a table segment, during one turn. See {@code engine.tables} for the design.
 *
 * <p>Durable format: the attribute with the ephemeral form of the writer ID holds the sequence number. The attribute whose ID has
 * the inverted lower half holds the result: the first version of a put, or one of this class's constants.
 */
final class TableUpdateReceipt {
    private static final long NO_VERSIONS = 0;
    private static final long VERSION_MISMATCH = -1;
    private static final long NO_SUCH_KEY = -2;

    private final Segment segment;
    private final SegmentCommand.UpdateTableOnce update;

    /** Being ephemeral, it expires, and cannot name a reserved attribute or a mirror's claim. */
    private final UUID id;

    private final long lastSequence;

    /** @throws io.headrace.engine.state.NotInMemory if the attribute's row is not in memory, as does {@link #knownReply} */
    TableUpdateReceipt(Segment segment, SegmentCommand.UpdateTableOnce update) {
        this.segment = segment;
        this.update = update;
        this.id = AttributeLifetime.ephemeral(update.writer());
        this.lastSequence = segment.attribute(id);
    }

    /** Returns the reply to an update that must not be executed, or null if the update is new. */
    @Nullable
    TableReply knownReply() {
        long sequence = update.sequence();
        if (sequence < 0) {
            return new TableReply.BadArgument("sequence number must not be negative, got " + sequence);
        }
        if (sequence > lastSequence) {
            return null;
        }
        long result = sequence == lastSequence
                ? segment.attribute(id.getMostSignificantBits(), ~id.getLeastSignificantBits())
                : SegmentCommand.NO_VALUE;
        if (result == SegmentCommand.NO_VALUE) {
            return new TableReply.BadArgument(
                    "the result of update " + sequence + " is no longer known, and its writer has" + " reached "
                            + lastSequence + "; read the entry, and use a higher sequence number for a new update");
        } else if (result == VERSION_MISMATCH) {
            return new TableReply.VersionMismatch();
        } else if (result == NO_SUCH_KEY) {
            return new TableReply.NoSuchKey();
        }
        return update.change() instanceof TableCommand.Put put
                ? new TableReply.Stored(put.versionsFrom(result))
                : new TableReply.Removed();
    }

    /** Logs the result of a new update. Returns false if there is none, because the keys' conditions were not evaluated. */
    boolean log(TableReply reply, Turn<SegmentCommand, SegmentReply> turn) {
        long result;
        if (reply instanceof TableReply.Stored stored) {
            result = stored.versions().isEmpty()
                    ? NO_VERSIONS
                    : stored.versions().get(0);
        } else if (reply instanceof TableReply.Removed) {
            result = NO_VERSIONS;
        } else if (reply instanceof TableReply.VersionMismatch) {
            result = VERSION_MISMATCH;
        } else if (reply instanceof TableReply.NoSuchKey) {
            result = NO_SUCH_KEY;
        } else {
            return false;
        }
        set(id.getLeastSignificantBits(), update.sequence(), turn);
        set(~id.getLeastSignificantBits(), result, turn);
        if (lastSequence == SegmentCommand.NO_VALUE) {
            AttributeCleaner.onNewAttribute(segment, id, turn);
        }
        return true;
    }

    private void set(long idLow, long value, Turn<SegmentCommand, SegmentReply> turn) {
        new SegmentRecord.SetAttribute(segment.id, turn.now(), id.getMostSignificantBits(), idLow, value).logTo(turn);
    }
}
