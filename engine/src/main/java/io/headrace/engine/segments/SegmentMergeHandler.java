/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.codecs.wire.EventFrames;
import io.headrace.codecs.wire.EventScanner;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.SegmentCommand.AttributeCondition;
import io.headrace.engine.segments.SegmentCommand.Merge;
import io.headrace.engine.segments.SegmentCommand.MergeBatch;
import io.headrace.engine.segments.tier.TieringManager;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Merges one segment onto the end of another by transferring its extents, without copying data. */
final class SegmentMergeHandler {
    private final SegmentsState state;
    private final BindingRegistry connections;
    private final SegmentReadHandler reads;
    private final SegmentLoadTracker loads;
    private final TieringManager tiering;

    SegmentMergeHandler(
            SegmentsState state,
            BindingRegistry connections,
            SegmentReadHandler reads,
            SegmentLoadTracker loads,
            TieringManager tiering) {
        this.state = state;
        this.connections = connections;
        this.reads = reads;
        this.loads = loads;
        this.tiering = tiering;
    }

    /**
     * Throws {@code NotInMemory} unless all rows for a command are loaded. Used by callers that log a record before
     * executing the command.
     */
    void requireLoaded(SegmentCommand command) {
        List<String> names = new ArrayList<>();
        names.add(command.segment());
        if (command instanceof Merge merge) {
            names.add(merge.source());
        } else if (command instanceof MergeBatch merge) {
            names.addAll(merge.sources());
        }
        state.requireLoaded(names);
        Segment target = state.find(command.segment());
        if (target != null && command instanceof Merge merge) {
            merge.conditions().forEach(condition -> target.attribute(condition.attribute()));
        }
    }

    void merge(Merge command, ReplyTo<? super SegmentReply> replyTo, Turn<SegmentCommand, SegmentReply> turn) {
        requireLoaded(command);
        Segment target = state.find(command.segment());
        Segment source = state.find(command.source());
        if (target == null || source == null) {
            turn.replyConfirmed(
                    replyTo, new SegmentReply.NoSuchSegment(target == null ? command.segment() : command.source()));
            return;
        }
        SegmentReply rejection = validate(target, source);
        if (rejection == null) {
            rejection = validate(command.conditions());
        }
        if (rejection == null
                && target.mirror != null
                && command.conditions().stream().noneMatch(condition -> target.acceptsWriter(condition.attribute()))) {
            rejection = new SegmentReply.Mirrored(target.name);
        }
        if (rejection != null) {
            turn.reply(replyTo, rejection);
            return;
        }
        Map<UUID, Long> updates = evaluate(target, command.conditions());
        if (updates == null) {
            if (!source.sealed) {
                new SegmentRecord.Seal(source.id, turn.now()).logTo(turn);
                loads.removeMeter(source);
                reads.wake(source, turn);
            }
            turn.reply(replyTo, new SegmentReply.AttributeUpdated(false));
            return;
        }
        updates.forEach((id, value) -> new SegmentRecord.SetAttribute(
                        target.id, turn.now(), id.getMostSignificantBits(), id.getLeastSignificantBits(), value)
                .logTo(turn));
        updates.keySet().stream().findFirst().ifPresent(id -> AttributeCleaner.onNewAttribute(target, id, turn));
        move(target, source, turn);
        loads.onMergesComplete(target, turn);
        reads.wake(target, turn);
        turn.reply(replyTo, new SegmentReply.Merged(List.of(target.length)));
    }

    void mergeEvents(
            InternalSegmentCommand.MergeEvents command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        Segment source = state.find(command.merge().source());
        EventScanner events = source == null || source.bindings == null ? null : source.bindings.stagedEvents;
        if (source == null) {
            merge(command.merge(), replyTo, turn);
        } else if (events == null && source.isTransient) {
            // A previous owner created the segment, so it is about to be deleted. The client stages its event again.
            turn.replyConfirmed(replyTo, new SegmentReply.NoSuchSegment(source.name));
        } else {
            String problem = findProblem(source, events, command.allowsReservedHeaders());
            if (problem == null) {
                merge(command.merge(), replyTo, turn);
            } else {
                turn.reply(replyTo, new SegmentReply.BadArgument(problem));
            }
        }
    }

    private static @Nullable String findProblem(
            Segment source, @Nullable EventScanner events, boolean allowsReservedHeaders) {
        if (events == null || events.scannedBytes() != source.length) {
            return "the events of " + source.name
                    + " cannot be checked; append them to a transient segment and merge that";
        }
        String problem = events.framingProblem();
        return problem != null || allowsReservedHeaders ? problem : events.metadataProblem();
    }

    void mergeBatch(
            MergeBatch command, ReplyTo<? super SegmentReply> replyTo, Turn<SegmentCommand, SegmentReply> turn) {
        requireLoaded(command);
        Segment target = state.find(command.segment());
        if (target == null) {
            turn.replyConfirmed(replyTo, new SegmentReply.NoSuchSegment(command.segment()));
            return;
        }
        if (target.sealed) {
            turn.reply(replyTo, new SegmentReply.Sealed(target.name));
            return;
        }
        if (target.mirror != null) {
            turn.reply(replyTo, new SegmentReply.Mirrored(target.name));
            return;
        }
        for (String name : command.sources()) {
            Segment source = state.find(name);
            SegmentReply rejection = source == null ? null : validate(target, source);
            if (rejection != null) {
                turn.reply(replyTo, rejection);
                return;
            }
        }
        List<Long> lengths = new ArrayList<>(command.sources().size());
        for (String name : command.sources()) {
            Segment source = state.find(name);
            if (source != null) {
                move(target, source, turn);
            }
            lengths.add(target.length);
        }
        loads.onMergesComplete(target, turn);
        reads.wake(target, turn);
        turn.replyConfirmed(replyTo, new SegmentReply.Merged(lengths));
    }

    private void move(Segment target, Segment source, Turn<SegmentCommand, SegmentReply> turn) {
        long from = target.length;
        List<DamagedRange> invalidEvents = state.damage().invalidEventsAfterMerge(source, target);
        new SegmentRecord.Merge(target.id, turn.now(), source.id).logTo(turn);
        invalidEvents.forEach(range -> new TierRecord.DamageRecorded(range).logTo(turn));
        loads.recordMerge(target, source, turn);
        if (target.length > from) {
            SegmentBindings bindings = SegmentBindings.of(target);
            if (bindings.mergeFrame <= turn.committedFrame()) {
                bindings.mergeOffset = from;
            }
            bindings.mergeFrame = target.lastChangeFrame;
        }
        tiering.onSegmentRemoved(source, turn);
        tiering.onMerged(target, turn);
        reads.rejectAll(source, turn);
        connections.detach(source);
    }

    private static @Nullable SegmentReply validate(Segment target, Segment source) {
        if (target == source) {
            return new SegmentReply.BadArgument("segment " + target.name + " cannot be merged into itself");
        }
        if (target.sealed) {
            return new SegmentReply.Sealed(target.name);
        }
        if (target.table != null || source.table != null) {
            return new SegmentReply.BadArgument(
                    "segment " + (target.table == null ? source : target).name + " is a table and cannot be merged");
        }
        if (target.copyTarget != null || target.isCombined || source.copyTarget != null || source.isCombined) {
            return new SegmentReply.WriteRejected(
                    "its scope has a combined stream, so an event or batch must be at most "
                            + (EventFrames.MAX_EVENT >> 20) + " MiB; split it");
        }
        if (source.startOffset > 0) {
            return new SegmentReply.BadArgument(
                    "segment " + source.name + " has been truncated and cannot be merged; delete it");
        }
        return null;
    }

    private static @Nullable SegmentReply validate(List<AttributeCondition> conditions) {
        for (AttributeCondition condition : conditions) {
            if (condition.updateType() < 0 || condition.updateType() > 4) {
                return new SegmentReply.BadArgument(
                        "attribute update type must be between 0 and 4, got " + condition.updateType());
            }
            if (condition.attribute().getMostSignificantBits() == Segment.RESERVED_ID_PREFIX) {
                return new SegmentReply.BadArgument(
                        "attribute " + condition.attribute() + " is reserved for the server");
            }
        }
        return null;
    }

    /** Returns the target's new attribute values, or null if a condition fails. Later updates see earlier ones. */
    private static @Nullable Map<UUID, Long> evaluate(Segment target, List<AttributeCondition> conditions) {
        if (conditions.isEmpty()) {
            return Map.of();
        }
        Map<UUID, Long> updates = new HashMap<>();
        for (AttributeCondition condition : conditions) {
            UUID id = condition.attribute();
            Long earlier = updates.get(id);
            long current = earlier != null ? earlier : target.attribute(condition.attribute());
            boolean absent = current == SegmentCommand.NO_VALUE;
            boolean satisfied = switch (condition.updateType()) {
                case 0 -> absent;
                case 2 -> absent || condition.value() > current;
                case 4 -> current == condition.expected();
                default -> true;
            };
            if (!satisfied) {
                return null;
            }
            boolean accumulates = condition.updateType() == 3 && !absent;
            updates.put(id, accumulates ? current + condition.value() : condition.value());
        }
        return Collections.unmodifiableMap(updates);
    }
}
