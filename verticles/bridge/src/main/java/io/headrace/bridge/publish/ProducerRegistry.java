/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.publish;

import io.headrace.client.ConflictException;
import io.headrace.client.HeadraceClient;
import io.headrace.client.NotFoundException;
import io.headrace.client.NumberedWriter;
import io.headrace.client.OutOfSequenceException;
import io.headrace.client.OverloadedException;
import io.headrace.client.Serializers;
import io.headrace.client.StreamCreator;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.WriteResult;
import io.headrace.client.WriterOptions;
import io.headrace.formats.ProblemException;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the owner and writer of each producer. The connection that most recently started publishing for a producer
 * owns it until that connection closes. Idle writers can be closed because the stream itself records the stored
 * sequence numbers. Confined to one event loop; see {@link ProducerDispatcher}.
 */
public final class ProducerRegistry {
    /** Above this limit, the least recently used producer is evicted. Its sequence number is reloaded on next use. */
    private static final int MAX_OPEN = 10_000;

    /** Number of {@link #tick} calls before an idle writer is closed. */
    private static final int IDLE_TICKS = 3;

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
    }

    private static final class ProducerState {
        /** Null while the producer is idle. */
        @Nullable
        NumberedWriter<byte[]> writer;

        /** Null after the owning connection has closed. */
        @Nullable
        Owner owner;

        /** The highest sequence number that the owner has seen stored or has submitted. */
        long last;

        /** The number of writers opened so far, which identifies the current one. */
        long writers;

        /** The first writer that confirmed the owner's place in the sequence, or 0 if none has. */
        long confirmedBy;

        int inFlight;
        int idleTicks;

        void confirm() {
            if (confirmedBy == 0) {
                confirmedBy = writers;
            }
        }

        void forgetSequence() {
            last = 0;
            confirmedBy = 0;
        }

        void closeWriter() {
            if (writer != null) {
                var unused = writer.close().onErrorComplete().subscribe();
                writer = null;
            }
        }
    }

    private final HeadraceClient client;
    private final Context context;
    private final WriterOptions options;

    /** Least recently used first. */
    private final Map<Name, ProducerState> open = new LinkedHashMap<>(16, 0.75f, true);

    /**
     * Evicted producers that a connection still owns, without their writers. Forgetting the owner would hide a takeover, and its
     * next events would be discarded as duplicates. Bounded by the limit on producers per connection.
     */
    private final Map<Name, ProducerState> evicted = new HashMap<>();

    private final int maxOpen;

    public ProducerRegistry(HeadraceClient client, Context context, long maxBytesInFlight) {
        this(client, context, maxBytesInFlight, MAX_OPEN);
    }

    ProducerRegistry(HeadraceClient client, Context context, long maxBytesInFlight, int maxOpen) {
        this.maxOpen = maxOpen;
        this.client = client;
        this.context = context;
        this.options = WriterOptions.defaults().withMaxBytesInFlight(2 * maxBytesInFlight);
    }

    /** Assigns a producer to {@code owner} and returns its last stored sequence number. */
    public Future<Long> lastSequence(Name name, Owner owner) {
        ProducerState state = acquire(name, owner);
        return withWriter(name, state, owner.creator(), NumberedWriter::last).map(last -> {
            if (state.owner == owner) {
                state.last = Math.max(state.last, last);
                state.confirm();
            }
            return last;
        });
    }

    /** Like {@link #lastSequence}, without a connection. Uses a new writer, because a shared one may be outdated. */
    public Future<Long> lastSequenceForRequest(Name name, StreamCreator creator) {
        ProducerState state = acquire(name, REQUESTS);
        state.closeWriter();
        return withWriter(name, state, creator, NumberedWriter::last);
    }

    /** Publishes an event. Completes once it is durable. */
    public Future<WriteResult> publish(Name name, Owner owner, long sequence, StreamRecord<byte[]> event) {
        return write(name, owner, sequence, 1, writer -> writer.write(sequence, event)
                        .map(result -> List.of(result)))
                .map(results -> results.get(0));
    }

    /** Publishes consecutive events; see {@link NumberedWriter#writeBatch}. */
    public Future<List<WriteResult>> publishBatch(
            Name name, Owner owner, long first, List<StreamRecord<byte[]>> events) {
        return write(name, owner, first, events.size(), writer -> writer.writeBatch(first, events));
    }

    private Future<List<WriteResult>> write(
            Name name,
            Owner owner,
            long first,
            int count,
            Function<NumberedWriter<byte[]>, Single<List<WriteResult>>> operation) {
        ProducerState state = acquire(name, owner);
        long submitted = state.last;
        state.last = Math.max(submitted, first + count - 1);
        Future<List<WriteResult>> written = withWriter(name, state, owner.creator(), operation);
        boolean isReopened = state.confirmedBy != 0 && state.confirmedBy != state.writers;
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
            Name name, StreamCreator creator, long first, List<StreamRecord<byte[]>> events) {
        ProducerState state = acquire(name, REQUESTS);
        NumberedWriter<byte[]> reused = state.writer;
        Function<NumberedWriter<byte[]>, Single<List<WriteResult>>> operation =
                writer -> writer.writeBatch(first, events);
        return withWriter(name, state, creator, operation)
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
                    return withWriter(name, acquire(name, REQUESTS), creator, operation);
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
            StreamCreator creator,
            Function<NumberedWriter<byte[]>, Single<R>> operation) {
        NumberedWriter<byte[]> writer = state.writer;
        if (writer == null) {
            writer = client.numberedWriter(
                    name.stream, name.producer, Serializers.bytes(), options.withCreator(creator));
            state.writer = writer;
            state.writers++;
        }
        NumberedWriter<byte[]> activeWriter = writer;
        state.inFlight++;
        Promise<R> done = Promise.promise();
        var unused = operation
                .apply(activeWriter)
                .subscribe(
                        result -> context.runOnContext(nothing -> {
                            release(state);
                            done.complete(result);
                        }),
                        failure -> context.runOnContext(nothing -> {
                            release(state);
                            onWriterFailure(name, state, activeWriter, failure);
                            done.fail(failure);
                        }));
        return done.future();
    }

    private ProducerState acquire(Name name, Owner owner) {
        ProducerState state = open.get(name);
        if (state == null) {
            if (open.size() >= maxOpen && !evictEldest()) {
                throw new ProblemException(429, "limit of " + maxOpen + " producers reached; retry later");
            }
            state = Objects.requireNonNullElseGet(evicted.remove(name), ProducerState::new);
            open.put(name, state);
        }
        if (state.owner != owner) {
            if (state.owner != null) {
                state.owner.onTakenOver(name);
            }
            if (state.inFlight == 0) {
                // The cached writer may be stale if the stream was recreated or another node has written to it.
                state.closeWriter();
            }
            state.owner = owner;
            state.forgetSequence();
        }
        return state;
    }

    private static void release(ProducerState state) {
        state.inFlight--;
        state.idleTicks = 0;
    }

    /**
     * Discards the writer, which is unusable after most failures. Its replacement reloads the stored sequence number.
     */
    private static void onWriterFailure(
            Name name, ProducerState state, NumberedWriter<byte[]> writer, Throwable failure) {
        if (failure instanceof OutOfSequenceException
                || failure instanceof OverloadedException
                || failure instanceof IllegalArgumentException
                || state.writer != writer) {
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

    /** Releases the producers of a closed connection. */
    void releaseAll(Owner owner, Collection<Name> names) {
        for (Name name : names) {
            ProducerState dormant = evicted.get(name);
            if (dormant != null && dormant.owner == owner) {
                evicted.remove(name);
            }
            ProducerState state = open.get(name);
            if (state != null && state.owner == owner) {
                state.owner = null;
            }
        }
    }

    /** Closes all writers once their events are durable. */
    public void close() {
        open.values().forEach(ProducerState::closeWriter);
        open.clear();
        evicted.clear();
    }

    /** Closes idle writers. Called periodically. */
    public void tick() {
        open.values().removeIf(candidate -> {
            if (candidate.inFlight > 0 || candidate.idleTicks++ < IDLE_TICKS) {
                return false;
            }
            candidate.closeWriter();
            return candidate.owner == null || candidate.owner == REQUESTS;
        });
    }

    /** Evicts the least recently used producer with no calls in flight. Returns false if all producers are busy. */
    private boolean evictEldest() {
        for (Iterator<Map.Entry<Name, ProducerState>> iterator = open.entrySet().iterator(); iterator.hasNext(); ) {
            Map.Entry<Name, ProducerState> eldest = iterator.next();
            ProducerState candidate = eldest.getValue();
            if (candidate.inFlight == 0) {
                candidate.closeWriter();
                if (candidate.owner != null && candidate.owner != REQUESTS) {
                    evicted.put(eldest.getKey(), candidate);
                }
                iterator.remove();
                return true;
            }
        }
        return false;
    }
}
