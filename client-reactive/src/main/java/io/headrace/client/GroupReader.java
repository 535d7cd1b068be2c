/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.group.GroupSubscription;
import io.reactivex.rxjava3.core.Flowable;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;

/**
 * Reads events as a member of a reader group. The group's segments are distributed among its members, so each event is
 * read by one member. The reader is a member for the duration of a subscription. Only one subscription may be active at
 * a time; after a cancellation, the next subscription waits until the previous one has left the group. Thread-safe.
 * Events are emitted on an event loop, which subscribers must not block.
 *
 * <p>A subscription fails with {@link ConflictException} if the reader name is already in use, or with
 * {@link ClosedException} if the reader is declared offline or the group is reset. When a subscription terminates for
 * any reason, the reader leaves the group and other members resume from its position. If the process crashes or loses
 * connectivity, other members resume from the last checkpoint, but only after {@link ReaderGroup#readerOffline} is
 * called.
 *
 * <p>If unread data is deleted, a reader fails once with {@link TruncatedException}, regardless of the amount. The next
 * reader resumes from the oldest retained events, even if the stream was deleted and recreated.
 * {@link ReaderOptions#skipTruncated} suppresses the error for truncated events, but not for deleted streams. If all
 * streams have been deleted, readers fail with {@link NotFoundException}.
 *
 * <p>If a fully read stream is recreated, the next reader to join adds the new stream to the group.
 */
public final class GroupReader<T> {
    private final Supplier<LoopResources> resources;
    private final String scope;
    private final String group;
    private final String id;
    private final Serializer<T> serializer;
    private final ReaderOptions options;

    /** The most recent subscription that may still be a group member. */
    private final AtomicReference<@Nullable GroupSubscription<?>> latest;

    GroupReader(
            Supplier<LoopResources> resources,
            String scope,
            String group,
            String id,
            Serializer<T> serializer,
            ReaderOptions options) {
        this(resources, scope, group, id, serializer, options, new AtomicReference<>());
    }

    private GroupReader(
            Supplier<LoopResources> resources,
            String scope,
            String group,
            String id,
            Serializer<T> serializer,
            ReaderOptions options,
            AtomicReference<@Nullable GroupSubscription<?>> latest) {
        this.resources = resources;
        this.scope = scope;
        this.group = group;
        this.id = id;
        this.serializer = serializer;
        this.options = options;
        this.latest = latest;
    }

    /** Returns a copy of this reader with the same name and the given options. */
    public GroupReader<T> with(ReaderOptions newOptions) {
        return new GroupReader<>(resources, scope, group, id, serializer, newOptions, latest);
    }

    /**
     * Emits the events from this reader's segments, in write order for each routing key. Data is fetched only on
     * demand. Completes when the group has reached its end cuts or the end of its sealed streams.
     *
     * <p>An event is considered consumed once it is emitted, so events still queued downstream at cancellation are not
     * redelivered. Applications that hand events to other threads should use {@link #eventsAndCheckpoints}.
     *
     * <p>If the subscriber cancels from within {@code onNext}, as {@code take} does, the current event is considered
     * consumed. If another thread cancels during emission, the last events may not reach the subscriber, so up to 1,000
     * events are treated as unconsumed and may be redelivered. This is a heuristic; for a guarantee, acknowledge events
     * with {@link #events(Publisher)}.
     */
    public Flowable<Event<T>> events() {
        return createFlowable(false, null).map(read -> ((GroupEvent.Read<T>) read).event());
    }

    /**
     * Emits events like {@link #events()}, with explicit acknowledgements. An event is considered consumed once
     * {@code acknowledged} emits its {@link Event#position} or a later one. When this reader leaves, unacknowledged
     * events are redelivered to other members. During a checkpoint, emission is suspended until all preceding events
     * are acknowledged.
     */
    public Flowable<Event<T>> events(Publisher<Position> acknowledged) {
        return createFlowable(false, acknowledged).map(read -> ((GroupEvent.Read<T>) read).event());
    }

    /**
     * Emits events like {@link #events()}, interleaved with checkpoints. An event is considered consumed once the
     * subscriber passes a later checkpoint. When this reader leaves, events after its last passed checkpoint are
     * redelivered to other members. Emission is suspended at each checkpoint until the subscriber passes it.
     */
    public Flowable<GroupEvent<T>> eventsAndCheckpoints() {
        return createFlowable(true, null);
    }

    private Flowable<GroupEvent<T>> createFlowable(
            boolean emitCheckpoints, @Nullable Publisher<Position> acknowledged) {
        return Flowable.fromPublisher(subscriber -> GroupSubscription.subscribe(
                resources.get(),
                scope,
                group,
                id,
                serializer,
                options,
                emitCheckpoints,
                acknowledged,
                latest,
                subscriber));
    }
}
