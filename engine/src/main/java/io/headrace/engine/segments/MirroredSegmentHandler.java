/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.codecs.wire.MirrorTableClaim;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.Turn;
import java.util.Objects;
import java.util.UUID;

/** Executes a mirror's commands, and protects its segments from changes that the mirror would overwrite. */
final class MirroredSegmentHandler {
    private final SegmentsState state;
    private final SegmentReadHandler reads;
    private final SegmentLoadTracker loads;

    MirroredSegmentHandler(SegmentsState state, SegmentReadHandler reads, SegmentLoadTracker loads) {
        this.state = state;
        this.reads = reads;
        this.loads = loads;
    }

    /**
     * Rejects a client command that would change a mirrored segment's metadata, and returns whether it did. The commands
     * of mirrors and workflows are wrapped and therefore pass.
     */
    boolean rejectIfMirrored(
            SegmentCommand command, ReplyTo<? super SegmentReply> replyTo, Turn<SegmentCommand, SegmentReply> turn) {
        boolean isChange = command instanceof SegmentCommand.Seal
                || command instanceof SegmentCommand.Truncate
                || command instanceof SegmentCommand.UpdateAttribute
                || command instanceof SegmentCommand.DeleteTable;
        Segment segment = isChange ? state.find(command.segment()) : null;
        // A release does not reach the sealed segments of earlier epochs.
        if (segment == null || segment.mirror == null || segment.sealed) {
            return false;
        }
        turn.replyAfter(segment.lastChangeFrame, replyTo, new SegmentReply.Mirrored(segment.name));
        return true;
    }

    void skip(
            Segment segment,
            SegmentCommand.Skip command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        if (command.mirror().equals(segment.mirror) && command.offset() > segment.startOffset) {
            if (command.offset() > segment.length && !segment.sealed) {
                new SegmentRecord.Skip(segment.id, turn.now(), command.offset()).logTo(turn);
                reads.rejectSkipped(segment, turn);
            } else {
                long offset = Math.min(command.offset(), segment.length);
                new SegmentRecord.Truncate(segment.id, turn.now(), offset).logTo(turn);
            }
        }
        turn.replyAfter(segment.lastChangeFrame, replyTo, SegmentReply.Ok.INSTANCE);
    }

    void claimTable(
            Segment segment,
            SegmentCommand.ClaimTable command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        UUID mirror = command.mirror();
        if (segment.mirror == null
                && segment.attribute(mirror) != MirrorTableClaim.RELEASED
                && Objects.requireNonNull(segment.table).count() == 0) {
            new SegmentRecord.SetMirror(segment.id, mirror).logTo(turn);
            recordClaim(segment, mirror, MirrorTableClaim.CLAIMED, turn);
        }
        turn.replyAfter(
                segment.lastChangeFrame,
                replyTo,
                mirror.equals(segment.mirror) ? SegmentReply.Ok.INSTANCE : notOwned(segment));
    }

    void release(
            Segment segment,
            SegmentCommand.Release command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        if (segment.table != null && segment.attribute(command.mirror()) == MirrorTableClaim.CLAIMED) {
            recordClaim(segment, command.mirror(), MirrorTableClaim.RELEASED, turn);
            segment.table.skipToClock();
        }
        if (command.mirror().equals(segment.mirror)) {
            new SegmentRecord.SetMirror(segment.id, null).logTo(turn);
            // Load reports were ignored while the segment was mirrored.
            loads.onPolicyChanged(segment, turn.now());
        }
        turn.replyAfter(segment.lastChangeFrame, replyTo, SegmentReply.Ok.INSTANCE);
    }

    void releaseCombined(
            Segment segment,
            SegmentCommand.ReleaseCombined command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        if (command.mirror().equals(segment.mirror)) {
            new SegmentRecord.SetCombination(segment.id, command.copyTarget()).logTo(turn);
        }
        release(segment, new SegmentCommand.Release(command.segment(), command.mirror()), replyTo, turn);
    }

    private static void recordClaim(Segment segment, UUID mirror, long value, Turn<SegmentCommand, SegmentReply> turn) {
        new SegmentRecord.SetAttribute(
                        segment.id,
                        turn.now(),
                        mirror.getMostSignificantBits(),
                        mirror.getLeastSignificantBits(),
                        value)
                .logTo(turn);
    }

    static SegmentReply notOwned(Segment segment) {
        return new SegmentReply.BadArgument(
                "segment " + segment.name + " is not owned by this mirror: it was released or created independently");
    }
}
