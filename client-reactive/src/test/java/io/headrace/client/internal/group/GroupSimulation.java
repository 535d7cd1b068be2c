/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ClosedException;
import io.headrace.client.ConsumerOptions;
import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.GroupEvent;
import io.headrace.client.HeadraceException;
import io.headrace.client.KeyRange;
import io.headrace.client.ProcessingException;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.RejectedException;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.UnavailableException;
import io.headrace.client.internal.group.SimulatedClock.SimulatedProcess;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.disposables.CompositeDisposable;
import io.vertx.core.Future;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs real members and dispatchers against a {@link SimulatedServer}, and checks continuously that events start in key
 * order, that no stored position skips an unprocessed event, and that a member's memory is bounded.
 */
final class GroupSimulation {

    /** The API that the members use. */
    enum Mode {
        HANDLE,
        BATCHES,
        TRANSFORM,
        CHECKPOINTS
    }

    /**
     * The behavior of one handler call.
     *
     * @param millis how long the call takes, or {@link #NEVER}
     */
    record Call(long millis, boolean fails) {
        static final long NEVER = -1;
    }

    final SimulatedClock clock = new SimulatedClock();
    final Random random;
    final SimulatedStream stream;
    final SimulatedServer server;
    final List<Member> members = new ArrayList<>();

    /** The events that have been handled or dead-lettered at least once. */
    final BitSet processed = new BitSet();

    final Set<Integer> deadLetters = new HashSet<>();
    final List<Throwable> failures = new ArrayList<>();

    /** Chooses the behavior of a handler call for an event. */
    IntFunction<Call> handler = event -> new Call(1, false);

    /** How long the subscriber takes to pass a checkpoint. */
    long passMillis = 1;

    /** The last event applied for each key, as in a table that the handlers update. */
    final Map<Integer, Integer> table = new HashMap<>();

    /** How long a delivery waits in the queue of the handler's thread. */
    LongSupplier queueMillis = () -> 0;

    boolean mayReadLetters = true;

    int callCount;
    int duplicates;
    int maxConcurrency;

    private final Mode mode;
    private final ConsumerOptions options;

    GroupSimulation(long seed, Mode mode, int segments, Duration checkpointInterval, ConsumerOptions options) {
        this.random = new Random(seed);
        this.mode = mode;
        this.options = options;
        this.stream = new SimulatedStream(segments);
        this.server = new SimulatedServer(
                clock,
                random,
                stream,
                ReaderGroupConfiguration.of(StreamName.of("sc/st"))
                        .withCheckpointInterval(checkpointInterval)
                        .withRetention(ReaderGroupConfiguration.Retention.BY_CHECKPOINT));
        stream.onChanged = () -> members.forEach(Member::onItemAvailable);
        server.onUpdated = state -> {
            checkPositions(state);
            members.forEach(member -> member.checkLease(state));
        };
    }

    /** Starts a process with one member. */
    Member start(String name) {
        return start(name, 0);
    }

    Member start(String name, long clockSkewMillis) {
        return new Member(name, new SimulatedProcess(), clockSkewMillis, new HashSet<>());
    }

    /** Asks the group to process a dead letter with the given key. The event gets the next number. */
    void replay(int key) {
        Event<ByteBuffer> letter = stream.addLetter(key);
        Replay replay = new Replay(letter.pointer(), StreamName.of("sc/st"), (double) key / SimulatedStream.KEYS);
        server.append(List.of(new GroupRecord.Replace(Replay.add(server.state(), Map.of(replay.marker(), 0L)))));
    }

    private final class SimulatedReplaySource implements ReplaySource {
        private final SimulatedProcess process;

        SimulatedReplaySource(SimulatedProcess process) {
            this.process = process;
        }

        @Override
        public Future<Optional<Event<ByteBuffer>>> read(EventPointer letter) {
            return mayReadLetters
                    ? server.call(process, () -> Optional.ofNullable(stream.letters.get(letter)))
                    : Future.failedFuture(new RejectedException("permission denied"));
        }

        @Override
        public Future<KeyRange> rangeOf(String name) {
            SimulatedStream.Segment segment = stream.segment(name);
            double keys = SimulatedStream.KEYS;
            return server.call(process, () -> new KeyRange(segment.low / keys, segment.high / keys));
        }
    }

    boolean isAllProcessed() {
        return processed.cardinality() == stream.keys.size();
    }

    private void checkPositions(GroupState state) {
        Map<String, Long> offsets = new TreeMap<>(state.unassigned());
        state.assigned().values().forEach(offsets::putAll);
        checkResumable(offsets, "the group's position");
        checkRepeatsEndWithNewestEvent(state, offsets);
        if (!state.checkpoints().lastPublished()) {
            checkResumable(state.checkpoints().last(), "the last checkpoint");
        }
    }

    /** Verifies that reading from the given offsets reaches every unprocessed event. */
    private void checkResumable(Map<String, Long> offsets, String description) {
        for (SimulatedStream.Segment segment : stream.segments.values()) {
            Long offset = offsets.get(segment.name);
            if (offset == null && segment.descendsFrom(offsets.keySet())) {
                continue;
            }
            for (Event<ByteBuffer> event : segment.events) {
                boolean isBehind =
                        offset == null || offset < 0 || event.pointer().offset() < offset;
                boolean isSkipped = isBehind
                        || server.state()
                                .progressIn(segment.name)
                                .isProcessed(event.pointer().offset());
                if (isSkipped && !processed.get(number(event))) {
                    throw new AssertionError(description + " " + offsets + " skips event " + event.pointer());
                }
            }
        }
    }

    /** Verifies that a new owner would skip no event of a key after it has repeated an older one. */
    private void checkRepeatsEndWithNewestEvent(GroupState state, Map<String, Long> offsets) {
        Set<Integer> repeatedKeys = new HashSet<>();
        for (SimulatedStream.Segment segment : stream.segments.values()) {
            long offset = offsets.getOrDefault(segment.name, segment.descendsFrom(offsets.keySet()) ? 0L : -1L);
            for (Event<ByteBuffer> event : offset < 0 ? List.<Event<ByteBuffer>>of() : segment.events) {
                int key = stream.keys.get(number(event));
                long start = event.pointer().offset();
                if (start >= offset && !state.progressIn(segment.name).isProcessed(start)) {
                    repeatedKeys.add(key);
                } else if (repeatedKeys.contains(key)) {
                    throw new AssertionError("event " + event.pointer() + " is skipped after a repeat of key " + key);
                }
            }
        }
    }

    private static int number(Event<ByteBuffer> event) {
        return event.value().getInt(0);
    }

    private void checkPredecessor(int event) {
        int previous = stream.previous.get(event);
        if (previous >= 0 && !processed.get(previous)) {
            throw new AssertionError(
                    "event " + event + " started before event " + previous + " of its key was processed");
        }
    }

    private void markProcessed(int event) {
        duplicates += processed.get(event) ? 1 : 0;
        processed.set(event);
        table.put(stream.keys.get(event), event);
    }

    /** One session, with the glue that {@link GroupSubscription} and {@link GroupConsumer} provide in production. */
    final class Member implements GroupMember.Listener {
        final String name;
        final String id;
        final SimulatedProcess process;
        final ConsumerState state = new ConsumerState(true, mode == Mode.BATCHES ? 20 : 1, segments -> {});

        private final long clockSkewMillis;
        private final Set<String> ownSessions;
        private final SimulatedServer.Client client;
        final SimulatedSource source = new SimulatedSource(stream, random, this::onItemAvailable);
        private final GroupMember member;
        private final EventDispatcher<?> dispatcher;
        private final Runnable emitAll;
        private final CompositeDisposable calls = new CompositeDisposable();
        private final Set<Integer> busyKeys = new HashSet<>();
        private Set<String> reportedSegments = Set.of();
        private int running;
        private boolean isTurnScheduled;
        private boolean isDone;
        private boolean wasOnline;

        private Member(String name, SimulatedProcess process, long clockSkewMillis, Set<String> ownSessions) {
            MemberId memberId = new MemberId(name, options.sessionTimeout(), MemberId.newSession(random));
            this.name = name;
            this.id = memberId.toString();
            this.process = process;
            this.clockSkewMillis = clockSkewMillis;
            this.ownSessions = ownSessions;
            this.client = server.new Client(process, memberId.session(), clockSkewMillis);
            if (mode == Mode.CHECKPOINTS) {
                var checkpoints = new CheckpointDispatcher<>(client, source, options.ackTimeout());
                dispatcher = checkpoints;
                emitAll = () -> emitAll(checkpoints, this::onGroupEvent);
            } else {
                var deliveries = new DeliveryDispatcher<>(
                        client,
                        source,
                        GroupConsumer.RAW,
                        options,
                        state,
                        (target, event, attempts, cause) -> server.call(process, () -> {
                                    deadLetters.add(number(event));
                                    markProcessed(number(event));
                                    return event;
                                })
                                .mapEmpty(),
                        new SimulatedReplaySource(process),
                        mode == Mode.TRANSFORM
                                ? new OutputCommitter(client, client, memberId.session(), options.commitInterval())
                                : null);
                dispatcher = deliveries;
                emitAll = () -> emitAll(deliveries, this::onDelivery);
            }
            this.member = new GroupMember(client, "sc/g", memberId, options, dispatcher, this);
            boolean isFirst = ownSessions.isEmpty();
            ownSessions.add(id);
            members.add(this);
            member.join(joined -> {}, namesake -> isFirst || ownSessions.contains(namesake))
                    .onComplete(joined -> member.start(), member::fail);
        }

        private <I> void emitAll(EventDispatcher<I> dispatcher, Consumer<I> subscriber) {
            while (!isDone && running < options.concurrency() && dispatcher.hasNext()) {
                dispatcher.emitNext(subscriber);
            }
        }

        private void onGroupEvent(GroupEvent<ByteBuffer> item) {
            if (item instanceof GroupEvent.Read<ByteBuffer> read) {
                checkPredecessor(number(read.event()));
                markProcessed(number(read.event()));
            } else {
                var unused = clock.schedule(process, passMillis, ((GroupEvent.AtCheckpoint<ByteBuffer>) item)::pass);
            }
        }

        private void onDelivery(PendingDelivery<ByteBuffer> delivery) {
            assertThat(delivery.entries.get(0).window.size())
                    .isLessThanOrEqualTo(options.maxPendingEvents() + stream.letters.size());
            assertThat(reportedSegments).contains(delivery.entries.get(0).window.segment);
            maxConcurrency = Math.max(maxConcurrency, ++running);
            Runnable ack = mode == Mode.TRANSFORM
                    ? () -> delivery.ack(List.of(StreamRecord.of(delivery.value())), Integer.BYTES)
                    : delivery::ack;
            var invocation = new HandlerInvocation<>(delivery, this::call, ack, options.ackTimeout());
            Runnable start = () -> {
                var unused = invocation.subscribe(this::onCallEnded, this::onFailed, calls);
            };
            long delay = queueMillis.getAsLong();
            if (delay == 0) {
                start.run();
            } else {
                var unused = clock.schedule(process, delay, start);
            }
        }

        /** A batch takes as long as its first event, and fails if any event fails. */
        private Completable call(List<Event<ByteBuffer>> batch) {
            List<Integer> events = batch.stream().map(GroupSimulation::number).toList();
            Map<Integer, Integer> lastByKey = new HashMap<>();
            try {
                assertThat(state.isRunning() && member.hasLease(client.nanoTime()))
                        .as("a call may start")
                        .isTrue();
                for (int event : events) {
                    checkOrder(event, lastByKey.put(stream.keys.get(event), event));
                }
            } catch (AssertionError e) {
                onFailed(e); // it would otherwise count as a failed attempt
            }
            callCount++;
            List<Call> behavior = events.stream().map(handler::apply).toList();
            return Completable.create(done -> {
                done.setCancellable(() -> busyKeys.removeAll(lastByKey.keySet()));
                if (behavior.get(0).millis != Call.NEVER) {
                    var unused = clock.schedule(process, behavior.get(0).millis, () -> {
                        if (behavior.stream().anyMatch(Call::fails)) {
                            done.tryOnError(new IllegalStateException("simulated failure"));
                        } else if (!done.isDisposed()) {
                            events.forEach(GroupSimulation.this::markProcessed);
                            done.onComplete();
                        }
                    });
                }
            });
        }

        private void checkOrder(int event, @Nullable Integer previousInBatch) {
            if (previousInBatch == null) {
                checkPredecessor(event);
                assertThat(busyKeys.add(stream.keys.get(event)))
                        .as("the key of %d is idle", event)
                        .isTrue();
            } else if (stream.isReplayed(event) || stream.isReplayed(previousInBatch)) {
                assertThat(stream.keys.get(event)).isEqualTo(stream.keys.get(previousInBatch));
            } else {
                assertThat(stream.previous.get(event)).isEqualTo(previousInBatch);
            }
        }

        private void onCallEnded() {
            running--;
            onItemAvailable();
        }

        /** Verifies that a member is not expired while it may start calls. */
        private void checkLease(GroupState group) {
            if (wasOnline && !isDone && GroupView.membersNamed(group, name).isEmpty()) {
                assertThat(member.hasLease(client.nanoTime()))
                        .as("%s has a lease at its expiry", id)
                        .isFalse();
            }
            wasOnline = group.isOnline(id);
        }

        /** Removes the member as an operator would. */
        void markOffline() {
            wasOnline = false;
            server.append(ReaderRemoval.records(server.state(), id, Map.of()));
        }

        int segmentCount() {
            return server.state().segmentsOf(id).size();
        }

        void kill() {
            process.isKilled = true;
            members.remove(this);
        }

        /** Closes the consumer. */
        void close() {
            state.isClosing = true;
            dispatcher.finishCalls().onComplete(finished -> leave(), this::onFailed);
        }

        /** Cancels the subscription. */
        void leave() {
            end(() -> {});
        }

        private void end(Runnable afterLeaving) {
            if (!isDone) {
                isDone = true;
                calls.dispose();
                member.leave(member::resumeOffsets).onComplete(left -> {
                    client.close();
                    members.remove(this);
                    afterLeaving.run();
                });
            }
        }

        @Override
        public void onItemAvailable() {
            if (!isTurnScheduled) {
                isTurnScheduled = true;
                client.execute(() -> {
                    isTurnScheduled = false;
                    source.detectEnds();
                    emitAll.run();
                });
            }
        }

        @Override
        public void onSegmentDeleted(String segment, HeadraceException cause) {
            throw new AssertionError(cause);
        }

        @Override
        public Future<?> authorize(Set<String> segments) {
            return Future.succeededFuture();
        }

        @Override
        public void onAssignment(Set<String> segments) {
            reportedSegments = Set.copyOf(segments);
        }

        @Override
        public void onEndOfData() {
            leave();
        }

        @Override
        public void onFailed(Throwable cause) {
            failures.add(cause);
            if (!(cause instanceof UnavailableException
                    || cause instanceof ClosedException
                    || cause instanceof ProcessingException)) {
                // Futures would swallow an error thrown here.
                clock.schedule(0, () -> {
                    throw new AssertionError("unexpected failure of " + name, cause);
                });
            }
            end(() -> {
                if (cause instanceof UnavailableException) {
                    var unused = new Member(name, process, clockSkewMillis, ownSessions);
                }
            });
        }
    }
}
