/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.producer;

import io.headrace.client.HeadraceException;
import io.headrace.client.NumberedWriter;
import io.headrace.client.OutOfSequenceException;
import io.headrace.client.OverloadedException;
import io.headrace.client.SealedException;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.StreamSegment;
import io.headrace.client.TruncatedException;
import io.headrace.client.UnavailableException;
import io.headrace.client.WriteResult;
import io.headrace.client.WriterOptions;
import io.headrace.client.internal.ClientErrors;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.control.StreamMetadataCalls;
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.client.internal.producer.EventSequence.NumberedEvent;
import io.headrace.client.internal.write.WritableStreamResolver;
import io.headrace.codecs.name.RoutingKeyHash;
import io.headrace.codecs.wire.EventFrames;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Stores a producer's events exactly once, and acknowledges them in sequence order. The writer first claims the
 * producer, suspends while idle, and terminates when it is closed or an event is lost.
 *
 * <p>A new writer fences the previous one in two steps. First it increments the generation in the
 * {@link ProducerEntry}. Then it binds the producer to its own connections ({@link ProducerFencer}), after which the segment
 * store rejects other connections and reports the last stored sequence number. Every writer checks the generation after
 * each bind and before appending ({@link ProducerSender}). If the previous writer bound first, the new one observes all
 * events that it will ever store. Otherwise the previous writer detects that it has been fenced.
 *
 * <p>A segment store cannot distinguish writers that share a connection, as writers on the same loop do. In that case
 * the new writer stops the previous one directly, and the previous writer's appends arrive first. Confined to the event
 * loop.
 */
public final class IdempotentProducer {
    private final ClientLoop loop;
    private final StreamName stream;
    private final WriterOptions options;
    private final String producer;
    private final ProducerEntry entry;
    private final ProducerFencer fencer;
    private final EventSequence events;
    private final ProducerSender sender;
    private final Map<Map.Entry<StreamName, String>, Runnable> loopProducers;
    private final Runnable onFenced;

    /** All keyless events go to one segment, which keeps their order and routes a resent event the same way. */
    private final double keylessPosition;

    private final StreamMetadataCalls streams;
    private final WritableStreamResolver resolver;

    /** Valid once the writer has opened. */
    private StreamFormat format = StreamFormat.VALUES;

    /** The highest sequence number that previous writers have stored. */
    private long recoveredHighest;

    private @Nullable Future<Void> openFuture;

    /** The total size of events submitted before the writer opened. Their processing is deferred until then. */
    private long waitingBytes;

    /** The time the sender last refreshed its segments. */
    private long refreshedNanos = System.nanoTime();

    /** The latest check that the stream has not been deleted or recreated. */
    private Future<Void> streamCheck = Future.succeededFuture();

    /** Whether the latest stream check is still waiting for the previous one to complete. */
    private boolean isCheckQueued;

    /** Non-null once the writer stops accepting events. Previously accepted events are still stored. */
    private @Nullable Future<Void> closeFuture;

    private @Nullable HeadraceException terminalError;
    private ClientLoop.@Nullable Cancellable timeoutTimer;
    private ClientLoop.@Nullable Cancellable closeHook;

    public IdempotentProducer(LoopResources resources, StreamName stream, String producer, WriterOptions options) {
        this.loop = resources.loop();
        this.stream = stream;
        this.options = options;
        this.producer = producer;
        this.keylessPosition = RoutingKeyHash.position(producer);
        this.streams = resources.streams();
        this.resolver = new WritableStreamResolver(resources, stream, options);
        this.entry = new ProducerEntry(resources, stream, producer);
        this.fencer = new ProducerFencer(resources, stream, entry);
        this.events = new EventSequence(options.maxBytesInFlight());
        this.sender = new ProducerSender(resources, stream, entry, fencer, events, this::fail);
        this.loopProducers = resources.producers();
        this.onFenced = () -> fail(entry.fencedError());
    }

    /** Completes with the last stored sequence number once all accepted events are stored. */
    public Future<Long> lastSequence() {
        // A writer that opens for this call has just seen the stream.
        boolean isCached = openFuture != null;
        return open().compose(opened -> events.awaitDrained())
                .compose(drained -> (isCached ? checkStream() : streamCheck)
                        .compose(checked -> events.acknowledged() < recoveredHighest
                                ? Future.failedFuture(incompleteError())
                                : Future.succeededFuture(events.acknowledged())));
    }

    /** Completes with the stream's format once the writer has opened. */
    public Future<StreamFormat> format() {
        return open().map(opened -> format);
    }

    /** No number is safe to continue from with new events: they would be mistaken for duplicates, or leave gaps. */
    private OutOfSequenceException incompleteError() {
        return new OutOfSequenceException(
                "events " + (events.acknowledged() + 1) + " to " + recoveredHighest + " of producer " + producer
                        + " may be only partly stored; resend them unchanged, or use a new producer name",
                events.acknowledged());
    }

    /** See {@link NumberedWriter#segmentCount}. Thread-safe. */
    public int segmentCount() {
        return sender.segmentCount();
    }

    /** Writes an event. Completes once it is durable. */
    public Future<WriteResult> write(long sequence, StreamRecord<byte[]> record) {
        return submit(sequence, List.of(record), false).map(results -> results.get(0));
    }

    /** Writes consecutive events to their segments in parallel. Completes with the result of {@link #write} for each. */
    public Future<List<WriteResult>> writeBatch(long sequence, List<StreamRecord<byte[]>> records) {
        return records.isEmpty() ? Future.succeededFuture(List.of()) : submit(sequence, records, true);
    }

    private Future<List<WriteResult>> submit(long sequence, List<StreamRecord<byte[]>> records, boolean isBatched) {
        long maxSequence = NumberedWriter.MAX_SEQUENCE - records.size() + 1;
        if (sequence < 1 || sequence > maxSequence) {
            return Future.failedFuture(new IllegalArgumentException(
                    "sequence must be between 1 and " + maxSequence + ", got " + sequence));
        }
        List<NumberedEvent> batch = new ArrayList<>(records.size());
        for (StreamRecord<byte[]> record : records) {
            if (!record.isTombstone() && record.value().length > EventFrames.MAX_EVENT) {
                return Future.failedFuture(
                        new IllegalArgumentException("event size must be at most 8 MiB for a numbered writer, got "
                                + record.value().length + " bytes"));
            }
            batch.add(new NumberedEvent(record, keylessPosition, isBatched));
        }
        if (closeFuture != null) {
            return Future.failedFuture(ClientLoop.closedError());
        }
        Future<Void> opened = open();
        if (!opened.isComplete()) {
            OverloadedException error = events.checkCapacity(waitingBytes, batch);
            if (error != null) {
                return Future.failedFuture(error);
            }
            waitingBytes += EventSequence.heldBytes(batch);
        }
        return opened.compose(done -> accept(sequence, batch));
    }

    private Future<List<WriteResult>> accept(long sequence, List<NumberedEvent> batch) {
        HeadraceException error = terminalError;
        if (error != null) {
            return Future.failedFuture(error);
        }
        for (NumberedEvent event : batch) {
            IllegalArgumentException rejection = event.event.applyFormat(stream, format, EventFrames.MAX_EVENT);
            if (rejection != null) {
                return Future.failedFuture(rejection);
            }
        }
        long before = events.accepted();
        Future<List<WriteResult>> stored = events.accept(sequence, batch);
        // A gap error includes the last sequence number, so it also depends on cached state.
        if (sequence + batch.size() - 1 <= events.acknowledged() || sequence > before + 1) {
            return checkStream().compose(checked -> stored);
        }
        if (events.accepted() > before) {
            scheduleTimeoutCheck();
            long now = System.nanoTime();
            if (now - refreshedNanos > options.deadline().toNanos()) {
                refreshedNanos = now;
                sender.refresh();
            }
            sender.send();
        }
        // Keep this result from overtaking the results of earlier duplicates.
        return streamCheck.isComplete() ? stored : streamCheck.transform(checked -> stored);
    }

    /**
     * Verifies the stream before returning a result from cached state, which would be wrong for a recreated stream. All
     * callers that arrive during a check share the next one.
     */
    private Future<Void> checkStream() {
        if (!isCheckQueued) {
            isCheckQueued = true;
            streamCheck = streamCheck
                    .compose(before -> {
                        isCheckQueued = false;
                        return entry.checkStream();
                    })
                    .onFailure(cause -> fail(ClientErrors.of(cause)));
        }
        return streamCheck;
    }

    /**
     * Closes the writer once all events are stored and recorded in the producer entry. Fails if the writer has failed.
     * Repeated calls return the same result.
     */
    public Future<Void> close() {
        if (openFuture == null) {
            fail(ClientLoop.closedError());
            return Future.succeededFuture();
        }
        if (closeFuture == null) {
            closeFuture = open().compose(opened -> events.awaitDrained())
                    .compose(drained -> streamCheck)
                    .compose(checked -> {
                        fail(ClientLoop.closedError());
                        return sender.closeSession();
                    });
        }
        return closeFuture;
    }

    private Future<Void> open() {
        HeadraceException error = terminalError;
        if (error != null) {
            return Future.failedFuture(error);
        }
        Future<Void> result = openFuture;
        if (result == null) {
            Runnable previous = loopProducers.put(Map.entry(stream, producer), onFenced);
            if (previous != null) {
                previous.run();
            }
            closeHook = loop.addCloseHook(() -> fail(ClientLoop.closedError()));
            ClientLoop.Cancellable timeout = loop.schedule(
                    options.deadline(),
                    () -> fail(new UnavailableException("timed out after " + options.deadline()
                            + " while claiming producer " + producer + " on stream " + stream)));
            result = (entry.isEphemeral() ? deferOrClaim() : claim())
                    .onSuccess(recovered -> {
                        recoveredHighest = recovered.highest();
                        events.beginAfter(recovered);
                    })
                    .onFailure(cause -> fail(ClientErrors.of(cause)))
                    .onComplete(done -> timeout.cancel())
                    .mapEmpty();
            openFuture = result;
        }
        return result;
    }

    /** Claims the entry, and determines the stream's format and which events are stored. */
    private Future<RecoveredSequence> claim() {
        return sender.withRetries(() -> resolver.withCreation(entry::claim))
                .compose(claimed -> repairEntry())
                .compose(repaired -> streams.format(stream))
                .compose(found -> {
                    format = found;
                    return fencer.recover();
                });
    }

    /** Like {@link #claim}, but defers the entry if the stream has never had another segment. */
    private Future<RecoveredSequence> deferOrClaim() {
        return sender.withRetries(resolver::lookUpOrCreate)
                .compose(
                        layout -> layout.isUpgraded()
                                        && layout.segments().size() == 1
                                        && StreamMetadataCalls.epochOf(layout.segments()) == 0
                                ? defer(layout.segments().get(0), layout.format())
                                : claim(),
                        // A sealed stream still reports what it has stored.
                        cause -> cause instanceof SealedException ? claim() : Future.failedFuture(cause));
    }

    private Future<RecoveredSequence> defer(StreamSegment segment, StreamFormat found) {
        return fencer.confirmHighest(List.of(segment.id()))
                .compose(
                        highest -> {
                            format = found;
                            entry.defer(segment);
                            return Future.succeededFuture(RecoveredSequence.upTo(highest));
                        },
                        // The stream has just been deleted, and may be created again.
                        cause -> cause instanceof TruncatedException ? claim() : Future.failedFuture(cause));
    }

    /** An ephemeral producer counts in its own memory, so it never gives a used number to a new event. */
    private Future<Void> repairEntry() {
        return entry.isEphemeral()
                ? Future.succeededFuture()
                : sender.withRetries(new ProducerEntryRepair(streams, stream, entry, fencer)::run);
    }

    /** Fails all pending and future events. */
    private void fail(HeadraceException cause) {
        if (terminalError != null) {
            return;
        }
        terminalError = ClientErrors.afterFailure(cause, "writer for producer " + producer);
        loopProducers.remove(Map.entry(stream, producer), onFenced);
        entry.cancel();
        fencer.cancel(cause);
        sender.close();
        if (timeoutTimer != null) {
            timeoutTimer.cancel();
        }
        if (closeHook != null) {
            closeHook.cancel();
        }
        events.fail(cause);
    }

    /** Schedules the periodic check for timed-out events and idleness. */
    private void scheduleTimeoutCheck() {
        if (timeoutTimer == null) {
            long before = events.accepted();
            timeoutTimer = loop.schedule(options.deadline().dividedBy(8), () -> checkTimeout(before));
        }
    }

    private void checkTimeout(long acceptedBefore) {
        timeoutTimer = null;
        if (events.isDrained() && events.accepted() == acceptedBefore && sender.suspend()) {
            return;
        }
        if (System.nanoTime() - events.oldestNanos() > options.deadline().toNanos()) {
            fail(new UnavailableException(
                    "write to stream " + stream + " was not acknowledged within " + options.deadline()));
        } else {
            scheduleTimeoutCheck();
        }
    }
}
