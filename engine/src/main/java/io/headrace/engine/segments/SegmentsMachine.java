/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.name.Slots;
import io.headrace.engine.calls.CallStamp;
import io.headrace.engine.dispatch.CommandTable;
import io.headrace.engine.partition.ConfirmedTurn;
import io.headrace.engine.partition.NodeBudget;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.StateMachine;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.tier.TierContext;
import io.headrace.engine.segments.tier.TieringManager;
import io.headrace.engine.state.LayeredState;
import io.headrace.engine.tables.RecentChangeIndex;
import io.headrace.engine.tables.TableCommand;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.Consumer;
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
    private static final int EVICTION_CHECKS_PER_COMMAND = 16;

    /** Maximum number of segments considered for eviction per tick. */
    private static final int EVICTION_CHECKS_PER_TICK = 2_048;

    private final CommandTable<SegmentCommand, SegmentReply, Turn<SegmentCommand, SegmentReply>> commands =
            new CommandTable<>(SegmentCommand.class);
    private final NodeBudget.Share cacheShare;
    private final SegmentsState state;
    private final BindingRegistry connections;
    private final SegmentLoadTracker loads;
    private final SegmentReadHandler reads;
    private final SegmentMergeHandler merges;
    private final TieringManager tiering;
    private final SegmentAppendHandler appends;
    private final TableWatchHandler watches;
    private final TableSegmentHandler tables;
    private final MirroredSegmentHandler mirrored;
    private final AttributeCleaner attributes;
    private final SessionLeaseTable sessions = new SessionLeaseTable();

    /** Creates a state machine without load reporting, whose storage is {@linkplain TierContext#offline offline}. */
    public SegmentsMachine(ByteBufAllocator allocator) {
        this(allocator, LoadOptions.DEFAULT, SegmentLoadListener.NONE, TierContext.offline());
    }

    /** Creates a state machine with {@link SegmentMemoryLimits#DEFAULT}. */
    public SegmentsMachine(
            ByteBufAllocator allocator, LoadOptions options, SegmentLoadListener reports, TierContext tier) {
        this(allocator, options, reports, tier, SegmentMemoryLimits.DEFAULT);
    }

    /**
     * Creates a state machine.
     *
     * @param allocator allocates buffers for read replies that require a copy
     * @param reports receives load reports for segments with a scaling policy
     * @param tier the long-term storage to flush to
     * @param memory the heap limits for segments
     */
    public SegmentsMachine(
            ByteBufAllocator allocator,
            LoadOptions options,
            SegmentLoadListener reports,
            TierContext tier,
            SegmentMemoryLimits memory) {
        this.connections = new BindingRegistry(memory.pinnedBudget().newShare(memory.pinnedBytes()));
        this.cacheShare = memory.idleBudget().newShare(memory.idleBytes());
        RecentChangeIndex tableChanges = new RecentChangeIndex(memory.newTableChangeShare());
        this.state = new SegmentsState(cacheShare, tableChanges);
        this.loads = new SegmentLoadTracker(state, options, reports);
        this.tiering = new TieringManager(state, tier, allocator, this::executeOrDefer);
        this.reads = new SegmentReadHandler(allocator, connections, state, tiering.fetcher());
        this.merges = new SegmentMergeHandler(state, connections, reads, loads, tiering);
        this.appends = new SegmentAppendHandler(state, connections, loads, reads, tiering);
        this.watches = new TableWatchHandler(tableChanges, memory.pinnedBudget().newShare(memory.pinnedBytes()));
        this.tables = new TableSegmentHandler(state, watches);
        this.attributes = new AttributeCleaner(state);
        this.mirrored = new MirroredSegmentHandler(state, reads, loads);
        registerHandlers();
    }

    @Override
    public void execute(
            SegmentCommand command, ReplyTo<? super SegmentReply> replyTo, Turn<SegmentCommand, SegmentReply> turn) {
        state.trim(EVICTION_CHECKS_PER_COMMAND, turn.committedFrame());
        if (!mirrored.rejectIfMirrored(command, replyTo, turn) && !appends.rejectIfCombined(command, replyTo, turn)) {
            commands.execute(command, replyTo, turn);
        }
    }

    @Override
    public boolean changesManyRows(SegmentCommand command) {
        return command instanceof InternalSegmentCommand.WriteInline
                || command instanceof SegmentCommand.UpdateTableOnce
                || (command instanceof SegmentCommand.TableOperation onTable
                        && onTable.command() instanceof TableCommand.Change);
    }

    /**
     * Reports the name of each segment that grows: at its first write, and then at the first write after each interval.
     * The listener is called like a {@link SegmentLoadListener}.
     */
    public void setWriteListener(long intervalMillis, Consumer<String> listener) {
        loads.setWriteListener(intervalMillis, listener);
    }

    private void registerHandlers() {
        commands.put(SegmentCommand.Create.class, this::create);
        commands.put(
                SegmentCommand.CreateMirrored.class,
                (create, replyTo, turn) -> create(record(create.create(), turn), create.mirror(), replyTo, turn));
        commands.put(SegmentCommand.CreateCombined.class, this::createCombined);
        commands.put(SegmentCommand.CreateTransient.class, this::createTransient);
        commands.put(SegmentCommand.CreateTable.class, tables::create);
        commands.put(
                SegmentCommand.ListTableSegments.class,
                (list, replyTo, turn) -> tables.list(list.scope(), list.after(), false, replyTo, turn));
        commands.put(
                SegmentCommand.ListTables.class,
                (list, replyTo, turn) -> tables.list(list.scope(), list.after(), true, replyTo, turn));
        commands.put(InternalSegmentCommand.ResumeListing.class, tables::resumeListing);
        commands.put(SegmentCommand.Merge.class, merges::merge);
        commands.put(InternalSegmentCommand.MergeEvents.class, merges::mergeEvents);
        commands.put(SegmentCommand.MergeBatch.class, merges::mergeBatch);
        commands.put(SegmentCommand.WorkflowCall.class, this::executeWorkflowCall);

        register(SegmentCommand.Append.class, Kind.BYTES, appends::append);
        register(SegmentCommand.AppendAt.class, Kind.BYTES, appends::appendAt);
        register(SegmentCommand.SetupAppend.class, Kind.BYTES, appends::setUp);
        register(SegmentCommand.Read.class, Kind.BYTES, reads::read);
        register(SegmentCommand.Truncate.class, Kind.BYTES, SegmentsMachine::truncate);
        register(SegmentCommand.Skip.class, Kind.BYTES, mirrored::skip);
        register(SegmentCommand.SkipDamage.class, Kind.BYTES, state.damage()::skip);
        register(
                SegmentCommand.WalkEvents.class,
                Kind.BYTES,
                (segment, walk, replyTo, turn) -> EventWalkStep.execute(segment, state.damage(), walk, replyTo, turn));
        register(SegmentCommand.MarkInvalidEvent.class, Kind.BYTES, state.damage()::markInvalidEvent);
        register(SegmentCommand.ClearInvalidEvents.class, Kind.BYTES, state.damage()::clearInvalidEvents);
        commands.put(
                SegmentCommand.ListSegment.class,
                (list, replyTo, turn) -> turn.reply(replyTo, SegmentQueries.list(state, list.segmentId())));
        register(SegmentCommand.Release.class, Kind.ANY, mirrored::release);
        register(SegmentCommand.ReleaseCombined.class, Kind.BYTES, mirrored::releaseCombined);
        register(SegmentCommand.ClaimTable.class, Kind.TABLE, mirrored::claimTable);
        register(SegmentCommand.MirrorCall.class, Kind.ANY, this::executeMirrorCall);
        registerQuery(SegmentCommand.GetOffsetAtTime.class, Kind.BYTES, SegmentQueries::offsetAtTime);
        registerQuery(SegmentCommand.GetTimeOfOffset.class, Kind.BYTES, SegmentQueries::timeOfOffset);
        registerQuery(SegmentCommand.GetEventBoundary.class, Kind.BYTES, SegmentQueries::eventBoundary);
        registerQuery(SegmentCommand.RenewSession.class, Kind.BYTES, sessions::execute);
        register(SegmentCommand.GetSessionLease.class, Kind.BYTES, sessions::query);
        registerMutation(SegmentCommand.UpdatePolicy.class, Kind.BYTES, this::updatePolicy);

        register(SegmentCommand.TableOperation.class, Kind.TABLE, tables::execute);
        register(SegmentCommand.UpdateTableOnce.class, Kind.TABLE, tables::updateOnce);
        register(SegmentCommand.WatchTable.class, Kind.TABLE, watches::read);
        register(SegmentCommand.DeleteTable.class, Kind.TABLE, tables::delete);

        registerQuery(SegmentCommand.GetInfo.class, Kind.ANY, (segment, get) -> SegmentQueries.info(segment));
        registerQuery(
                SegmentCommand.GetAttribute.class,
                Kind.ANY,
                (segment, get) -> new SegmentReply.Attribute(segment.attribute(get.attribute())));
        registerQuery(SegmentCommand.ListProducerAttributes.class, Kind.BYTES, SegmentQueries::producerAttributes);
        registerMutation(SegmentCommand.UpdateAttribute.class, Kind.ANY, SegmentsMachine::updateAttribute);
        registerMutation(SegmentCommand.Seal.class, Kind.ANY, (segment, seal, replyTo, turn) -> {
            seal(segment, turn);
            turn.reply(replyTo, SegmentReply.Ok.INSTANCE);
        });
        register(SegmentCommand.SealAtLength.class, Kind.BYTES, this::sealAtLength);
        register(SegmentCommand.Delete.class, Kind.ANY, (segment, delete, replyTo, turn) -> {
            delete(segment, turn);
            turn.reply(replyTo, SegmentReply.Ok.INSTANCE);
        });
        register(SegmentCommand.DeleteListed.class, Kind.ANY, (segment, delete, replyTo, turn) -> {
            if (segment.id < delete.nextId()) {
                delete(segment, turn);
            }
            turn.reply(replyTo, SegmentReply.Ok.INSTANCE);
        });

        commands.put(SegmentCommand.Disconnected.class, (disconnected, replyTo, turn) -> {
            disconnect(disconnected.connection(), turn);
            turn.executeAfterDeferred(new InternalSegmentCommand.CleanUpConnection(disconnected.connection()));
        });
        commands.put(
                SegmentCommand.ListDamage.class,
                (list, replyTo, turn) -> turn.replyConfirmed(
                        replyTo,
                        new SegmentReply.DamageList(
                                state.damage().all(), Math.max(0, state.bytes() - state.logBytes()))));
        commands.put(SegmentCommand.Verify.class, tiering::verify);
        commands.put(InternalSegmentCommand.EraseTruncated.class, tiering::eraseTruncated);
        commands.put(
                InternalSegmentCommand.CleanUpConnection.class,
                (cleanUp, replyTo, turn) -> disconnect(cleanUp.connection(), turn));
        commands.put(InternalSegmentCommand.StorageCompleted.class, (completed, replyTo, turn) -> {
            turn.mustSucceed();
            tiering.processCompletions(turn);
        });
        commands.put(InternalSegmentCommand.FrameLoaded.class, (loaded, replyTo, turn) -> {
            turn.mustSucceed();
            tiering.onFrameLoaded(loaded.frame(), turn);
        });
        commands.put(
                InternalSegmentCommand.StorageTask.class,
                (task, replyTo, turn) -> task.task().accept(turn));
        commands.put(
                InternalSegmentCommand.WriteInline.class,
                (write, replyTo, turn) -> write.task().accept(turn));
        commands.put(InternalSegmentCommand.ScanSegments.class, this::scanSegments);
        commands.put(
                InternalSegmentCommand.ExpireAttributes.class,
                (expire, replyTo, turn) -> attributes.expire(expire, turn));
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

    private <C extends SegmentCommand> void register(Class<C> type, Kind kind, SegmentHandler<C> handler) {
        commands.put(type, (command, replyTo, turn) -> {
            Segment segment = state.find(command.segment());
            if (segment == null) {
                turn.replyConfirmed(replyTo, new SegmentReply.NoSuchSegment(command.segment()));
            } else if (kind == Kind.ANY || (kind == Kind.TABLE) == (segment.table != null)) {
                handler.execute(segment, command, replyTo, turn);
            } else {
                String rejection =
                        "segment " + segment.name + (segment.table == null ? " is not a table" : " is a table");
                turn.replyAfter(segment.lastChangeFrame, replyTo, new SegmentReply.BadArgument(rejection));
            }
        });
    }

    private <C extends SegmentCommand> void registerQuery(
            Class<C> type, Kind kind, BiFunction<Segment, C, SegmentReply> query) {
        register(
                type,
                kind,
                (segment, command, replyTo, turn) ->
                        turn.replyAfter(segment.lastChangeFrame, replyTo, query.apply(segment, command)));
    }

    /** Registers a handler for a command that is rejected on sealed segments. */
    private <C extends SegmentCommand> void registerMutation(Class<C> type, Kind kind, SegmentHandler<C> handler) {
        register(type, kind, (segment, command, replyTo, turn) -> {
            if (segment.sealed) {
                turn.replyAfter(segment.lastChangeFrame, replyTo, new SegmentReply.Sealed(segment.name));
            } else {
                handler.execute(segment, command, replyTo, turn);
            }
        });
    }

    private void disconnect(long connection, Turn<SegmentCommand, SegmentReply> turn) {
        tiering.fetcher().disconnect(connection);
        for (Segment segment : connections.disconnect(connection)) {
            delete(segment, turn);
        }
    }

    /**
     * Executes a read within another command's turn. If the read needs unloaded rows or fails, it is retried in a
     * separate turn, where a failure cannot affect other commands.
     */
    private void executeOrDefer(
            SegmentCommand command, ReplyTo<? super SegmentReply> replyTo, Turn<SegmentCommand, SegmentReply> turn) {
        try {
            commands.execute(command, replyTo, turn);
        } catch (RuntimeException | Error e) {
            turn.executeLater(command, replyTo);
        }
    }

    private void scanSegments(
            InternalSegmentCommand.ScanSegments scan,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        if (!state.dirtySegments().write(scan.changes())) {
            turn.executeLater(scan, replyTo);
            return;
        }
        SegmentRows.ScanResult marked = state.rows().nextMarked(scan.from(), scan.marks());
        Segment segment = marked.segment() == 0 ? null : state.find(marked.segment());
        if (segment == null) {
            // The segment may have been removed since it was marked.

        } else if (segment.isTransient && (segment.bindings == null || segment.bindings.owner == null)) {
            delete(segment, turn);
        } else {
            tiering.onSegmentScanned(segment, turn);
            state.onScanned(segment);
        }
        if (scan.marks() == TieringManager.MARKS && (marked.next() == 0 || tiering.isFull())) {
            tiering.finishScan(marked.next() == 0 ? 0 : Math.max(marked.segment(), scan.from()));
        } else if (marked.next() > 0) {
            turn.executeLater(
                    new InternalSegmentCommand.ScanSegments(marked.next(), scan.marks(), scan.changes()), replyTo);
        }
    }

    /** Executes a workflow command unless it is stale. */
    private void executeWorkflowCall(
            SegmentCommand.WorkflowCall call,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        CallStamp stamp = call.stamp();
        int slot = Slots.of(call.segment());
        if (state.calls().isOutdated(slot, stamp)) {
            turn.replyConfirmed(replyTo, new SegmentReply.Outdated());
            return;
        }
        // A deletion leaves a mark, so without one there is nothing for a creation to supersede.
        boolean supersedes = supersedesEarlierCalls(call.command())
                || (mayReuseName(call.command()) && state.calls().hasMark(slot, stamp));
        if (supersedes && state.calls().isAhead(slot, stamp)) {
            merges.requireLoaded(call.command());
            new SegmentRecord.CallerProgress(slot, stamp.caller(), stamp.owner(), stamp.progress()).logTo(turn);
        }
        // Skip eviction here, so that the segments loaded before the record was logged stay in memory.
        commands.execute(call.command(), replyTo, new ConfirmedTurn<>(turn));
    }

    /** Returns whether a delayed earlier command from the same workflow could undo this one. */
    private static boolean supersedesEarlierCalls(SegmentCommand command) {
        return command instanceof SegmentCommand.Delete
                || command instanceof SegmentCommand.Merge
                || command instanceof SegmentCommand.MergeBatch
                || command instanceof SegmentCommand.UpdatePolicy;
    }

    /** A mirrored stream has its source's segment numbers, even if a deleted stream of the same name has used them. */
    private static boolean mayReuseName(SegmentCommand command) {
        return command instanceof SegmentCommand.CreateMirrored
                || command instanceof SegmentCommand.CreateCombined
                || (command instanceof SegmentCommand.Create && !SegmentName.isTransactionSegment(command.segment()));
    }

    private void seal(Segment segment, Turn<SegmentCommand, SegmentReply> turn) {
        new SegmentRecord.Seal(segment.id, turn.now()).logTo(turn);
        loads.removeMeter(segment);
        reads.wake(segment, turn);
    }

    private void sealAtLength(
            Segment segment,
            SegmentCommand.SealAtLength command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        if (!segment.sealed && segment.length == command.length()) {
            seal(segment, turn);
        }
        turn.reply(replyTo, SegmentQueries.info(segment));
    }

    private void updatePolicy(
            Segment segment,
            SegmentCommand.UpdatePolicy command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        new SegmentRecord.SetPolicy(segment.id, turn.now(), command.scaleType(), command.targetRate()).logTo(turn);
        loads.onPolicyChanged(segment, turn.now());
        turn.reply(replyTo, SegmentReply.Ok.INSTANCE);
    }

    private void create(
            SegmentCommand.Create command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        create(record(command, turn), null, replyTo, turn);
    }

    private void createCombined(
            SegmentCommand.CreateCombined command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        SegmentRecord.Create record = record(command.create(), turn);
        if (checkNameAvailable(record.name(), state, replyTo, turn)) {
            record.logTo(turn);
            new SegmentRecord.SetCombination(record.segment(), command.copyTarget()).logTo(turn);
            turn.reply(replyTo, SegmentReply.Ok.INSTANCE);
        }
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
        String rejection = connections.rejectionReason();
        if (rejection != null) {
            turn.reply(replyTo, new SegmentReply.BadArgument(rejection));
            return;
        }
        String name = command.segment();
        if (create(new SegmentRecord.Create(state.nextId(), turn.now(), true, 0, 0, 0, name), null, replyTo, turn)) {
            Segment created = state.find(name);
            if (created != null) {
                connections.bindTransient(created, command.connection());
            }
        }
    }

    private boolean create(
            SegmentRecord.Create record,
            @Nullable UUID mirror,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        if (!checkNameAvailable(record.name(), state, replyTo, turn)) {
            return false;
        }
        record.logTo(turn);
        if (mirror != null) {
            new SegmentRecord.SetMirror(record.segment(), mirror).logTo(turn);
        }
        Segment created = state.find(record.name());
        if (created != null) {
            loads.onPolicyChanged(created, turn.now());
        }
        turn.reply(replyTo, SegmentReply.Ok.INSTANCE);
        return true;
    }

    /** Returns whether a segment with this name can be created. If not, sends the rejection. */
    static boolean checkNameAvailable(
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
        if (id.getMostSignificantBits() == Segment.RESERVED_ID_PREFIX) {
            turn.reply(replyTo, new SegmentReply.BadArgument("attribute " + id + " is reserved for the server"));
        } else if (segment.attribute(id) != command.expected()) {
            turn.replyAfter(segment.lastChangeFrame, replyTo, new SegmentReply.AttributeUpdated(false));
        } else {
            new SegmentRecord.SetAttribute(
                            segment.id,
                            turn.now(),
                            id.getMostSignificantBits(),
                            id.getLeastSignificantBits(),
                            command.value())
                    .logTo(turn);
            if (command.expected() == SegmentCommand.NO_VALUE) {
                AttributeCleaner.onNewAttribute(segment, id, turn);
            }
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
            String rejection = "segment " + segment.name + " cannot be truncated: abort its transaction instead";
            turn.reply(replyTo, new SegmentReply.BadArgument(rejection));
            return;
        }
        long offset = command.offset();
        if (offset < segment.startOffset || offset > segment.length) {
            turn.replyAfter(segment.lastChangeFrame, replyTo, new SegmentReply.Truncated(segment.startOffset));
            return;
        }
        if (offset > segment.startOffset) {
            new SegmentRecord.Truncate(segment.id, turn.now(), offset).logTo(turn);
        }
        turn.replyAfter(segment.lastChangeFrame, replyTo, SegmentReply.Ok.INSTANCE);
    }

    private void executeMirrorCall(
            Segment segment,
            SegmentCommand.MirrorCall call,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        if (!call.mirror().equals(segment.mirror)) {
            turn.replyAfter(segment.lastChangeFrame, replyTo, MirroredSegmentHandler.notOwned(segment));
        } else if (call.command() instanceof SegmentCommand.UpdateAttribute update) {
            updateAttribute(segment, update, replyTo, turn);
        } else {
            commands.execute(call.command(), replyTo, turn);
        }
    }

    private void delete(Segment segment, Turn<SegmentCommand, SegmentReply> turn) {
        new SegmentRecord.Delete(segment.id, turn.now()).logTo(turn);
        loads.removeMeter(segment);
        tiering.onSegmentRemoved(segment, turn);
        reads.rejectAll(segment, turn);
        watches.wake(segment, turn);
        connections.detach(segment);
    }

    @Override
    public void apply(int type, ByteBuf body, long frame, int offset) {
        state.apply(type, body, frame, offset);
    }

    @Override
    public void checkRowsLoaded(int type, ByteBuf body) {
        state.requireLoaded(type, body);
    }

    @Override
    public LayeredState rows() {
        return state.rowStore();
    }

    @Override
    public void trim() {
        state.trimAll();
    }

    @Override
    public boolean writeRows() {
        return state.dirtySegments().prepareCheckpoint();
    }

    @Override
    public void snapshot(ByteBuf out) {
        state.dirtySegments().writeAll();
        SegmentsSnapshotFormat.write(state, out);
    }

    @Override
    public void restore(ByteBuf in) {
        SegmentsSnapshotFormat.read(in, state);
    }

    /**
     * Resumes work left by previous owners: flushes log data to long-term storage, and deletes transient segments,
     * whose connections did not survive the owner change.
     */
    @Override
    public void recovered(Turn<SegmentCommand, SegmentReply> turn) {
        state.cache().onRecovered(turn.now());
        loads.onRecovered(turn.now());
        attributes.onRecovered(turn.now());
        tiering.onRecovered(turn);
        turn.executeLater(
                new InternalSegmentCommand.ScanSegments(
                        1, SegmentRows.TRANSIENT, state.dirtySegments().lastSequence()),
                ReplyTo.none());
    }

    @Override
    public void tick(Turn<SegmentCommand, SegmentReply> turn) {
        state.cache().tick(turn.now());
        state.trim(EVICTION_CHECKS_PER_TICK, turn.committedFrame());
        sessions.tick(turn.now());
        loads.tick(turn);
        watches.tick(turn);
        tiering.tick(turn);
    }

    @Override
    public long oldestFrame() {
        return state.oldestFrame();
    }

    @Override
    public boolean pollLayoutChange() {
        return state.chunks().pollLayoutChange();
    }

    @Override
    public boolean pollCheckpointRequest() {
        return tiering.pollCheckpointRequest();
    }

    @Override
    public void discard(SegmentReply reply) {
        if (reply instanceof SegmentReply.Data data) {
            data.data().release();
        }
    }

    @Override
    public void lost(String reason) {
        cacheShare.close();
        try {
            connections.onPartitionLost(reason);
            watches.onPartitionLost(reason);
        } finally {
            tiering.onPartitionLost(reason);
        }
    }

    SegmentsState state() {
        return state;
    }

    /** Returns the number of segments in memory. */
    public int cachedSegmentCount() {
        return state.cachedCount();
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
