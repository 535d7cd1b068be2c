/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.codecs.name.Slots;
import io.headrace.engine.calls.CallStamp;
import io.headrace.engine.dispatch.CommandTable;
import io.headrace.engine.log.LogException;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.StateMachine;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.streams.Row.CallerRow;
import io.headrace.engine.streams.Row.OwnerRow;
import io.headrace.engine.streams.Work.Subject;
import io.headrace.engine.streams.api.InternalCommand;
import io.headrace.engine.streams.api.SegmentCalls;
import io.headrace.engine.streams.api.StreamCalls;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamsOptions;
import io.netty.buffer.ByteBuf;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Consumer;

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

    private final CommandTable<StreamCommand, StreamReply, Context> commands = new CommandTable<>(StreamCommand.class);
    private final StreamsOptions options;
    private final State state = new State();

    /**
     * Size of the latest snapshot, used to presize the buffer. Growing the buffer incrementally takes longer than
     * encoding the rows.
     */
    private int snapshotBytes;

    // In-memory state of the current partition owner; not persisted.
    private final Workflows workflows;
    private final Waiters waiters;
    private final HeapQuota quota;
    private final Set<Subject> released = new LinkedHashSet<>();
    private final Set<StreamName> committedLast = new HashSet<>();

    private final Scopes scopes = new Scopes();
    private final StreamCreation creation = new StreamCreation();
    private final StreamQueries queries = new StreamQueries();
    private final StreamUpdate update = new StreamUpdate();
    private final StreamTruncation truncation = new StreamTruncation();
    private final StreamEnd end = new StreamEnd();
    private final Scale scale = new Scale();
    private final AutoScaling autoScaling;
    private final Transactions transactions;
    private final PreparedTransactions prepared;
    private final TransactionCommit commit;
    private final WatermarkEmission emission = new WatermarkEmission();
    private final Watermarks watermarks;
    private final Retention retention;
    private final GroupLifecycle groups = new GroupLifecycle();
    private final Subscriptions subscriptions = new Subscriptions();
    private final SubscriptionRenewal renewal = new SubscriptionRenewal();
    private final KeyValueTables tables = new KeyValueTables();
    private final TimeQueries times = new TimeQueries();
    private final Mirroring mirroring = new Mirroring();

    /**
     * Creates a state machine with empty state.
     *
     * @param segments sends commands to {@code segments} partitions
     * @param streams sends commands to {@code streams} partitions, including this one
     * @param self submits a command to this partition without expecting a reply. May be called from any thread and must
     *     not execute the command synchronously. Commands submitted after the partition has closed are dropped
     */
    public StreamsMachine(
            StreamsOptions options, SegmentCalls segments, StreamCalls streams, Consumer<StreamCommand> self) {
        this.options = options;
        this.workflows = new Workflows(segments, streams, self, options);
        this.waiters = Waiters.failing(options.waitMillis());
        this.quota = new HeapQuota(state.size, options);
        this.autoScaling = new AutoScaling(options.scaling());
        this.transactions = new Transactions(options);
        this.prepared = new PreparedTransactions(transactions);
        this.watermarks = new Watermarks(options, emission);
        this.commit = new TransactionCommit(transactions, watermarks);
        this.retention = new Retention(options);
        addCommands();
        addWorkflows();
    }

    @Override
    public void execute(
            StreamCommand command, ReplyTo<? super StreamReply> replyTo, Turn<StreamCommand, StreamReply> turn) {
        Context c = context(turn);
        // Workflow calls are wrapped in an internal command and bypass this check.
        if (!mirroring.refuses(command, replyTo, c)) {
            commands.execute(command, replyTo, c);
        }
        runReady(c);
    }

    /** Returns a view of the segments that this state refers to, for offline repair. */
    public SegmentInventory inventory() {
        return new SegmentInventory(state);
    }

    private Context context(Turn<StreamCommand, StreamReply> turn) {
        return new Context(turn, state, workflows, waiters, quota, released);
    }

    private void addCommands() {
        queries.addTo(commands);
        commands.put(StreamCommand.CreateScope.class, scopes::create);
        commands.put(StreamCommand.DeleteScope.class, scopes::delete);
        commands.put(StreamCommand.DeleteScopeRecursive.class, scopes::deleteRecursive);
        commands.put(StreamCommand.CheckScopeExists.class, scopes::exists);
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
        commands.put(StreamCommand.GetCutAtTime.class, times::ask);
        commands.put(StreamCommand.GetTimesOfCut.class, times::ask);
        commands.put(StreamCommand.GetEventsFrom.class, times::ask);
        commands.put(StreamCommand.CreateStream.class, creation::create);
        commands.put(StreamCommand.UpdateStream.class, update::update);
        commands.put(StreamCommand.TruncateStream.class, truncation::truncate);
        commands.put(StreamCommand.SealStream.class, end::seal);
        commands.put(StreamCommand.DeleteStream.class, end::delete);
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
        commands.put(StreamCommand.NoteTimestamp.class, watermarks::note);
        commands.put(StreamCommand.RemoveWriter.class, watermarks::removeWriter);
        commands.put(StreamCommand.ListSubscribers.class, subscriptions::list);
        commands.put(StreamCommand.UpdateSubscriberCut.class, subscriptions::update);
        commands.put(InternalCommand.EnsureStream.class, creation::ensure);
        commands.put(InternalCommand.AddSubscriber.class, subscriptions::add);
        commands.put(InternalCommand.RemoveSubscriber.class, subscriptions::remove);
        commands.put(InternalCommand.ReportLoad.class, autoScaling::report);
        commands.put(InternalCommand.Called.class, this::called);
        commands.put(InternalCommand.CallDone.class, (done, replyTo, c) -> {
            c.turn().mustSucceed();
            workflows.callDone(done, c);
        });
        commands.check();
    }

    private void addWorkflows() {
        workflows.put(Work.CreateStream.class, creation);
        workflows.put(Work.UpdateStream.class, update);
        workflows.put(Work.ResplitStream.class, update);
        workflows.put(Work.VerifyCut.class, truncation);
        workflows.put(Work.TruncateStream.class, truncation);
        workflows.put(Work.SealStream.class, end);
        workflows.put(Work.DeleteStream.class, end);
        workflows.put(Work.ScaleStream.class, scale);
        workflows.put(Work.Commit.class, commit);
        workflows.put(Work.AdvanceStream.class, mirroring);
        workflows.put(Work.SkipData.class, mirroring);
        workflows.put(Work.ReleaseStream.class, mirroring);
        workflows.put(Work.DeleteScope.class, scopes);
        workflows.put(Work.CreateTable.class, tables);
        workflows.put(Work.DeleteTable.class, tables);
        workflows.put(Work.CreateGroup.class, groups);
        workflows.put(Work.UpdateGroup.class, groups);
        workflows.put(Work.DeleteGroup.class, groups);
        workflows.putVolatile(Subject.OfTransaction.class, transactions);
        workflows.putVolatile(Subject.OfSample.class, retention);
        workflows.putVolatile(Subject.OfMark.class, emission);
        workflows.putVolatile(Subject.OfQuestion.class, times);
        workflows.putVolatile(Subject.OfSubscriptions.class, renewal);
        workflows.check();
    }

    /** Executes a workflow call unless it is outdated. */
    private void called(InternalCommand.Called called, ReplyTo<? super StreamReply> replyTo, Context c) {
        CallStamp stamp = called.stamp();
        int slot = Slots.ofScope(called.scope());
        boolean own = stamp.caller() == options.partition();
        if (own ? !workflows.isOpen(stamp, called.command()) : state.calls().isOutdated(slot, stamp)) {
            c.reply(replyTo, StreamReply.Outdated.INSTANCE);
            return;
        }
        if (!own && state.calls().isAhead(slot, stamp)) {
            c.put(new CallerRow(slot, stamp.caller(), stamp.owner(), stamp.progress()));
        }
        commands.execute(called.command(), replyTo, c);
    }

    /** Runs everything unblocked in this turn: queued commands, pending work and steps without calls. */
    private void runReady(Context c) {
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
    private void proceed(Subject subject, Context c) {
        if (!(subject instanceof Subject.OfStream of)) {
            executeQueue(subject, c);
            return;
        }
        StreamData stream = state.stream(of.stream());
        if (stream != null && stream.work != null) {
            // A commit was requested during other work. It starts when that work completes.
            return;
        }
        boolean wasCommit = committedLast.remove(of.stream());
        if (stream != null && !wasCommit && beginCommit(stream, c)) {
            return;
        }
        if (stream == null || !stream.isBusy()) {
            executeQueue(subject, c);
        }
        retention.proceed(of.stream(), c);
        stream = state.stream(of.stream());
        if (stream != null) {
            autoScaling.proceed(stream, c);
        }
        if (stream == null || beginCommit(stream, c)) {
            return;
        }
        end.proceed(stream, transactions, c);
    }

    private boolean beginCommit(StreamData stream, Context c) {
        if (!commit.begin(stream, c)) {
            return false;
        }
        committedLast.add(stream.name());
        return true;
    }

    /** Executes a subject's queued commands until one starts new work. Re-queued commands wait for a later pass. */
    private void executeQueue(Subject subject, Context c) {
        for (int left = waiters.queued(subject); left > 0 && state.work(subject) == null; left--) {
            Waiters.Queued queued = waiters.take(subject);
            c.turn().setCaller(queued.replyTo());
            commands.execute(queued.command(), queued.replyTo(), c);
        }
    }

    @Override
    public void apply(int type, ByteBuf body, long frame, int offset) {
        Row row = RowCodec.read(body);
        if (body.isReadable()) {
            throw corrupt(body.readableBytes() + " trailing bytes after " + row);
        }
        switch (type) {
            case RowCodec.PUT -> state.put(row);
            case RowCodec.REMOVE -> state.remove(row);
            default -> throw corrupt("unknown record type " + type);
        }
    }

    private static LogException corrupt(String what) {
        return new LogException(LogException.Kind.CORRUPT, what);
    }

    /** Writes a version byte followed by all rows. */
    @Override
    public void snapshot(ByteBuf out) {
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
            throw corrupt("unsupported snapshot version " + version + ", expected " + SNAPSHOT_VERSION);
        }
        while (in.isReadable()) {
            state.put(RowCodec.read(in));
        }
    }

    @Override
    public void recovered(Turn<StreamCommand, StreamReply> turn) {
        Context c = context(turn);
        // The epoch is stored outside the log, so owner numbers stay unique even if the log tail is lost.
        c.put(new OwnerRow(Math.max(state.owner() + 1, turn.epoch())));
        workflows.begin(state.owner(), turn.random().nextLong() >>> 2);
        scopes.createSystemScope(options, c);
        for (ScopeData scope : state.scopes.values()) {
            String name = scope.row.scope();
            if (scope.work != null) {
                workflows.start(new Subject.OfScope(name));
            }
            scope.groupWork.keySet().forEach(g -> workflows.start(new Subject.OfGroup(name, g)));
            renewal.recovered(scope, c);
            scope.tableWork.keySet().forEach(t -> workflows.start(new Subject.OfTable(name, t)));
            for (StreamData stream : scope.streams.values()) {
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
        }
        runReady(c);
    }

    @Override
    public void tick(Turn<StreamCommand, StreamReply> turn) {
        Context c = context(turn);
        waiters.tick(turn);
        transactions.tick(c);
        commit.tick(c);
        retention.tick(c);
        watermarks.tick(c);
        workflows.tick(c);
        autoScaling.tick(c);
        runReady(c);
    }

    @Override
    public double heapTaken() {
        return quota.taken();
    }

    /** Returns {@link Long#MAX_VALUE}: rows are copied out of the log, so no frames need to be retained. */
    @Override
    public long oldestFrame() {
        return Long.MAX_VALUE;
    }

    @Override
    public void lost(String reason) {
        waiters.lost(reason);
        transactions.lost(reason);
    }
}
