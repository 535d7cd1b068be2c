/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.codecs.name.Slots;
import io.headrace.engine.calls.CallStamp;
import io.headrace.engine.dispatch.CommandTable;
import io.headrace.engine.log.LogException;
import io.headrace.engine.partition.NodeBudget;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.StateMachine;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.state.LayeredState;
import io.headrace.engine.streams.Row.CallerRow;
import io.headrace.engine.streams.Row.OwnerRow;
import io.headrace.engine.streams.Work.Subject;
import io.headrace.engine.streams.api.InternalCommand;
import io.headrace.engine.streams.api.SegmentCallSender;
import io.headrace.engine.streams.api.StreamCallSender;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamsBudgets;
import io.headrace.engine.streams.api.StreamsOptions;
import io.netty.buffer.ByteBuf;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The controller state machine, which executes {@link StreamCommand}s. Simple commands update rows and reply.
 * Long-running commands are stored as work items, which call other partitions once they are durable and reply on
 * completion. Scale, commit and abort reply earlier, as soon as the decision is logged. At most one work item runs per
 * stream; other changes are queued.
 *
 * <p>Query replies are confirmed through the log. A fenced owner may lack the latest epoch, and a writer that receives
 * an empty successor list would treat the stream as sealed.
 */
public final class StreamsMachine implements StateMachine<StreamCommand, StreamReply> {
    private static final int SNAPSHOT_VERSION = 1;

    /** Maximum number of streams considered for eviction per command. */
    private static final int EVICTION_CHECKS_PER_COMMAND = 16;

    /** Maximum number of streams considered for eviction per tick. */
    private static final int EVICTION_CHECKS_PER_TICK = 512;

    private final CommandTable<StreamCommand, StreamReply, StreamsContext> commands =
            new CommandTable<>(StreamCommand.class);
    private final StreamsOptions options;
    private final StreamsState state = new StreamsState();

    /**
     * Size of the latest snapshot, used to presize the buffer. Growing the buffer incrementally takes longer than
     * encoding the rows.
     */
    private int snapshotBytes;

    // In-memory state of the current partition owner; not persisted.
    private final WorkflowRunner workflows;
    private final WaiterRegistry waiters;
    private final HeapQuota quota;
    private final NodeBudget.Share cacheShare;
    private final CheckScheduler checks;
    private Supplier<Optional<String>> diskShortage = Optional::empty;
    private BooleanSupplier isUpgraded = () -> false;
    private final Set<Subject> released = new LinkedHashSet<>();
    private final Set<StreamName> committedLast = new HashSet<>();

    private final ScopeLifecycle scopes = new ScopeLifecycle();
    private final StreamCreation creation = new StreamCreation();
    private final StreamQueryHandler queries = new StreamQueryHandler();
    private final StreamUpdate update = new StreamUpdate();
    private final WatermarkEmission emission = new WatermarkEmission();
    private final HistoryExpiry expiry = new HistoryExpiry(emission);
    private final StreamTruncation truncation = new StreamTruncation(expiry);
    private final StreamTermination termination = new StreamTermination();
    private final ScaleWorkflow scale = new ScaleWorkflow();
    private final AutoScaler autoScaling;
    private final TransactionCoordinator transactions;
    private final PreparedTransactionManager prepared;
    private final TransactionCommit commit;

    private final WatermarkCoordinator watermarks;
    private final RetentionManager retention;
    private final EmptyStreamExpiry emptyStreams = new EmptyStreamExpiry();
    private final ReaderGroupLifecycle groups = new ReaderGroupLifecycle();
    private final SubscriptionManager subscriptions = new SubscriptionManager();
    private final SubscriptionRenewal renewal = new SubscriptionRenewal();
    private final KeyValueTableLifecycle tables = new KeyValueTableLifecycle();
    private final TimeQueryHandler times = new TimeQueryHandler();
    private final MirroredStreamHandler mirroring = new MirroredStreamHandler();

    /** Creates a state machine that has {@link StreamsOptions#heapBytes} to itself. */
    public StreamsMachine(
            StreamsOptions options,
            SegmentCallSender segments,
            StreamCallSender streams,
            Consumer<StreamCommand> self) {
        this(options, StreamsBudgets.of(options.heapBytes()), segments, streams, self);
    }

    /**
     * Creates a state machine with empty state.
     *
     * @param budgets the heap shared with the node's other partitions, used instead of {@link StreamsOptions#heapBytes}
     * @param segments sends commands to {@code segments} partitions
     * @param streams sends commands to {@code streams} partitions, including this one
     * @param self submits a command to this partition without expecting a reply. May be called from any thread and must
     *     not execute the command synchronously. Commands submitted after the partition has closed are dropped
     */
    public StreamsMachine(
            StreamsOptions options,
            StreamsBudgets budgets,
            SegmentCallSender segments,
            StreamCallSender streams,
            Consumer<StreamCommand> self) {
        this.options = options;
        this.workflows = new WorkflowRunner(segments, streams, self, options);
        this.waiters = WaiterRegistry.failing(options.waitMillis());
        this.quota = new HeapQuota(state.usage, options.partition(), budgets);
        this.cacheShare = budgets.cache().newShare();
        this.checks = new CheckScheduler(options.retentionMillis());
        this.autoScaling = new AutoScaler(options.scaling());
        this.transactions = new TransactionCoordinator(options);
        this.prepared = new PreparedTransactionManager(transactions);
        this.watermarks = new WatermarkCoordinator(options, emission);
        this.commit = new TransactionCommit(transactions, watermarks);
        this.retention = new RetentionManager(options);
        registerCommands();
        registerInternalCommands();
        commands.check();
        registerWorkflows();
    }

    @Override
    public void execute(
            StreamCommand command, ReplyTo<? super StreamReply> replyTo, Turn<StreamCommand, StreamReply> turn) {
        StreamsContext c = context(turn);
        evict(EVICTION_CHECKS_PER_COMMAND, turn.now());
        StreamName stream = streamOf(command);
        if (stream != null) {
            state.cache.load(stream);
        }
        // Workflow calls are wrapped in an internal command and bypass these checks.
        if (!mirroring.rejectIfMirrored(command, replyTo, c)
                && !CombinedStreamManager.rejectIfCombined(command, replyTo, c)
                && !creation.awaitMark(command, replyTo, c)) {
            commands.execute(command, replyTo, c);
        }
        runReady(c);
    }

    private static @Nullable StreamName streamOf(StreamCommand command) {
        if (command instanceof InternalCommand.WorkflowCall call) {
            return streamOf(call.command());
        } else if (command instanceof InternalCommand.AboutStream internal) {
            return internal.stream();
        }
        return command instanceof StreamCommand.OfStream target ? target.stream() : null;
    }

    private void evict(int maxStreams, long now) {
        state.cache.setTime(now);
        state.cache.trim(cacheShare, maxStreams, workflows::usesEntry, autoScaling::onEvicted);
    }

    /** Rejects new user streams while a supplier, which runs on the event loop, describes a lack of disk space. */
    public void setDiskShortage(Supplier<Optional<String>> shortage) {
        diskShortage = shortage;
    }

    /**
     * Enables what needs version 0.5.0 on all nodes, while a supplier on the event loop confirms it: new row types, and the
     * {@link StreamConfiguration#WHOLE_EVENTS_TAG} on new streams of records.
     */
    public void setUpgraded(BooleanSupplier condition) {
        isUpgraded = condition;
    }

    /**
     * Lets a scope's deletion reach every {@code segments} partition. The default suits a single partition.
     *
     * @param routingNames for each partition, a segment name that it owns, which need not exist
     */
    public void setSegmentsPartitions(List<String> routingNames) {
        scopes.setSegmentsPartitions(routingNames);
    }

    /** Returns a view of the segments that this state refers to, for offline repair. */
    public SegmentInventory inventory(SegmentInventory.RowReader reader) {
        return new SegmentInventory(state, reader, this::trim);
    }

    StreamsState state() {
        return state;
    }

    private StreamsContext context(Turn<StreamCommand, StreamReply> turn) {
        return new StreamsContext(turn, state, workflows, waiters, quota, checks, released, diskShortage, isUpgraded);
    }

    private void registerCommands() {
        queries.addTo(commands);
        commands.put(StreamCommand.CreateScope.class, scopes::create);
        commands.put(StreamCommand.DeleteScope.class, scopes::delete);
        commands.put(StreamCommand.DeleteScopeRecursive.class, scopes::deleteRecursive);
        commands.put(StreamCommand.CheckScopeExists.class, scopes::exists);
        commands.put(StreamCommand.ConfigureScope.class, scopes::configure);
        commands.put(StreamCommand.ConfigureCombinedScope.class, CombinedStreamManager::configure);
        commands.put(StreamCommand.MirrorScope.class, MirroredScopeHandler::store);
        commands.put(StreamCommand.ReleaseScope.class, MirroredScopeHandler::release);
        commands.put(StreamCommand.DescribeScope.class, scopes::describe);
        commands.put(StreamCommand.ListScopes.class, scopes::list);
        commands.put(StreamCommand.ListStreams.class, scopes::listStreams);
        commands.put(StreamCommand.ListStreamsForTag.class, scopes::listForTag);
        commands.put(StreamCommand.ListTables.class, scopes::listTables);
        commands.put(StreamCommand.CreateReaderGroup.class, groups::create);
        commands.put(StreamCommand.GetReaderGroup.class, groups::get);
        commands.put(StreamCommand.ListReaderGroups.class, groups::list);
        commands.put(StreamCommand.UpdateReaderGroup.class, groups::update);
        commands.put(StreamCommand.DeleteReaderGroup.class, groups::delete);
        commands.put(StreamCommand.MirrorStream.class, mirroring::mirror);
        commands.put(StreamCommand.GetMirror.class, mirroring::get);
        commands.put(StreamCommand.MirrorReaderGroup.class, groups::mirror);
        commands.put(StreamCommand.CreateTable.class, tables::create);
        commands.put(StreamCommand.GetTableConfiguration.class, tables::configuration);
        commands.put(StreamCommand.GetTableSegments.class, tables::segments);
        commands.put(StreamCommand.DeleteTable.class, tables::delete);
        commands.put(StreamCommand.GetCutAtTime.class, times::handle);
        commands.put(StreamCommand.GetTimesOfCut.class, times::handle);
        commands.put(StreamCommand.GetEventsFrom.class, times::handle);
        commands.put(StreamCommand.CreateStream.class, creation::create);
        commands.put(StreamCommand.CreateStreamOnAppend.class, creation::createOnAppend);
        commands.put(StreamCommand.UpdateStream.class, update::update);
        commands.put(StreamCommand.TruncateStream.class, truncation::truncate);
        commands.put(StreamCommand.SealStream.class, termination::seal);
        commands.put(StreamCommand.DeleteStream.class, termination::delete);
        commands.put(StreamCommand.Scale.class, scale::scale);
        commands.put(StreamCommand.CheckScale.class, scale::check);
        commands.put(StreamCommand.GetScaling.class, autoScaling::describe);
        commands.put(StreamCommand.CreateTransaction.class, transactions::create);
        commands.put(StreamCommand.PingTransaction.class, transactions::ping);
        commands.put(StreamCommand.CommitTransaction.class, transactions::commit);
        commands.put(StreamCommand.AbortTransaction.class, transactions::abort);
        commands.put(StreamCommand.GetTransactionState.class, transactions::state);
        commands.put(StreamCommand.ListCompletedTransactions.class, transactions::list);
        commands.put(StreamCommand.ListOpenTransactions.class, transactions::listOpen);
        commands.put(StreamCommand.PrepareTransaction.class, prepared::prepare);
        commands.put(StreamCommand.CommitTransactions.class, prepared::commit);
        commands.put(StreamCommand.AbortTransactions.class, prepared::abort);
        commands.put(StreamCommand.NoteTimestamp.class, watermarks::noteTimestamp);
        commands.put(StreamCommand.RemoveWriter.class, watermarks::removeWriter);
        commands.put(StreamCommand.GetFinalCut.class, subscriptions::finalCut);
        commands.put(StreamCommand.ListSubscribers.class, subscriptions::list);
        commands.put(StreamCommand.UpdateSubscriberCut.class, subscriptions::update);
    }

    private void registerInternalCommands() {
        commands.put(InternalCommand.EnsureStream.class, creation::ensure);
        commands.put(InternalCommand.AddSubscriber.class, subscriptions::add);
        commands.put(InternalCommand.RemoveSubscriber.class, subscriptions::remove);
        commands.put(InternalCommand.ReportLoad.class, autoScaling::onLoadReport);
        commands.put(InternalCommand.ReportWrite.class, RetentionManager::onWriteReport);
        commands.put(InternalCommand.CheckDueStreams.class, (check, replyTo, c) -> checkDueStreams(c));
        commands.put(InternalCommand.EraseDeletedNames.class, DeletedNameEraser::erase);
        commands.put(InternalCommand.WorkflowCall.class, this::executeCall);
        commands.put(InternalCommand.CallDone.class, (done, replyTo, c) -> {
            c.turn().mustSucceed();
            workflows.onCallDone(done, c);
        });
    }

    private void registerWorkflows() {
        workflows.register(Work.CreateStream.class, creation);
        workflows.register(Work.UpdateStream.class, update);
        workflows.register(Work.ResplitStream.class, update);
        workflows.register(Work.VerifyCut.class, truncation);
        workflows.register(Work.TruncateStream.class, truncation);
        workflows.register(Work.DeleteExpired.class, expiry);
        workflows.register(Work.SealStream.class, termination);
        workflows.register(Work.DeleteStream.class, termination);
        workflows.register(Work.DeleteIfEmpty.class, emptyStreams);
        workflows.register(Work.ScaleStream.class, scale);
        workflows.register(Work.Commit.class, commit);
        workflows.register(Work.AdvanceStream.class, mirroring);
        workflows.register(Work.SkipData.class, mirroring);
        workflows.register(Work.ReleaseStream.class, mirroring);
        workflows.register(Work.DeleteScope.class, scopes);
        workflows.register(Work.CreateTable.class, tables);
        workflows.register(Work.DeleteTable.class, tables);
        workflows.register(Work.CreateGroup.class, groups);
        workflows.register(Work.UpdateGroup.class, groups);
        workflows.register(Work.DeleteGroup.class, groups);
        workflows.registerTransient(Subject.OfTransaction.class, transactions);
        workflows.registerTransient(Subject.OfSample.class, retention);
        workflows.registerTransient(Subject.OfMark.class, emission);
        workflows.registerTransient(Subject.OfTimeQuery.class, times);
        workflows.registerTransient(Subject.OfSubscriptions.class, renewal);
        workflows.check();
    }

    /** Executes a workflow call unless it is outdated. */
    private void executeCall(
            InternalCommand.WorkflowCall called, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        CallStamp stamp = called.stamp();
        int slot = Slots.ofScope(called.scope());
        boolean isSelfCall = stamp.caller() == options.partition();
        if (isSelfCall
                ? !workflows.isInFlight(stamp, called.command())
                : state.calls().isOutdated(slot, stamp)) {
            c.reply(replyTo, StreamReply.Outdated.INSTANCE);
            return;
        }
        if (!isSelfCall && state.calls().isAhead(slot, stamp)) {
            c.put(new CallerRow(slot, stamp.caller(), stamp.owner(), stamp.progress()));
        }
        commands.execute(called.command(), replyTo, c);
    }

    private void checkDueStreams(StreamsContext c) {
        for (StreamName name : checks.beginDueChecks(c)) {
            StreamData stream = Objects.requireNonNull(state.stream(name));
            autoScaling.check(stream, c);
            emptyStreams.check(stream, c);
            retention.check(name, c);
        }
    }

    /** Runs everything unblocked in this turn: queued commands, pending work and steps without calls. */
    private void runReady(StreamsContext c) {
        do {
            while (!released.isEmpty()) {
                Subject subject = released.iterator().next();
                released.remove(subject);
                proceed(subject, c);
            }
        } while (workflows.runNext(c) || !released.isEmpty());
    }

    /**
     * Starts a subject's pending operations unless work is in progress. On a stream, commits alternate with other
     * changes.
     */
    private void proceed(Subject subject, StreamsContext c) {
        if (!(subject instanceof Subject.OfStream key)) {
            executeQueue(subject, c);
            return;
        }
        StreamData stream = state.stream(key.stream());
        if (stream != null && stream.work != null) {
            // A commit was requested during other work. It starts when that work completes.
            return;
        }
        if (stream != null) {
            RetentionManager.onChanged(key.stream(), c);
            emptyStreams.schedule(stream, c);
        }
        boolean wasCommit = committedLast.remove(key.stream());
        if (stream != null && !wasCommit && beginCommit(stream, c)) {
            return;
        }
        if (stream == null || !stream.isBusy()) {
            executeQueue(subject, c);
        }
        retention.proceed(key.stream(), c);
        stream = state.stream(key.stream());
        if (stream != null) {
            autoScaling.proceed(stream, c);
        }
        if (stream == null || beginCommit(stream, c)) {
            return;
        }
        termination.proceed(stream, transactions, c);
    }

    private boolean beginCommit(StreamData stream, StreamsContext c) {
        if (!commit.begin(stream, c)) {
            return false;
        }
        committedLast.add(stream.name());
        return true;
    }

    /** Executes a subject's queued commands until one starts new work. Re-queued commands wait for a later pass. */
    private void executeQueue(Subject subject, StreamsContext c) {
        for (int remaining = waiters.queued(subject); remaining > 0 && state.work(subject) == null; remaining--) {
            WaiterRegistry.QueuedCommand queued = waiters.take(subject);
            c.turn().setCaller(queued.replyTo());
            commands.execute(queued.command(), queued.replyTo(), c);
        }
    }

    @Override
    public void apply(int type, ByteBuf body, long frame, int offset) {
        if (type != RowCodec.PUT && type != RowCodec.REMOVE) {
            throw LogException.newerFormat("unknown record type " + type);
        }
        Row row = RowCodec.read(body);
        if (body.isReadable()) {
            throw corrupt(body.readableBytes() + " trailing bytes after " + row);
        }
        if (type == RowCodec.PUT) {
            state.put(row);
        } else {
            state.remove(row);
        }
    }

    @Override
    public void checkRowsLoaded(int type, ByteBuf body) {
        StreamName stream;
        try {
            stream = Row.streamOf(RowCodec.read(body));
        } catch (LogException e) {
            // Recovery reports the record when it applies it.
            return;
        }
        if (stream != null) {
            state.cache.requireLoaded(List.of(stream));
        }
    }

    @Override
    public LayeredState rows() {
        return state.keyed;
    }

    @Override
    public boolean changesManyRows(StreamCommand command) {
        return command instanceof StreamCommand.CreateStream
                || command instanceof StreamCommand.CreateStreamOnAppend
                || command instanceof InternalCommand.CheckDueStreams;
    }

    @Override
    public void trim() {
        evict(Integer.MAX_VALUE, 0);
    }

    @Override
    public boolean writeRows() {
        return state.cache.prepareCheckpoint();
    }

    private static LogException corrupt(String message) {
        return new LogException(LogException.Kind.CORRUPT, message);
    }

    /** Writes a version byte followed by all rows except those of idle streams. */
    @Override
    public void snapshot(ByteBuf out) {
        state.cache.writeAll();
        int start = out.writerIndex();
        out.ensureWritable(snapshotBytes);
        out.writeByte(SNAPSHOT_VERSION);
        state.forEachRow(row -> RowCodec.write(out, row));
        snapshotBytes = out.writerIndex() - start;
    }

    @Override
    public void restore(ByteBuf in) {
        snapshotBytes = in.readableBytes();
        int version = in.readUnsignedByte();
        if (version != SNAPSHOT_VERSION) {
            throw LogException.newerFormat(
                    "unsupported snapshot version " + version + ", expected " + SNAPSHOT_VERSION);
        }
        while (in.isReadable()) {
            state.put(RowCodec.read(in));
        }
    }

    @Override
    public void recovered(Turn<StreamCommand, StreamReply> turn) {
        StreamsContext c = context(turn);
        // The epoch is stored outside the log, so owner numbers stay unique even if the log tail is lost.
        c.put(new OwnerRow(Math.max(state.owner() + 1, turn.epoch())));
        if (state.cache.isRestoring()) {
            c.put(new Row.PagingRow());
        }
        workflows.initialize(state.owner(), turn.random().nextLong() >>> 2);
        scopes.createSystemScope(options, c);
        checks.recovered(c.now());
        for (ScopeData scope : state.scopes.values()) {
            String name = scope.row.scope();
            if (scope.work != null) {
                workflows.start(new Subject.OfScope(name));
            }
            scope.groupWork.keySet().forEach(g -> workflows.start(new Subject.OfGroup(name, g)));
            renewal.recovered(scope, c);
            scope.tableWork.keySet().forEach(t -> workflows.start(new Subject.OfTable(name, t)));
        }
        for (StreamData stream : state.cache.residentStreams()) {
            transactions.recovered(stream, c);
            emission.recovered(stream, c);
            watermarks.recovered(stream, c);
            autoScaling.recovered(stream, c);
            if (stream.work == null) {
                released.add(new Subject.OfStream(stream.name()));
            } else {
                workflows.start(new Subject.OfStream(stream.name()));
            }
        }
        runReady(c);
    }

    @Override
    public void tick(Turn<StreamCommand, StreamReply> turn) {
        StreamsContext c = context(turn);
        evict(EVICTION_CHECKS_PER_TICK, turn.now());
        quota.report(state.completed.bytes());
        waiters.tick(turn);
        transactions.tick(c);
        commit.tick(c);
        checks.tick(c);
        watermarks.tick(c);
        workflows.tick(c);
        autoScaling.tick(c);
        runReady(c);
    }

    @Override
    public double heapUsage() {
        return quota.utilization();
    }

    /** Returns {@link Long#MAX_VALUE}: rows are copied out of the log, so no frames need to be retained. */
    @Override
    public long oldestFrame() {
        return Long.MAX_VALUE;
    }

    @Override
    public boolean pollLayoutChange() {
        return state.pollLayoutChange();
    }

    @Override
    public void lost(String reason) {
        quota.close();
        cacheShare.close();
        waiters.onPartitionLost(reason);
        transactions.onPartitionLost(reason);
    }
}
