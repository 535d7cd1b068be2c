/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.admin.StreamTransactions;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.group.GroupConsumer;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Consumes events as a member of a reader group. The group's segments are distributed among its members, and each event
 * is delivered at least once. Immutable and thread-safe.
 *
 * <pre>{@code
 * EventConsumer consumer = group.reader("pod-1", Serializers.utf8()).handle(event -> save(event.value()));
 * }</pre>
 *
 * <p><b>Membership.</b> The reader is a member for the life of an {@link EventConsumer} or a subscription, which
 * completes when the group has reached its end cuts or the end of its sealed streams. When it ends for any reason, the
 * reader leaves, and other members receive its unprocessed events. If the process crashes or loses connectivity, they
 * resume at its last commit after {@link ConsumerOptions#sessionTimeout}.
 *
 * <p>A new member replaces any member with the same name, in this or another process. A member fails with
 * {@link ClosedException} if it is replaced or marked offline. A reader that has joined once rejoins automatically after
 * an outage, an expired session or a reset, except with {@link #eventsAndCheckpoints}.
 *
 * <p><b>Deleted data.</b> If unread data is deleted, a reader fails once with {@link TruncatedException}, regardless of
 * the amount. The next reader resumes from the oldest retained events, even if the stream was deleted and recreated.
 * {@link ReaderOptions#skipTruncated} suppresses the error for truncated events, but not for deleted streams. If all
 * streams have been deleted, readers fail with {@link NotFoundException}.
 *
 * <p>If a fully read stream is recreated, a member adds the new stream to the group within seconds.
 */
public final class GroupReader<T> {

    private final Supplier<LoopResources> resources;
    private final StreamName group;
    private final String name;
    private final Serializer<T> serializer;
    private final ReaderOptions readerOptions;
    private final ConsumerOptions options;
    private final Consumer<Set<String>> assignmentListener;
    private final Function<StreamName, Completable> authorizer;

    GroupReader(
            Supplier<LoopResources> resources,
            StreamName group,
            String name,
            Serializer<T> serializer,
            ReaderOptions readerOptions,
            ConsumerOptions options,
            Consumer<Set<String>> assignmentListener,
            Function<StreamName, Completable> authorizer) {
        this.resources = resources;
        this.group = group;
        this.name = name;
        this.serializer = serializer;
        this.readerOptions = readerOptions;
        this.options = options;
        this.assignmentListener = assignmentListener;
        this.authorizer = authorizer;
    }

    /** Returns a copy of this reader with the given options for fetching data. */
    public GroupReader<T> with(ReaderOptions newOptions) {
        return new GroupReader<>(
                resources, group, name, serializer, newOptions, options, assignmentListener, authorizer);
    }

    /** Returns a copy of this reader with the given options for sessions, concurrency and failures. */
    public GroupReader<T> with(ConsumerOptions newOptions) {
        return new GroupReader<>(
                resources, group, name, serializer, readerOptions, newOptions, assignmentListener, authorizer);
    }

    /**
     * Returns a copy of this reader that reports each change of its segments, by qualified name. The listener runs on the
     * handler's context, before the first event of a new segment. It receives an empty set when a session ends. Another
     * member may already own a removed segment, so use the listener to drop cached state, not to write it.
     */
    public GroupReader<T> withAssignmentListener(Consumer<Set<String>> listener) {
        return new GroupReader<>(resources, group, name, serializer, readerOptions, options, listener, authorizer);
    }

    /**
     * Returns a copy of this reader that calls a function before it reads from a stream, for services that consume on behalf of
     * users with fewer permissions. Any member can change the group's state, so checking the group's configuration is not enough.
     *
     * <p>The function runs on the client's event loop, and must not block. If its result fails for a stream of the group, the
     * reader fails. If it fails with {@link RejectedException} for the stream of a replayed dead letter, only the replay waits.
     */
    public GroupReader<T> withAuthorizer(Function<StreamName, Completable> check) {
        return new GroupReader<>(resources, group, name, serializer, readerOptions, options, assignmentListener, check);
    }

    /**
     * Starts a consumer that calls a handler for each event, and acknowledges the event when the result completes. Up to
     * {@link ConsumerOptions#concurrency} events are handled at a time. Events with the same key are handled one after
     * another, in write order, also across retries, scaling and rebalancing. If the stream stores no keys (see
     * {@link StreamFormat}), this applies to all events in a segment.
     *
     * <p>A handler error and a timeout are failed attempts, to which {@link ConsumerOptions#retry} and
     * {@link ConsumerOptions#onFailure} apply; see also {@link HandlerException}. A {@link DeserializationException} is
     * not retried.
     */
    public EventConsumer handle(EventHandler<T> handler) {
        return consumer().handle(handler);
    }

    /**
     * Like {@link #handle}, but passes the available events to each call, without waiting for a batch to fill. Concurrent
     * batches have no key in common. If a batch fails, each of its events is retried as a batch of one, and only those
     * calls count as attempts.
     *
     * @param maxEvents the maximum size of a batch
     * @throws IllegalArgumentException if {@code maxEvents} is less than 1
     */
    public EventConsumer handleBatches(int maxEvents, BatchHandler<T> handler) {
        return consumer().handleBatches(ConsumerOptions.checkPositive("maxEvents", maxEvents), handler);
    }

    /**
     * Writes the results of each event to another stream exactly once. The group's position and the output are committed
     * atomically, every {@link ConsumerOptions#commitInterval}. Events are processed as by {@link #handle}, and their
     * results are written in input order for each key. Dead letters are written at least once.
     *
     * <p>All members of the group must use this method with the same output stream. Resetting the group to an earlier
     * position writes the results again. Requires a Headrace server.
     *
     * @param output an existing stream; each record must be at most 8 MiB
     */
    public <R> EventConsumer transform(
            StreamName output, Serializer<R> outputSerializer, EventTransformer<T, R> transformer) {
        return consumer().transform(output, outputSerializer, transformer);
    }

    /**
     * Emits events on demand, in write order for each routing key, for the subscriber to acknowledge individually.
     * Unacknowledged events are delivered again when this reader leaves. The subscription fails with
     * {@link ProcessingException} if a delivery is not answered within {@link ConsumerOptions#ackTimeout}.
     *
     * <p>By default, an event is emitted only after the previous one with its key has been acknowledged; see
     * {@link ConsumerOptions#keyOrder}. To process several events of a key together, use {@link #handleBatches}.
     */
    public Flowable<Delivery<T>> deliveries() {
        return Flowable.defer(() -> consumer().deliveries());
    }

    /**
     * Emits events interleaved with checkpoints, for applications that save their own state at each checkpoint. An event
     * counts as processed once the subscriber passes a later checkpoint, and emission is suspended until it does.
     * Segments move between members only at checkpoints. The retry and failure policies do not apply.
     *
     * <p>If the session expires or the group is reset, the subscription fails with {@link UnavailableException}. The
     * application should then restore its state from the last passed checkpoint and subscribe again.
     */
    public Flowable<GroupEvent<T>> eventsAndCheckpoints() {
        return Flowable.defer(() -> consumer().eventsAndCheckpoints());
    }

    private GroupConsumer<T> consumer() {
        LoopResources loopResources = resources.get();
        return new GroupConsumer<>(
                loopResources,
                group,
                name,
                serializer,
                readerOptions,
                options,
                assignmentListener,
                new GroupConsumer.Streams() {
                    @Override
                    public Administration administration() {
                        return new Administration(loopResources);
                    }

                    @Override
                    public <E> EventWriter<E> writer(StreamName stream, Serializer<E> events, WriterOptions writing) {
                        return new EventWriter<>(loopResources, stream, events, writing);
                    }

                    @Override
                    public <E> EventReader<E> reader(StreamName stream, Serializer<E> events) {
                        return new EventReader<>(
                                () -> loopResources,
                                stream,
                                events,
                                ReaderOptions.defaults(),
                                ReadFrom.earliest(),
                                null);
                    }

                    @Override
                    public Completable authorize(StreamName stream) {
                        return Completable.defer(() -> authorizer.apply(stream));
                    }

                    @Override
                    public StreamTransactions transactions(StreamName stream) {
                        return new DefaultStreamTransactions(loopResources, stream);
                    }
                });
    }
}
