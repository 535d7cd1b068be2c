/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.name.Slots;
import io.headrace.engine.calls.CallStamp;
import io.headrace.engine.dispatch.CommandTable;
import io.headrace.engine.partition.ConfirmedTurn;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.StateMachine;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.tier.Tier;
import io.headrace.engine.segments.tier.Tiering;
import io.headrace.engine.state.LayeredState;
import io.headrace.engine.tables.TableCommand;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import java.util.UUID;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Executes {@link SegmentCommand}s. Segment data is not copied out of the log: the state records the frame and position
 * of each piece, and reads are served from frames. Table segments store their entries in the state instead.
 *
 * <p>Replies are held no longer than necessary. A reply about a segment waits for that segment's last change to commit,
 * and a read waits for the frames that contain its data. {@code NoSuchSegment} and {@code AlreadyExists} wait until the
 * log confirms that this owner has not been replaced, because clients discard data on the first and workflows advance
 * on the second.
 */
public final class SegmentsMachine implements StateMachine<SegmentCommand, SegmentReply> {
    /** Maximum number of segments considered for eviction per command. */
    private static final int SEGMENTS_PER_COMMAND = 16;

    /** Maximum number of segments considered for eviction per tick. */
    private static final int SEGMENTS_PER_TICK = 2_048;

    private final CommandTable<SegmentCommand, SegmentReply, Turn<SegmentCommand, SegmentReply>> commands =
            new CommandTable<>(SegmentCommand.class);
    private final SegmentsState state;
    private final Connections connections;
    private final LoadMeters loads;
    private final Reads reads;
    private final Merges merges;
    private final @Nullable Tiering tiering;
    private final Appends appends;
    private final TableSegments tables;

    /** Creates a state machine without load reporting or long-term storage. */
    public SegmentsMachine(ByteBufAllocator allocator) {
        this(allocator, LoadOptions.DEFAULT, LoadReports.NONE, null);
    }

    /** Creates a state machine with {@link SegmentMemory#DEFAULT}. */
    public SegmentsMachine(ByteBufAllocator allocator, LoadOptions options, LoadReports reports, @Nullable Tier tier) {
        this(allocator, options, reports, tier, SegmentMemory.DEFAULT);
    }

    /**
     * Creates a state machine.
     *
     * @param allocator allocates buffers for read replies that require a copy
     * @param reports receives load reports for segments with a scaling policy
     * @param tier the long-term storage to flush to, or null to keep all data in the log
     * @param memory the heap limits for segments
     */
    public SegmentsMachine(
            ByteBufAllocator allocator,
            LoadOptions options,
            LoadReports reports,
            @Nullable Tier tier,
            SegmentMemory memory) {
        this.connections = new Connections(memory.tied());
        this.state = new SegmentsState(memory.idle());
        this.loads = new LoadMeters(options, reports);
        this.tiering = tier == null ? null : new Tiering(state, tier, allocator, this::executeOrLater);
        this.reads = new Reads(allocator, connections, state.damage(), tiering == null ? null : tiering.reads());
        this.merges = new Merges(state, connections, reads, loads, tiering);
        this.appends = new Appends(connections, loads, reads, tiering);
        this.tables = new TableSegments(state);
        addCommands();
    }

    @Override
    public void execute(
            SegmentCommand command, ReplyTo<? super SegmentReply> replyTo, Turn<SegmentCommand, SegmentReply> turn) {
        state.trim(SEGMENTS_PER_COMMAND, turn.committedFrame());
        // The mirror seals and truncates through workflows, whose commands are wrapped and bypass this check.
        if (command instanceof SegmentCommand.Seal || command instanceof SegmentCommand.Truncate) {
            Segment segment = state.find(command.segment());
            if (segment != null && segment.mirror != null && !segment.sealed) {
                turn.replyAfter(segment.changedIn, replyTo, new SegmentReply.Mirrored(segment.name));
                return;
            }
        }
        commands.execute(command, replyTo, turn);
    }

    @Override
    public boolean changesManyRows(SegmentCommand command) {
        return command instanceof SegmentCommand.OnTable onTable && onTable.command() instanceof TableCommand.Change;
    }

    private void addCommands() {
        commands.put(SegmentCommand.Create.class, this::create);
        commands.put(
                SegmentCommand.CreateMirrored.class,
                (create, replyTo, turn) -> create(record(create.create(), turn), create.mirror(), replyTo, turn));
        commands.put(SegmentCommand.CreateTransient.class, this::createTransient);
        commands.put(SegmentCommand.CreateTable.class, tables::create);
        commands.put(SegmentCommand.Merge.class, merges::merge);
        commands.put(SegmentCommand.MergeBatch.class, merges::mergeBatch);
        commands.put(SegmentCommand.Called.class, this::called);

        put(SegmentCommand.Append.class, Kind.BYTES, appends::append);
        put(SegmentCommand.AppendAt.class, Kind.BYTES, appends::appendAt);
        put(SegmentCommand.SetupAppend.class, Kind.BYTES, appends::setUp);
        put(SegmentCommand.Read.class, Kind.BYTES, reads::read);
        put(SegmentCommand.Truncate.class, Kind.BYTES, SegmentsMachine::truncate);
        put(SegmentCommand.Skip.class, Kind.BYTES, this::skip);
        put(SegmentCommand.SkipDamage.class, Kind.BYTES, state.damage()::skip);
        put(SegmentCommand.Release.class, Kind.BYTES, this::release);
        putQuery(SegmentCommand.GetOffsetAtTime.class, Kind.BYTES, SegmentQueries::offsetAtTime);
        putQuery(SegmentCommand.GetTimeOfOffset.class, Kind.BYTES, SegmentQueries::timeOfOffset);
        putQuery(SegmentCommand.GetEventFrom.class, Kind.BYTES, SegmentQueries::eventFrom);
        putChange(SegmentCommand.UpdatePolicy.class, Kind.BYTES, this::updatePolicy);

        put(SegmentCommand.OnTable.class, Kind.TABLE, tables::execute);
        put(SegmentCommand.DeleteTable.class, Kind.TABLE, tables::delete);

        putQuery(SegmentCommand.GetInfo.class, Kind.ANY, (segment, get) -> SegmentQueries.info(segment));
        putQuery(
                SegmentCommand.GetAttribute.class,
                Kind.ANY,
                (segment, get) -> new SegmentReply.Attribute(segment.attribute(get.attribute())));
        putChange(SegmentCommand.UpdateAttribute.class, Kind.ANY, SegmentsMachine::updateAttribute);
        putChange(SegmentCommand.Seal.class, Kind.ANY, this::seal);
        put(SegmentCommand.Delete.class, Kind.ANY, (segment, delete, replyTo, turn) -> {
            delete(segment, turn);
            turn.reply(replyTo, SegmentReply.Ok.INSTANCE);
        });

        commands.put(SegmentCommand.Disconnected.class, (disconnected, replyTo, turn) -> {
            disconnect(disconnected.connection(), turn);
            turn.executeAfterDeferred(new OwnCommand.Forget(disconnected.connection()));
        });
        commands.put(
                SegmentCommand.ListDamage.class,
                (list, replyTo, turn) -> turn.replyConfirmed(
                        replyTo,
                        new SegmentReply.DamageList(
                                state.damage().all(), Math.max(0, state.bytes() - state.logBytes()))));
        commands.put(
                SegmentCommand.Verify.class,
                tiering != null
                        ? tiering::verify
                        : (verify, replyTo, turn) -> replyTo.lost("no long-term storage is configured"));
        commands.put(OwnCommand.Forget.class, (forget, replyTo, turn) -> disconnect(forget.connection(), turn));
        commands.put(OwnCommand.StorageAnswered.class, (answered, replyTo, turn) -> {
            if (tiering != null) {
                turn.mustSucceed();
                tiering.answered(turn);
            }
        });
        commands.put(OwnCommand.FrameLoaded.class, (loaded, replyTo, turn) -> {
            if (tiering != null) {
                turn.mustSucceed();
                tiering.loaded(loaded.frame(), turn);
            }
        });
        commands.put(OwnCommand.LoadSegment.class, (load, replyTo, turn) -> state.find(load.number()));
        commands.put(OwnCommand.StorageTask.class, (task, replyTo, turn) -> task.task()
                .accept(turn));
        commands.put(OwnCommand.Review.class, this::review);
        commands.check();
    }

    /** The kind of segment that a command applies to. */
    private enum Kind {
        ANY,
        BYTES,
        TABLE
    }

    /** Executes commands of one type on an existing segment. */
    @FunctionalInterface
    private interface SegmentHandler<C> {
        void execute(
                Segment segment,
                C command,
                ReplyTo<? super SegmentReply> replyTo,
                Turn<SegmentCommand, SegmentReply> turn);
    }

    private <C extends SegmentCommand> void put(Class<C> type, Kind kind, SegmentHandler<C> handler) {
        commands.put(type, (command, replyTo, turn) -> {
            Segment segment = state.find(command.segment());
            if (segment == null) {
                turn.replyConfirmed(replyTo, new SegmentReply.NoSuchSegment(command.segment()));
            } else if (kind == Kind.ANY || (kind == Kind.TABLE) == (segment.table != null)) {
                handler.execute(segment, command, replyTo, turn);
            } else {
                String refusal =
                        "segment " + segment.name + (segment.table == null ? " is not a table" : " is a table");
                turn.replyAfter(segment.changedIn, replyTo, new SegmentReply.BadArgument(refusal));
            }
        });
    }

    private <C extends SegmentCommand> void putQuery(
            Class<C> type, Kind kind, BiFunction<Segment, C, SegmentReply> query) {
        put(
                type,
                kind,
                (segment, command, replyTo, turn) ->
                        turn.replyAfter(segment.changedIn, replyTo, query.apply(segment, command)));
    }

    /** Registers a handler for a command that is rejected on sealed segments. */
    private <C extends SegmentCommand> void putChange(Class<C> type, Kind kind, SegmentHandler<C> handler) {
        put(type, kind, (segment, command, replyTo, turn) -> {
            if (segment.sealed) {
                turn.replyAfter(segment.changedIn, replyTo, new SegmentReply.Sealed(segment.name));
            } else {
                handler.execute(segment, command, replyTo, turn);
            }
        });
    }

    private void disconnect(long connection, Turn<SegmentCommand, SegmentReply> turn) {
        if (tiering != null) {
            tiering.reads().disconnect(connection);
        }
        for (Segment segment : connections.disconnect(connection)) {
            delete(segment, turn);
        }
    }

    /**
     * Executes a read within another command's turn. If the read needs unloaded rows or fails, it is retried in a
     * separate turn, where a failure cannot affect other commands.
     */
    private void executeOrLater(
            SegmentCommand command, ReplyTo<? super SegmentReply> replyTo, Turn<SegmentCommand, SegmentReply> turn) {
        try {
            commands.execute(command, replyTo, turn);
        } catch (RuntimeException | Error e) {
            turn.executeLater(command, replyTo);
        }
    }

    /** Starts a scan of all segments that have any of the given marks. */
    private void review(int marks, Turn<SegmentCommand, SegmentReply> turn) {
        turn.executeLater(new OwnCommand.Review(1, marks, state.changed().last()), ReplyTo.none());
    }

    private void review(
            OwnCommand.Review review, ReplyTo<? super SegmentReply> replyTo, Turn<SegmentCommand, SegmentReply> turn) {
        if (!state.changed().write(review.changes())) {
            turn.executeLater(review, replyTo);
            return;
        }
        SegmentRows.Marked marked = state.rows().nextMarked(review.from(), review.marks());
        Segment segment = marked.segment() == 0 ? null : state.find(marked.segment());
        if (segment == null) {
            // The segment may have been removed since it was marked.
        } else if (review.marks() == SegmentRows.MEASURED) {
            loads.reportIfInherited(segment, turn);
        } else if (segment.isTransient && (segment.attached == null || segment.attached.owner == null)) {
            delete(segment, turn);
        } else if (tiering != null) {
            tiering.found(segment, turn);
        }
        if (tiering != null && review.marks() == Tiering.MARKS && (marked.next() == 0 || tiering.isFull())) {
            tiering.reviewed(marked.next() == 0 ? 0 : Math.max(marked.segment(), review.from()));
        } else if (marked.next() > 0) {
            turn.executeLater(new OwnCommand.Review(marked.next(), review.marks(), review.changes()), replyTo);
        }
    }

    /** Executes a workflow command unless it is stale. */
    private void called(
            SegmentCommand.Called called,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        CallStamp stamp = called.stamp();
        int slot = Slots.of(called.segment());
        if (state.calls().isOutdated(slot, stamp)) {
            turn.replyConfirmed(replyTo, new SegmentReply.Outdated());
            return;
        }
        if (replaces(called.command()) && state.calls().isAhead(slot, stamp)) {
            merges.need(called.command());
            new SegmentRecord.CallerProgress(slot, stamp.caller(), stamp.owner(), stamp.progress()).logTo(turn);
        }
        // Skip eviction here, so that the segments loaded before the record was logged stay in memory.
        commands.execute(called.command(), replyTo, new ConfirmedTurn<>(turn));
    }

    /** Returns whether a delayed earlier command from the same workflow could undo this one. */
    private static boolean replaces(SegmentCommand command) {
        return command instanceof SegmentCommand.Delete
                || command instanceof SegmentCommand.Merge
                || command instanceof SegmentCommand.MergeBatch
                || command instanceof SegmentCommand.UpdatePolicy;
    }

    private void seal(
            Segment segment,
            SegmentCommand.Seal command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        new SegmentRecord.Seal(segment.id, turn.now()).logTo(turn);
        loads.ended(segment);
        reads.wake(segment, turn);
        turn.reply(replyTo, SegmentReply.Ok.INSTANCE);
    }

    private void updatePolicy(
            Segment segment,
            SegmentCommand.UpdatePolicy command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        new SegmentRecord.SetPolicy(segment.id, turn.now(), command.scaleType(), command.targetRate()).logTo(turn);
        loads.policySet(segment, turn.now());
        turn.reply(replyTo, SegmentReply.Ok.INSTANCE);
    }

    private void create(
            SegmentCommand.Create command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        create(record(command, turn), null, replyTo, turn);
    }

    private SegmentRecord.Create record(SegmentCommand.Create command, Turn<SegmentCommand, SegmentReply> turn) {
        return new SegmentRecord.Create(
                state.nextId(),
                turn.now(),
                false,
                command.scaleType(),
                command.targetRate(),
                Math.max(0, command.rolloverBytes()),
                command.segment());
    }

    private void createTransient(
            SegmentCommand.CreateTransient command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        String refusal = connections.refusal();
        if (refusal != null) {
            turn.reply(replyTo, new SegmentReply.BadArgument(refusal));
            return;
        }
        String name = command.segment();
        if (create(new SegmentRecord.Create(state.nextId(), turn.now(), true, 0, 0, 0, name), null, replyTo, turn)) {
            Segment created = state.find(name);
            if (created != null) {
                connections.own(created, command.connection());
            }
        }
    }

    private boolean create(
            SegmentRecord.Create record,
            @Nullable UUID mirror,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        if (!isFree(record.name(), state, replyTo, turn)) {
            return false;
        }
        record.logTo(turn);
        if (mirror != null) {
            new SegmentRecord.SetMirror(record.segment(), mirror).logTo(turn);
        }
        Segment created = state.find(record.name());
        if (created != null) {
            loads.policySet(created, turn.now());
        }
        turn.reply(replyTo, SegmentReply.Ok.INSTANCE);
        return true;
    }

    /** Returns whether a segment with this name can be created. If not, sends the rejection. */
    static boolean isFree(
            String name,
            SegmentsState state,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        if (state.find(name) != null) {
            turn.replyConfirmed(replyTo, new SegmentReply.AlreadyExists());
            return false;
        }
        int nameBytes = ByteBufUtil.utf8Bytes(name);
        if (nameBytes == 0 || nameBytes > SegmentRecord.Create.MAX_NAME_BYTES) {
            turn.reply(
                    replyTo,
                    new SegmentReply.BadArgument("segment name must be between 1 and "
                            + SegmentRecord.Create.MAX_NAME_BYTES + " bytes, got " + nameBytes));
            return false;
        }
        return true;
    }

    private static void updateAttribute(
            Segment segment,
            SegmentCommand.UpdateAttribute command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        UUID id = command.attribute();
        if (id.getMostSignificantBits() == Segment.SERVER_KEPT) {
            turn.reply(replyTo, new SegmentReply.BadArgument("attribute " + id + " is reserved for the server"));
        } else if (segment.attribute(id) != command.expected()) {
            turn.replyAfter(segment.changedIn, replyTo, new SegmentReply.AttributeUpdated(false));
        } else {
            new SegmentRecord.SetAttribute(
                            segment.id,
                            turn.now(),
                            id.getMostSignificantBits(),
                            id.getLeastSignificantBits(),
                            command.value())
                    .logTo(turn);
            turn.reply(replyTo, new SegmentReply.AttributeUpdated(true));
        }
    }

    /** Truncates a segment. Waiting reads are unaffected, because their offsets are at or beyond the end. */
    private static void truncate(
            Segment segment,
            SegmentCommand.Truncate command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        if (SegmentName.isTransactionSegment(segment.name)) {
            // A truncated segment cannot be merged, so the stream would retry the commit indefinitely.
            String refusal = "segment " + segment.name + " cannot be truncated: abort its transaction instead";
            turn.reply(replyTo, new SegmentReply.BadArgument(refusal));
            return;
        }
        long offset = command.offset();
        if (offset < segment.startOffset || offset > segment.length) {
            turn.replyAfter(segment.changedIn, replyTo, new SegmentReply.Truncated(segment.startOffset));
            return;
        }
        if (offset > segment.startOffset) {
            new SegmentRecord.Truncate(segment.id, turn.now(), offset).logTo(turn);
        }
        turn.replyAfter(segment.changedIn, replyTo, SegmentReply.Ok.INSTANCE);
    }

    private void skip(
            Segment segment,
            SegmentCommand.Skip command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        if (command.mirror().equals(segment.mirror) && command.offset() > segment.startOffset) {
            if (command.offset() > segment.length && !segment.sealed) {
                new SegmentRecord.Skip(segment.id, turn.now(), command.offset()).logTo(turn);
                reads.refuseSkipped(segment, turn);
            } else {
                long offset = Math.min(command.offset(), segment.length);
                new SegmentRecord.Truncate(segment.id, turn.now(), offset).logTo(turn);
            }
        }
        turn.replyAfter(segment.changedIn, replyTo, SegmentReply.Ok.INSTANCE);
    }

    private void release(
            Segment segment,
            SegmentCommand.Release command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        if (command.mirror().equals(segment.mirror)) {
            new SegmentRecord.SetMirror(segment.id, null).logTo(turn);
            // Load reports were ignored while the segment was mirrored.
            loads.policySet(segment, turn.now());
        }
        turn.replyAfter(segment.changedIn, replyTo, SegmentReply.Ok.INSTANCE);
    }

    private void delete(Segment segment, Turn<SegmentCommand, SegmentReply> turn) {
        new SegmentRecord.Delete(segment.id, turn.now()).logTo(turn);
        loads.ended(segment);
        if (tiering != null) {
            tiering.ended(segment, turn);
        }
        reads.refuse(segment, turn);
        connections.detach(segment);
    }

    @Override
    public void apply(int type, ByteBuf body, long frame, int offset) {
        state.apply(type, body, frame, offset);
    }

    @Override
    public void need(int type, ByteBuf body) {
        state.need(type, body);
    }

    @Override
    public LayeredState rows() {
        return state.keyed();
    }

    @Override
    public void trim() {
        state.trimAll();
    }

    @Override
    public boolean writeRows() {
        return state.changed().writeMost();
    }

    @Override
    public void snapshot(ByteBuf out) {
        state.changed().writeAll();
        Snapshot.write(state, out);
    }

    @Override
    public void restore(ByteBuf in) {
        Snapshot.read(in, state);
    }

    /**
     * Resumes work left by previous owners: flushes log data to long-term storage, and deletes transient segments,
     * whose connections did not survive the owner change.
     */
    @Override
    public void recovered(Turn<SegmentCommand, SegmentReply> turn) {
        loads.recovered(state, turn.now());
        if (tiering != null) {
            tiering.recovered(turn);
        }
        review(SegmentRows.TRANSIENT, turn);
    }

    @Override
    public void tick(Turn<SegmentCommand, SegmentReply> turn) {
        state.trim(SEGMENTS_PER_TICK, turn.committedFrame());
        if (loads.tick(turn)) {
            review(SegmentRows.MEASURED, turn);
        }
        if (tiering != null) {
            tiering.tick(turn);
        }
    }

    @Override
    public long oldestFrame() {
        return state.oldestFrame();
    }

    @Override
    public void discard(SegmentReply reply) {
        if (reply instanceof SegmentReply.Data data) {
            data.data().release();
        }
    }

    @Override
    public void lost(String reason) {
        connections.lost(reason);
        if (tiering != null) {
            tiering.lost(reason);
        }
    }

    SegmentsState state() {
        return state;
    }

    /** Returns the number of segments in memory. */
    public int hotSegments() {
        return state.hotCount();
    }

    /**
     * Returns the number of segments, including transient ones. This and the following accessors run in constant time
     * and must be called on the event loop.
     */
    public long segmentCount() {
        return state.count();
    }

    /** Returns the total number of readable bytes across all segments. */
    public long dataBytes() {
        return state.bytes();
    }

    /** Returns the number of segments whose load is being measured: recently written segments with a scaling policy. */
    public int measuredSegments() {
        return loads.count();
    }

    /** Returns the number of reads waiting for data. */
    public int waitingReads() {
        return connections.waitingReads();
    }
}
