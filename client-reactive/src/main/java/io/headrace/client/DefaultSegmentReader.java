/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.read.SegmentSubscription;
import io.headrace.client.spi.SegmentEvent;
import io.headrace.client.spi.SegmentReader;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Implements {@link SegmentReader} on one of the client's event loops. Thread-safe. */
final class DefaultSegmentReader<T> implements SegmentReader<T> {
    private final LoopResources resources;
    private final Serializer<T> serializer;
    private final ReaderOptions options;
    private final AtomicBoolean isSubscribed = new AtomicBoolean();

    // Accessed only on the event loop.
    private final List<Consumer<SegmentSubscription<T>>> pendingChanges = new ArrayList<>();
    private @Nullable SegmentSubscription<T> subscription;

    DefaultSegmentReader(LoopResources resources, Serializer<T> serializer, ReaderOptions options) {
        this.resources = resources;
        this.serializer = serializer;
        this.options = options;
    }

    @Override
    public Flowable<SegmentEvent<T>> events() {
        return Flowable.defer(() -> isSubscribed.getAndSet(true)
                ? Flowable.error(new IllegalStateException("segment reader allows only one subscription"))
                : Flowable.fromPublisher(subscriber ->
                        SegmentSubscription.subscribe(resources, serializer, options, this::onSubscribed, subscriber)));
    }

    private void onSubscribed(SegmentSubscription<T> started) {
        subscription = started;
        pendingChanges.forEach(change -> change.accept(started));
        pendingChanges.clear();
    }

    @Override
    public void add(SegmentRange range) {
        applyChange(active -> active.add(range));
    }

    @Override
    public void add(SegmentRange range, OptionalLong history) {
        applyChange(active -> active.add(range, history));
    }

    @Override
    public void pause(String segment) {
        applyChange(active -> active.pause(segment));
    }

    @Override
    public void resume(String segment) {
        applyChange(active -> active.resume(segment));
    }

    @Override
    public void remove(String segment) {
        applyChange(active -> active.remove(segment));
    }

    @Override
    public Single<Duration> connectionAge(String segment) {
        return resources
                .loop()
                .single(() -> Future.succeededFuture(
                        subscription == null ? Duration.ZERO : subscription.connectionAge(segment)));
    }

    private void applyChange(Consumer<SegmentSubscription<T>> change) {
        resources.loop().execute(() -> {
            SegmentSubscription<T> current = subscription;
            if (current == null) {
                pendingChanges.add(change);
            } else {
                change.accept(current);
            }
        });
    }
}
