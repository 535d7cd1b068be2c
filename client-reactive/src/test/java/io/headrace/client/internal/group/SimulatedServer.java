/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.Position.SegmentPosition;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamRecord;
import io.headrace.client.Transaction;
import io.headrace.client.UnavailableException;
import io.headrace.client.admin.OpenTransaction;
import io.headrace.client.internal.format.GroupRecordFormat;
import io.headrace.client.internal.group.GroupRecord.FutureSegment;
import io.headrace.client.internal.group.GroupRecord.Start;
import io.headrace.client.internal.group.SimulatedClock.SimulatedProcess;
import io.headrace.client.internal.loop.ClientLoop.Cancellable;
import io.netty.buffer.Unpooled;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/** Stores a group's state and its output stream, behind a network that delays requests and loses responses. */
final class SimulatedServer {

    private static final long DEADLINE_MILLIS = 5_000;
    private static final long EPOCH_MILLIS = 1_800_000_000_000L;

    private record Snapshot(GroupState state, long version) {}

    private record Prepared(OpenTransaction transaction, List<StreamRecord<ByteBuffer>> records) {}

    /** The values of the committed output, in order. */
    final List<Integer> output = new ArrayList<>();

    /** Called after each append to the group state. */
    Consumer<GroupState> onUpdated = updated -> {};

    /** The probability that a request is delayed by seconds, and separately that its response is lost. */
    double faultRate;

    long downUntilMillis;

    /** False for a Pravega server. */
    boolean keepsLeases = true;

    long requestCount;

    private final Map<Long, Long> renewedAtMillis = new HashMap<>();
    private final Set<Client> followers = new LinkedHashSet<>();
    private long ownedSinceMillis;

    private final SimulatedClock clock;
    private final Random random;
    private final SimulatedStream stream;
    private final Map<Long, Long> commitNumbers = new HashMap<>();
    private final Map<UUID, Prepared> prepared = new LinkedHashMap<>();
    private final Set<UUID> committed = new HashSet<>();
    private Snapshot latest;

    SimulatedServer(SimulatedClock clock, Random random, SimulatedStream stream, ReaderGroupConfiguration settings) {
        this.clock = clock;
        this.random = random;
        this.stream = stream;
        Map<String, SegmentPosition> starts = new TreeMap<>();
        stream.segments.keySet().forEach(segment -> starts.put(segment, new SegmentPosition(0, Optional.empty())));
        this.latest = new Snapshot(
                GroupState.of(new Start(new GroupConfig(settings, new UUID(1, 2), 0), starts, Map.of())), 0);
    }

    GroupState state() {
        return latest.state;
    }

    long appendCount() {
        return latest.version;
    }

    /** Moves the state segment to an owner that knows no leases. */
    void failOver() {
        renewedAtMillis.clear();
        ownedSinceMillis = clock.millis();
    }

    int preparedCount() {
        return prepared.size();
    }

    /** Applies records as an observer would: from their serialized form. */
    void append(List<GroupRecord> records) {
        GroupState state = latest.state;
        for (GroupRecord change : records) {
            state = state.apply(GroupRecordFormat.fromBytes(Unpooled.wrappedBuffer(GroupRecordFormat.toBytes(change))));
        }
        latest = new Snapshot(state, latest.version + 1);
        onUpdated.accept(state);
        List.copyOf(followers).forEach(Client::completeTailRead);
    }

    private long delayMillis() {
        long delay = random.nextDouble() < faultRate ? random.nextInt(15_000) : 1 + random.nextInt(5);
        return Math.max(delay, downUntilMillis - clock.millis());
    }

    /** Runs a request on the server, even if the caller dies or gives up in the meantime. */
    <R> Future<R> call(SimulatedProcess caller, Supplier<R> request) {
        requestCount++;
        Promise<R> response = Promise.promise();
        Cancellable deadline =
                clock.schedule(caller, DEADLINE_MILLIS, () -> response.tryFail(new UnavailableException("timed out")));
        clock.schedule(delayMillis(), () -> {
            R result = request.get();
            if (random.nextDouble() >= faultRate) {
                var unused = clock.schedule(caller, 1 + random.nextInt(5), () -> {
                    deadline.cancel();
                    response.tryComplete(result);
                });
            }
        });
        return response.future();
    }

    /** One session's connection. */
    final class Client implements GroupEnvironment, OutputTransactions {
        private final SimulatedProcess process;
        private final long session;
        private final long clockSkewMillis;

        private Snapshot replica = latest;
        private Future<?> queue = Future.succeededFuture();
        private long lastCommitNumber;
        private Runnable onChanged = () -> {};
        private boolean isClosed;

        Client(SimulatedProcess process, long session, long clockSkewMillis) {
            this.process = process;
            this.session = session;
            this.clockSkewMillis = clockSkewMillis;
        }

        @Override
        public long nanoTime() {
            return clock.millis() * 1_000_000;
        }

        @Override
        public long currentTimeMillis() {
            return EPOCH_MILLIS + clock.millis() + clockSkewMillis;
        }

        @Override
        public Cancellable schedule(Duration delay, Runnable task) {
            return clock.schedule(process, Math.max(1, delay.toMillis()), task);
        }

        @Override
        public boolean inLoop() {
            return true;
        }

        @Override
        public void execute(Runnable task) {
            var unused = clock.schedule(process, 0, task);
        }

        private Future<GroupState> enqueue(Supplier<Future<GroupState>> operation) {
            Promise<GroupState> result = Promise.promise();
            Future<?> previous = queue;
            queue = result.future();
            previous.transform(ended -> operation.get()).onComplete(result);
            return result.future();
        }

        private Future<GroupState> catchUp() {
            return call(process, () -> latest).map(this::advance);
        }

        private GroupState advance(Snapshot snapshot) {
            replica = snapshot.version > replica.version ? snapshot : replica;
            return snapshot.state;
        }

        @Override
        public Duration untilNextTick(Duration period) {
            return period.minusMillis((clock.millis() + session) % period.toMillis());
        }

        @Override
        public void follow(GroupReplica.Observer observer) {
            onChanged = observer::onStateChanged;
            followers.add(this);
        }

        private void completeTailRead() {
            followers.remove(this);
            Snapshot read = latest;
            var unused = clock.schedule(process, delayMillis(), () -> {
                advance(read);
                onChanged.run();
                if (!isClosed && followers.add(this) && latest.version > read.version) {
                    completeTailRead();
                }
            });
        }

        void close() {
            isClosed = true;
        }

        @Override
        public GroupState current() {
            return replica.state;
        }

        @Override
        public Future<Boolean> renewSession() {
            return call(process, () -> {
                        renewedAtMillis.put(session, clock.millis());
                        return latest;
                    })
                    .map(this::advance)
                    .map(keepsLeases);
        }

        @Override
        public Future<Long> remainingLeaseMillis(MemberId member) {
            return call(process, () -> {
                long silence = clock.millis() - renewedAtMillis.getOrDefault(member.session(), ownedSinceMillis);
                return keepsLeases ? Math.max(0, member.timeout().toMillis() - silence) : Long.MIN_VALUE;
            });
        }

        @Override
        public Future<GroupState> fetch() {
            return enqueue(this::catchUp);
        }

        @Override
        public Future<GroupState> update(Function<GroupState, List<GroupRecord>> changes) {
            return enqueue(() -> attempt(changes, false));
        }

        @Override
        public Future<GroupState> commit(Function<GroupState, List<GroupRecord>> changes) {
            return enqueue(() -> attempt(changes, true));
        }

        private Future<GroupState> attempt(Function<GroupState, List<GroupRecord>> changes, boolean isCommit) {
            Snapshot before = replica;
            List<GroupRecord> records = changes.apply(before.state);
            if (records.isEmpty()) {
                return Future.succeededFuture(before.state);
            }
            long number = isCommit ? ++lastCommitNumber : 0;
            return call(process, () -> {
                        if (latest.version != before.version) {
                            return Optional.<Snapshot>empty();
                        }
                        append(records);
                        commitNumbers.merge(session, number, Math::max);
                        return Optional.of(latest);
                    })
                    .compose(written -> written.isPresent()
                            ? Future.succeededFuture(advance(written.get()))
                            : catchUp().compose(fetched -> attempt(changes, isCommit)));
        }

        @Override
        public long nextCommitNumber() {
            return lastCommitNumber + 1;
        }

        @Override
        public Future<Long> commitNumber(long anySession) {
            return call(process, () -> commitNumbers.getOrDefault(anySession, -1L));
        }

        @Override
        public Future<Void> compactIfDue() {
            return Future.succeededFuture();
        }

        @Override
        public Future<Map<String, FutureSegment>> successors(String segment, GroupState state) {
            return call(process, () -> stream.successors(segment));
        }

        @Override
        public Future<Void> publishCut(GroupConfig config, StreamCut cut) {
            return call(process, () -> cut).mapEmpty();
        }

        @Override
        public Future<Void> completeReset(boolean isOverdue) {
            // The initiator of each simulated reset fails before it reaches the controller.
            return isOverdue
                    ? update(state -> List.of(new GroupRecord.SetUpdating(false)))
                            .mapEmpty()
                    : Future.succeededFuture();
        }

        @Override
        public Future<UUID> prepare(List<StreamRecord<ByteBuffer>> records, String owner, long number) {
            return call(process, () -> {
                UUID id = new UUID(random.nextLong(), random.nextLong());
                OpenTransaction open = new OpenTransaction(
                        id, Transaction.Status.OPEN, Duration.ZERO, Optional.empty(), Optional.of(owner), number);
                prepared.put(id, new Prepared(open, records));
                return id;
            });
        }

        @Override
        public Future<Void> commit(UUID transaction) {
            return call(process, () -> {
                        Prepared open = prepared.remove(transaction);
                        if (open != null) {
                            committed.add(transaction);
                            open.records.forEach(
                                    record -> output.add(record.value().getInt(0)));
                        } else if (!committed.contains(transaction)) {
                            throw new AssertionError("commit of aborted transaction " + transaction);
                        }
                        return transaction;
                    })
                    .mapEmpty();
        }

        @Override
        public Future<Void> abort(UUID transaction) {
            return call(process, () -> {
                        if (committed.contains(transaction)) {
                            throw new AssertionError("abort of committed transaction " + transaction);
                        }
                        prepared.remove(transaction);
                        return transaction;
                    })
                    .mapEmpty();
        }

        @Override
        public Future<List<OpenTransaction>> prepared(String ownerPrefix) {
            return call(
                    process,
                    () -> prepared.values().stream().map(Prepared::transaction).toList());
        }
    }
}
