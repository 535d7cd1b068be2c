/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.publish;

import io.headrace.bridge.flow.ConnectionOwner;
import io.headrace.bridge.flow.RxFutureAdapter;
import io.headrace.client.ConflictException;
import io.headrace.client.HeadraceClient;
import io.headrace.client.NotFoundException;
import io.headrace.client.NumberedWriter;
import io.headrace.client.OutOfSequenceException;
import io.headrace.client.OverloadedException;
import io.headrace.client.Serializers;
import io.headrace.client.StreamCreator;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.WriteResult;
import io.headrace.client.WriterOptions;
import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.formats.ProblemException;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the owner and writer of each producer. The connection that most recently started publishing for a producer
 * owns it until that connection closes. Idle writers can be closed because the stream itself records the stored
 * sequence numbers. Confined to one event loop; see {@link ProducerDispatcher}.
 *
 * <p>A writer's size depends on its stream's segments. While it has calls in flight, it counts against the share of the client
 * that made the first of them. Idle writers form a cache, in which the least recently used ones are closed.
 */
public final class ProducerRegistry {
    /** Number of {@link #tick} calls before an idle writer is closed. */
    private static final int IDLE_TICKS = 3;

    /** The approximate heap size of an idle writer with its state, and its addition per segment. Both also hold the stream's name. */
    private static final int PRODUCER_BYTES = 4_000;

    private static final int SEGMENT_BYTES = 1_000;

    /** Owns the producers of HTTP and event bus requests, which have nothing to stop when they are taken over. */
    private static final Owner REQUESTS = new RequestOwner();

    private static final class RequestOwner implements Owner {
        @Override
        public void onTakenOver(Name name) {}
    }

    /** Identifies a producer on a stream. */
    public record Name(StreamName stream, String producer) {
        public ProblemException takenOver() {
            return new ProblemException(
                    409, "producer " + producer + " on stream " + stream + " was taken over by another connection");
        }
    }

    /** A connection that publishes for producers. */
    public interface Owner {
        /** Called when another connection takes over a producer. */
        void onTakenOver(Name name);

        /** Returns what creates a missing stream for this connection. */
        default StreamCreator creator() {
            return StreamCreator.NEVER;
        }

        /** Returns the client that is charged for this connection's writers. Called on the registry's event loop. */
        default BudgetOwner budgetOwner() {
            return ConnectionOwner.NODE;
        }
    }

    private static final class ProducerState {
        /** Null after the writer has been closed. */
        @Nullable
        NumberedWriter<byte[]> writer;

        /** Null after the owning connection has closed. */
        @Nullable
        Owner owner;

        /** The owner that last gave up its claim. If it returns before another connection comes, it keeps the writer. */
        @Nullable
        WeakReference<Owner> previousOwner;

        /** The highest sequence number that the owner has seen stored or has submitted. */
        long last;

        /** Like {@link #last}, without the calls that are in flight or were rejected. */
        long settled;

        /** The number of writers opened so far, which identifies the current one. */
        long writers;

        /** The first writer that confirmed the owner's place in the sequence, or 0 if none has. */
        long confirmedBy;

        /** Null unless calls are in flight. */
        @Nullable
        WriterReservation reservation;

        /** The number of segments, if another producer has needed it while this one was unmeasured. */
        @Nullable
        Future<Integer> segmentLookup;

        /** The estimated size of a writer that sends events, or 0 if it is unknown. */
        long writerBytes;

        /** The charge to the cache while the writer is idle. */
        long cachedBytes;

        int inFlight;
        int idleTicks;

        /** Opening a writer takes several controller calls, and its size may be unknown. */
        long activeBytes() {
            return writer != null && writer.segmentCount() > 0 && writerBytes > 0
                    ? writerBytes
                    : Math.max(writerBytes, GatewayPublisher.SLOW_WRITE_BYTES);
        }

        void confirm() {
            if (confirmedBy == 0) {
                confirmedBy = writers;
            }
        }

        /** @param sequence the highest number that an ended call may have stored or has seen stored, or 0 */
        void settle(long sequence) {
            settled = Math.max(settled, sequence);
            last = inFlight == 0 ? settled : Math.max(last, settled);
        }

        void forgetSequence() {
            last = 0;
            settled = 0;
            confirmedBy = 0;
        }

        void closeWriter() {
            NumberedWriter<byte[]> closing = writer;
            if (closing != null) {
                // Calls that wait for memory come first.
                Future<Void> started = reservation == null ? Future.succeededFuture() : reservation.granted();
                started.onComplete(done -> {
                    var unused = closing.close().onErrorComplete().subscribe();
                });
                writer = null;
            }
        }
    }

    private final HeadraceClient client;
    private final Context context;
    private final WriterOptions options;

    /**
     * The producers that are active, idle or owned by a connection. Forgetting an owner would hide a takeover, and its next events would
     * be discarded as duplicates. Connections are charged for their claims.
     */
    private final Map<Name, ProducerState> producers = new HashMap<>();

    /** The producers that have no calls in flight and have not been evicted since, least recently used first. */
    private final Map<Name, ProducerState> idle = new LinkedHashMap<>();

    /** For each stream, the active producer that was admitted without a known size, if any. */
    private final Map<StreamName, ProducerState> unmeasured = new HashMap<>();

    private final ByteBudget activeBudget;
    private final long maxIdleBytes;
    private long idleBytes;

    public ProducerRegistry(HeadraceClient client, Context context, long maxBytesInFlight) {
        this(
                client,
                context,
                maxBytesInFlight,
                new ByteBudget(Runtime.getRuntime().maxMemory() / 16),
                Runtime.getRuntime().maxMemory() / 8);
    }

    ProducerRegistry(
            HeadraceClient client, Context context, long maxBytesInFlight, ByteBudget activeBudget, long maxIdleBytes) {
        this.activeBudget = activeBudget;
        this.maxIdleBytes = maxIdleBytes;
        this.client = client;
        this.context = context;
        this.options = WriterOptions.defaults().withMaxBytesInFlight(2 * maxBytesInFlight);
    }

    /**
     * What a peer needs to start publishing.
     *
     * @param last the last stored sequence number, or 0
     */
    public record Status(long last, StreamFormat format) {}

    /** Assigns a producer to {@code owner} and returns its status. */
    @SuppressWarnings("ReferenceEquality")
    public Future<Status> query(Name name, Owner owner) {
        ProducerState state = acquire(name, owner);
        return withWriter(
                        name,
                        state,
                        owner.budgetOwner(),
                        owner.creator(),
                        writer -> writer.last().zipWith(writer.format(), Status::new))
                .map(status -> {
                    if (state.owner == owner) {
                        state.settle(status.last);
                        state.confirm();
                    }
                    return status;
                });
    }

    /** Returns the last stored sequence number, without a connection. Uses a new writer, because a shared one may be outdated. */
    public Future<Long> lastSequenceForRequest(Name name, BudgetOwner caller, StreamCreator creator) {
        ProducerState state = acquire(name, REQUESTS);
        state.closeWriter();
        return withWriter(name, state, caller, creator, NumberedWriter::last);
    }

    /** Publishes an event. Completes once it is durable. */
    public Future<WriteResult> publish(Name name, Owner owner, long sequence, StreamRecord<byte[]> event) {
        return write(
                        name,
                        owner,
                        sequence,
                        1,
                        writer -> writer.write(sequence, event).map(result -> List.of(result)))
                .map(results -> results.get(0));
    }

    /** Publishes consecutive events; see {@link NumberedWriter#writeBatch}. */
    public Future<List<WriteResult>> publishBatch(
            Name name, Owner owner, long first, List<StreamRecord<byte[]>> events) {
        return write(name, owner, first, events.size(), writer -> writer.writeBatch(first, events));
    }

    @SuppressWarnings("ReferenceEquality")
    private Future<List<WriteResult>> write(
            Name name,
            Owner owner,
            long first,
            int count,
            Function<NumberedWriter<byte[]>, Single<List<WriteResult>>> operation) {
        ProducerState state = acquire(name, owner);
        long submitted = state.last;
        state.last = Math.max(submitted, first + count - 1);
        Future<List<WriteResult>> written = withWriter(name, state, owner.budgetOwner(), owner.creator(), operation);
        boolean isReopened = state.confirmedBy != 0 && state.confirmedBy != state.writers;
        written.onComplete(done -> {
            if (state.owner == owner) {
                // A call that fails with a status has not reached the stream.
                Throwable cause = done.cause();
                boolean isVoid = done.failed()
                        && (isRejection(cause)
                                || cause instanceof ProblemException
                                || cause instanceof NotFoundException);
                state.settle(isVoid ? 0 : first + count - 1);
            }
        });
        return written.compose(results -> {
            List<Boolean> areDuplicates =
                    results.stream().map(WriteResult::isDuplicate).toList();
            int duplicate = areDuplicates.lastIndexOf(true);
            if (isReopened && duplicate >= 0 && first + duplicate > submitted) {
                // A connection elsewhere stored this sequence number while the owner had no writer to be fenced.
                owner.onTakenOver(name);
                return Future.failedFuture(name.takenOver());
            }
            if (state.owner == owner && areDuplicates.contains(false)) {
                state.confirm();
            }
            return Future.succeededFuture(results);
        });
    }

    /**
     * Publishes a batch that belongs to no connection. Consecutive requests share a writer. That writer is outdated if
     * the event bus bridge or another node has handled a request in between, in which case the batch is repeated with a new one.
     */
    public Future<List<WriteResult>> publishRequest(
            Name name, BudgetOwner caller, StreamCreator creator, long first, List<StreamRecord<byte[]>> events) {
        ProducerState state = acquire(name, REQUESTS);
        NumberedWriter<byte[]> reused = state.writer;
        Function<NumberedWriter<byte[]>, Single<List<WriteResult>>> operation =
                writer -> writer.writeBatch(first, events);
        return withWriter(name, state, caller, creator, operation)
                .recover(cause -> {
                    boolean mayBeOutdated = cause instanceof OutOfSequenceException
                            || cause instanceof ConflictException
                            || cause instanceof NotFoundException;
                    if (reused == null || !mayBeOutdated) {
                        return Future.failedFuture(cause);
                    }
                    if (state.writer == reused) {
                        state.closeWriter();
                    }
                    return withWriter(name, acquire(name, REQUESTS), caller, creator, operation);
                })
                // An earlier attempt of the same request may still be running elsewhere.
                .recover(cause -> Future.failedFuture(
                        cause instanceof ConflictException
                                ? new ProblemException(
                                        503,
                                        "producer " + name.producer + " was taken over by a concurrent request; retry")
                                : cause));
    }

    private <R> Future<R> withWriter(
            Name name,
            ProducerState state,
            BudgetOwner caller,
            StreamCreator creator,
            Function<NumberedWriter<byte[]>, Single<R>> operation) {
        NumberedWriter<byte[]> writer = state.writer;
        if (writer == null) {
            try {
                writer = client.numberedWriter(
                        name.stream, name.producer, Serializers.bytes(), options.withCreator(creator));
            } catch (RuntimeException invalidName) {
                forgetIfUnused(name, state);
                throw invalidName;
            }
            state.writer = writer;
            state.writers++;
        }
        NumberedWriter<byte[]> activeWriter = writer;
        WriterReservation reservation = beginCall(name, state, caller);
        Promise<R> done = Promise.promise();
        Consumer<Throwable> onFailure = failure -> context.runOnContext(nothing -> {
            if (reservation.granted().succeeded()) {
                onWriterFailure(name, state, activeWriter, failure);
            }
            endCall(name, state, reservation, activeWriter);
            done.fail(failure);
        });
        reservation
                .granted()
                .onComplete(
                        granted -> {
                            var unused = operation
                                    .apply(activeWriter)
                                    .subscribe(
                                            result -> context.runOnContext(nothing -> {
                                                endCall(name, state, reservation, activeWriter);
                                                done.complete(result);
                                            }),
                                            onFailure::accept);
                        },
                        onFailure::accept);
        return done.future();
    }

    private WriterReservation beginCall(Name name, ProducerState state, BudgetOwner caller) {
        state.inFlight++;
        WriterReservation reservation = state.reservation;
        if (reservation == null) {
            if (idle.remove(name) != null) {
                idleBytes -= state.cachedBytes;
            }
            reservation =
                    new WriterReservation(context.owner(), activeBudget, caller, estimateSize(name.stream, state));
            state.reservation = reservation;
        }
        return reservation;
    }

    /**
     * One writer per stream may open without a known size, which spares most streams a lookup. The writers that follow meanwhile share one.
     */
    private Future<Long> estimateSize(StreamName stream, ProducerState state) {
        ProducerState first = state.writerBytes > 0 ? null : unmeasured.putIfAbsent(stream, state);
        if (first == null) {
            return Future.succeededFuture(state.activeBytes());
        }
        Future<Integer> lookup = first.segmentLookup;
        if (lookup == null) {
            // The writers report a failure themselves, or create the stream.
            lookup = RxFutureAdapter.toFuture(
                    context,
                    client.administration()
                            .currentSegments(stream)
                            .map(List::size)
                            .onErrorReturnItem(0));
            first.segmentLookup = lookup;
        }
        return lookup.map(segments -> {
            state.writerBytes = segments == 0 ? 0 : sizeOf(stream, segments);
            return state.activeBytes();
        });
    }

    private static long sizeOf(StreamName stream, int segments) {
        long nameBytes = (long) stream.scope().length() + stream.name().length();
        return PRODUCER_BYTES + nameBytes + Math.max(1, segments) * (SEGMENT_BYTES + nameBytes);
    }

    private void endCall(Name name, ProducerState state, WriterReservation reservation, NumberedWriter<byte[]> writer) {
        int segments = writer.segmentCount();
        long bytes = sizeOf(name.stream, segments);
        if (segments > 0) {
            state.writerBytes = bytes;
        }
        if ((segments > 0 || state.inFlight == 1) && unmeasured.remove(name.stream, state)) {
            state.segmentLookup = null;
        }
        if (--state.inFlight > 0) {
            reservation.resize(state.activeBytes());
            return;
        }
        state.reservation = null;
        reservation.resize(0);
        state.idleTicks = 0;
        state.cachedBytes = Math.max(bytes, state.writerBytes);
        idle.put(name, state);
        idleBytes += state.cachedBytes;
        // The latest writer stays even if it alone exceeds the limit.
        while (idleBytes > maxIdleBytes && idle.size() > 1) {
            evict(idle.keySet().iterator().next());
        }
    }

    @SuppressWarnings("ReferenceEquality")
    private ProducerState acquire(Name name, Owner owner) {
        ProducerState state = producers.computeIfAbsent(name, added -> new ProducerState());
        if (state.owner != owner) {
            if (state.owner != null) {
                state.owner.onTakenOver(name);
            }
            boolean isReturning = state.previousOwner != null && state.previousOwner.get() == owner;
            state.previousOwner = null;
            if (state.inFlight == 0 && !isReturning) {
                // The cached writer may be stale if the stream was recreated or another node has written to it.
                state.closeWriter();
            }
            state.owner = owner;
            state.forgetSequence();
        }
        return state;
    }

    /**
     * Discards the writer, which is unusable after most failures. Its replacement reloads the stored sequence number.
     */
    private static void onWriterFailure(
            Name name, ProducerState state, NumberedWriter<byte[]> writer, Throwable failure) {
        if (isRejection(failure) || state.writer != writer) {
            return;
        }
        state.writer = null;
        if (failure instanceof NotFoundException) {
            // Sequence numbers restart if the stream is recreated.
            state.forgetSequence();
        } else if (failure instanceof ConflictException && state.owner != null) {
            // The producer was taken over on another node.
            state.owner.onTakenOver(name);
            state.owner = null;
        }
    }

    /** Returns whether a call has stored nothing and left its writer usable. */
    private static boolean isRejection(Throwable failure) {
        return failure instanceof OutOfSequenceException
                || failure instanceof OverloadedException
                || failure instanceof IllegalArgumentException;
    }

    /** Returns the memory of the writers with calls in flight. Other threads may read its usage. */
    ByteBudget activeBudget() {
        return activeBudget;
    }

    /** Releases producers that a connection no longer claims. */
    @SuppressWarnings("ReferenceEquality")
    void releaseAll(Owner owner, Collection<Name> names) {
        for (Name name : names) {
            ProducerState state = producers.get(name);
            if (state != null && state.owner == owner) {
                state.owner = null;
                state.previousOwner = new WeakReference<>(owner);
                forgetIfUnused(name, state);
            }
        }
    }

    /** Closes all writers once their events are durable. */
    public void close() {
        producers.values().forEach(ProducerState::closeWriter);
        producers.clear();
        idle.clear();
        idleBytes = 0;
    }

    /** Closes idle writers. Called periodically. */
    public void tick() {
        List<Name> expired = new ArrayList<>();
        idle.forEach((name, state) -> {
            if (state.idleTicks++ >= IDLE_TICKS) {
                expired.add(name);
            }
        });
        expired.forEach(this::evict);
    }

    /** Closes an idle writer. Its sequence number is reloaded on next use. */
    private void evict(Name name) {
        ProducerState state = Objects.requireNonNull(idle.remove(name));
        idleBytes -= state.cachedBytes;
        state.closeWriter();
        forgetIfUnused(name, state);
    }

    private void forgetIfUnused(Name name, ProducerState state) {
        if ((state.owner == null || state.owner == REQUESTS) && state.inFlight == 0 && !idle.containsKey(name)) {
            producers.remove(name);
        }
    }

    /** Returns the number of writers that have not been closed. */
    long countWriters() {
        return producers.values().stream().filter(state -> state.writer != null).count();
    }
}
