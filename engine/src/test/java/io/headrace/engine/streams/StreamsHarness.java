/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.log.Callback;
import io.headrace.engine.partition.LogRecord;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.segments.UncachedStateBase;
import io.headrace.engine.state.ByteScan;
import io.headrace.engine.state.HeapBase;
import io.headrace.engine.state.LayeredState;
import io.headrace.engine.state.LoadedRows;
import io.headrace.engine.state.NotInMemory;
import io.headrace.engine.streams.api.InternalCommand;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamsBudgets;
import io.headrace.engine.streams.api.StreamsOptions;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory {@code streams} partition with a simulated log, clock and segment store. {@link #step} runs one task at
 * a time, so a test can crash the partition between any two tasks. By default, idle streams are evicted at once
 * and no row is cached, so that every command must load what it needs.
 */
final class StreamsHarness {
    /** Captures the reply to a submitted command. */
    static final class ReplyCaptor<R> implements ReplyTo<R> {
        @Nullable
        R reply;

        boolean lost;

        @Override
        public void reply(R value) {
            if (reply != null || lost) {
                throw new AssertionError("duplicate reply: " + reply + ", " + value);
            }
            reply = value;
        }

        @Override
        public void lost(String reason) {
            if (reply != null || lost) {
                throw new AssertionError("call reported lost after it completed");
            }
            lost = true;
        }

        boolean isTimeout() {
            return reply instanceof StreamReply.Failed failed && failed.code() == StreamReply.Code.DEADLINE_EXCEEDED;
        }

        boolean isDone() {
            return reply != null || lost;
        }
    }

    private record LoggedRecord(int type, ByteBuf body) {}

    private record Output(
            int after,
            int generation,
            Runnable action,
            @Nullable ReplyTo<?> replyTo) {}

    /** An in-flight message and the action to run on delivery. */
    private record Message(Runnable action) {}

    final InMemorySegmentStore store = new InMemorySegmentStore();
    final Random random;
    private final StreamsOptions options;

    /** The fraction of messages that are lost, duplicated or delayed. A non-zero value also delays frame commits. */
    double faultRate;

    /** Whether to drop all messages. */
    boolean dropMessages;

    /** Calls to segments with this name prefix are lost. */
    @Nullable
    String unreachablePrefix;

    /** The step at which the partition crashes. At any other step, it crashes with probability {@link #crashChance}. */
    int crashAt = -1;

    double crashChance;
    int steps;

    /** The snapshot interval in steps, or 0 to disable snapshots. */
    int snapshotEvery;

    /** Replies that required the log to confirm ownership. */
    final List<StreamReply> confirmed = new ArrayList<>();

    /** All calls sent, including retries. */
    final List<SegmentCommand.WorkflowCall> segmentCalls = new ArrayList<>();

    final List<InternalCommand.WorkflowCall> streamCalls = new ArrayList<>();

    /** Applied to the state machine of each new owner. */
    Consumer<StreamsMachine> machineSetup = created -> {};

    long now = 1_000_000;
    int turns;

    /** Number of clock reads, a proxy for the number of entries scanned for deadlines. */
    int clockReads;

    StreamsMachine machine;
    private final long cacheBytes;
    private final Queue<Runnable> loads = new ArrayDeque<>();
    private HeapBase base = new HeapBase();
    private ByteBuf snapshotRows = serialize(base);
    private int generation;

    private final List<LoggedRecord> log = new ArrayList<>();
    private int committed;
    private byte @Nullable [] snapshot;
    private int snapshotAt;
    private final Deque<Output> outputs = new ArrayDeque<>();
    private final List<Message> messages = new ArrayList<>();
    /** The callbacks of submitted commands, which are notified if the partition is lost. */
    private final List<ReplyCaptor<StreamReply>> captors = new ArrayList<>();

    StreamsHarness() {
        this(0, StreamsOptions.of(0, 1));
    }

    StreamsHarness(long seed, StreamsOptions options) {
        this(seed, options, 1);
    }

    /** Creates a partition that evicts streams only by age. */
    static StreamsHarness withCache(long seed, StreamsOptions options) {
        return new StreamsHarness(seed, options, Long.MAX_VALUE);
    }

    private StreamsHarness(long seed, StreamsOptions options, long cacheBytes) {
        this.cacheBytes = cacheBytes;
        store.modificationClock = () -> now;
        store.writeListener = this::reportWrite;
        this.random = new Random(seed);
        this.options = options;
        this.machine = newMachine();
        inTurn(machine::recovered);
    }

    private StreamsMachine newMachine() {
        int ownerGeneration = generation;
        StreamsBudgets budgets = StreamsBudgets.of(options.heapBytes(), cacheBytes);
        StreamsMachine created = new StreamsMachine(options, budgets, this::callSegment, this::callStream, command -> {
            // Occasionally deliver a previous owner's reply to the new owner.
            if (ownerGeneration == generation || (faultRate > 0 && random.nextInt(4) == 0)) {
                messages.add(new Message(() -> run(command, new ReplyCaptor<>())));
            }
        });
        created.rows().attach(new UncachedStateBase(base, loads, () -> {}));
        machineSetup.accept(created);
        return created;
    }

    private void reportWrite(String segment) {
        InternalCommand.ReportWrite.of(segment)
                .ifPresent(report -> deliver(() -> run(report, ReplyTo.none()), () -> {}));
    }

    /** Repeats a function until the rows that it reads are loaded. */
    <T> T withRows(Supplier<T> read) {
        LayeredState rows = machine.rows();
        LoadedRows loaded = rows.newLoadedRows();
        while (true) {
            rows.setLoadedRows(loaded);
            try {
                return read.get();
            } catch (NotInMemory missing) {
                rows.base().load(missing.reads(), loaded, Callback.of(done -> {}, cause -> {}));
                loads.remove().run();
            } finally {
                rows.setLoadedRows(null);
            }
        }
    }

    /** Applies a record without logging it. */
    void apply(int type, ByteBuf body) {
        withRows(() -> {
            machine.apply(type, body.duplicate(), 1, 0);
            return body;
        });
    }

    private void writeRows() {
        base.write(machine.rows().freeze());
        machine.rows().markWritten();
    }

    private static ByteBuf serialize(HeapBase rows) {
        ByteBuf out = Unpooled.buffer();
        rows.serialize(out);
        return out;
    }

    private void callSegment(SegmentCommand command, ReplyTo<SegmentReply> replyTo) {
        segmentCalls.add((SegmentCommand.WorkflowCall) command);
        if (unreachablePrefix != null && command.segment().startsWith(unreachablePrefix)) {
            deliver(() -> replyTo.lost("unreachable"), () -> replyTo.lost("lost"));
            return;
        }
        deliver(
                () -> {
                    SegmentReply reply = store.execute(command);
                    deliver(() -> replyTo.reply(reply), () -> replyTo.lost("lost"));
                },
                () -> replyTo.lost("lost"));
    }

    private void callStream(StreamCommand command, ReplyTo<StreamReply> replyTo) {
        streamCalls.add((InternalCommand.WorkflowCall) command);
        deliver(
                () -> run(command, new ReplyTo<StreamReply>() {
                    @Override
                    public void reply(StreamReply reply) {
                        deliver(() -> replyTo.reply(reply), () -> replyTo.lost("lost"));
                    }

                    @Override
                    public void lost(String reason) {
                        replyTo.lost(reason);
                    }
                }),
                () -> replyTo.lost("lost"));
    }

    private void deliver(Runnable action, Runnable lost) {
        if (dropMessages) {
            return;
        }
        if (random.nextDouble() < faultRate) {
            switch (random.nextInt(3)) {
                case 0 -> {
                    messages.add(new Message(action));
                    messages.add(new Message(action));
                }
                case 1 -> messages.add(new Message(lost));
                default -> {}
            }
        } else {
            messages.add(new Message(action));
        }
    }

    private void run(StreamCommand command, ReplyTo<? super StreamReply> replyTo) {
        int effects = log.size() + outputs.size();
        inTurn(turn -> withRows(() -> {
            if (turn.mustSucceed || log.size() + outputs.size() != effects) {
                throw new AssertionError(command + " read rows when it could no longer be deferred");
            }
            machine.execute(command, replyTo, turn);
            return command;
        }));
    }

    private void inTurn(Consumer<HarnessTurn> action) {
        turns++;
        action.accept(new HarnessTurn());
        writeRows();
        if (faultRate == 0 || random.nextInt(3) > 0) {
            commit();
        }
    }

    private void commit() {
        committed = log.size();
        while (!outputs.isEmpty() && outputs.peek().after() <= committed) {
            Output output = outputs.remove();
            if (output.generation() == generation) {
                output.action().run();
            }
        }
    }

    /** Submits a command without waiting for its reply. */
    ReplyCaptor<StreamReply> submit(StreamCommand command) {
        ReplyCaptor<StreamReply> captor = new ReplyCaptor<>();
        captors.add(captor);
        run(command, captor);
        return captor;
    }

    /** Delivers one message or advances the clock by 100 ms. */
    void step() {
        steps++;
        if (steps == crashAt || (crashChance > 0 && random.nextDouble() < crashChance)) {
            crash();
        }
        if (snapshotEvery > 0 && steps % snapshotEvery == 0) {
            snapshot();
        }
        if (messages.isEmpty() || (faultRate > 0 && random.nextInt(20) == 0)) {
            now += 100;
            tick();
            return;
        }
        int index = faultRate > 0 ? random.nextInt(Math.min(8, messages.size())) : 0;
        messages.remove(index).action().run();
    }

    /** Advances the clock and runs a tick without delivering messages. */
    void tickAfter(long millis) {
        now += millis;
        inTurn(machine::tick);
    }

    /** Executes a command and waits for its reply, retrying if the partition is lost. */
    StreamReply execute(StreamCommand command) {
        ReplyCaptor<StreamReply> captor = submit(command);
        for (int tries = 0; captor.reply == null || captor.isTimeout(); tries++) {
            if (captor.isDone()) {
                captor = submit(command);
            }
            if (tries > 200_000) {
                throw new AssertionError("no reply to " + command);
            }
            step();
        }
        return captor.reply;
    }

    /** Runs until no messages are in flight. */
    void runUntilIdle() {
        commit();
        while (!messages.isEmpty()) {
            step();
        }
    }

    /** Runs for the given simulated time. */
    void advanceTime(long millis) {
        for (long until = now + millis; now < until; ) {
            if (messages.isEmpty() && millis > 10_000) {
                now += 1_000;
            }
            step();
        }
        runUntilIdle();
    }

    /** Returns all rows of a type, read from a fresh snapshot and the stored streams. */
    <T extends Row> List<T> rows(Class<T> kind) {
        ByteBuf out = Unpooled.buffer();
        machine.snapshot(out);
        out.skipBytes(1);
        writeRows();
        try (ByteScan idle = base.scan(1, new byte[0])) {
            while (idle.next()) {
                out.writeBytes(idle.value());
            }
        }
        List<T> rows = new ArrayList<>();
        while (out.isReadable()) {
            Row row = RowCodec.read(out);
            if (kind.isInstance(row)) {
                rows.add(kind.cast(row));
            }
        }
        return rows;
    }

    void tick() {
        inTurn(machine::tick);
        commit();
    }

    void snapshot() {
        commit();
        ByteBuf out = Unpooled.buffer();
        machine.snapshot(out);
        snapshot = new byte[out.readableBytes()];
        out.readBytes(snapshot);
        snapshotAt = log.size();
        writeRows();
        snapshotRows = serialize(base);
        StreamsMachine restored = newMachine();
        restored.restore(Unpooled.wrappedBuffer(snapshot));
        if (restored.heapUsage() != machine.heapUsage()) {
            throw new AssertionError("estimated state size differs after restoring the snapshot");
        }
    }

    /** Takes a checkpoint as version 0.3.0 does, which has no keyed rows and only the row types up to 24. */
    void snapshotWithoutRows() {
        snapshot();
        ByteBuf out = Unpooled.buffer().writeByte(1);
        rows(Row.class).stream()
                .filter(row -> RowCodec.ROWS.typeId(row) <= 24)
                .forEach(row -> RowCodec.write(out, row));
        snapshot = ByteBufUtil.getBytes(out);
        snapshotRows = serialize(new HeapBase());
    }

    boolean hasUncommittedRecords() {
        return log.size() > committed;
    }

    /** Crashes the owner, discards uncommitted records, and recovers with a new owner. */
    void crash() {
        while (log.size() > committed) {
            log.remove(log.size() - 1);
        }
        generation++;
        for (Output output : outputs) {
            if (output.replyTo() != null) {
                output.replyTo().lost("crash");
            }
        }
        outputs.clear();
        machine.lost("crash");
        base = new HeapBase();
        HeapBase.read(snapshotRows.duplicate(), base::put);
        machine = newMachine();
        if (snapshot != null) {
            machine.restore(Unpooled.wrappedBuffer(snapshot));
        }
        for (LoggedRecord record : log.subList(snapshot == null ? 0 : snapshotAt, log.size())) {
            apply(record.type(), record.body());
        }
        inTurn(machine::recovered);
    }

    int loggedRecords() {
        return log.size();
    }

    int loggedBytes() {
        return log.stream().mapToInt(r -> r.body().readableBytes()).sum();
    }

    private final class HarnessTurn implements Turn<StreamCommand, StreamReply> {
        boolean mustSucceed;

        @Override
        public long now() {
            clockReads++;
            return now;
        }

        @Override
        public long epoch() {
            return 1;
        }

        @Override
        public RandomGenerator random() {
            return random;
        }

        @Override
        public void log(LogRecord record) {
            ByteBuf bytes = Unpooled.buffer();
            record.write(bytes);
            if (bytes.readableBytes() != record.size()) {
                throw new AssertionError("record size does not match the bytes written");
            }
            log.add(new LoggedRecord(record.type(), bytes));
            machine.apply(record.type(), bytes.duplicate(), 1, 0);
        }

        @Override
        public void reply(ReplyTo<? super StreamReply> replyTo, StreamReply reply) {
            outputs.add(new Output(log.size(), generation, () -> replyTo.reply(reply), replyTo));
        }

        @Override
        public void replyConfirmed(ReplyTo<? super StreamReply> replyTo, StreamReply reply) {
            confirmed.add(reply);
            reply(replyTo, reply);
        }

        @Override
        public void replyConfirmed(long frame, ReplyTo<? super StreamReply> replyTo, StreamReply reply) {
            throw new AssertionError("unexpected call");
        }

        @Override
        public void replyAfter(long frame, ReplyTo<? super StreamReply> replyTo, StreamReply reply) {
            throw new AssertionError("unexpected call");
        }

        /** No-op, because turns never fail in this harness. */
        @Override
        public void setCaller(@Nullable ReplyTo<? super StreamReply> caller) {}

        @Override
        public void mustSucceed() {
            mustSucceed = true;
        }

        @Override
        public void afterCommit(Runnable output) {
            outputs.add(new Output(log.size(), generation, output, null));
        }

        @Override
        public long committedFrame() {
            return 1;
        }

        @Override
        public long reclaimBelow() {
            return 0;
        }

        @Override
        public @Nullable ByteBuf frame(long frame) {
            return null;
        }

        @Override
        public void prefetch(long frame, int bytes) {
            throw new AssertionError("unexpected call");
        }

        @Override
        public void executeWhenLoaded(long frame, StreamCommand command, ReplyTo<? super StreamReply> replyTo) {
            throw new AssertionError("unexpected call");
        }

        @Override
        public void executeLater(StreamCommand command, ReplyTo<? super StreamReply> replyTo) {
            messages.add(new Message(() -> run(command, replyTo)));
        }

        @Override
        public void executeAfterDeferred(StreamCommand command) {
            throw new AssertionError("unexpected call");
        }
    }
}
