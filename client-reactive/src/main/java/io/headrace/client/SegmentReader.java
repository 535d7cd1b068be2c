/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.read.SegmentSubscription;
import io.reactivex.rxjava3.core.Flowable;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads segments from any number of streams into one {@link Flowable}, under a shared memory limit. Intended for
 * applications that manage segment assignment and ordering themselves, using {@link Administration#successors}. Most
 * applications should use an {@link EventReader} or a {@link ReaderGroup} instead.
 *
 * <pre>{@code
 * SegmentReader<String> reader = client.segmentReader(Serializers.utf8(), ReaderOptions.defaults());
 * reader.add(new SegmentRange(StreamName.of("shop/orders"), 0, 0, Long.MAX_VALUE));
 * Flowable<SegmentEvent<String>> all = reader.events();
 * }</pre>
 *
 * <p>Segments may be added and removed from any thread at any time, even before subscription. Changes are applied
 * asynchronously, so a segment's events may still be emitted briefly after it is paused or removed.
 */
public final class SegmentReader<T> {
    private final LoopResources resources;
    private final Serializer<T> serializer;
    private final ReaderOptions options;
    private final AtomicBoolean isSubscribed = new AtomicBoolean();

    // Accessed only on the event loop.
    private final List<Consumer<SegmentSubscription<T>>> pendingChanges = new ArrayList<>();
    private @Nullable SegmentSubscription<T> subscription;

    SegmentReader(LoopResources resources, Serializer<T> serializer, ReaderOptions options) {
        this.resources = resources;
        this.serializer = serializer;
        this.options = options;
    }

    /**
     * Emits batches of events from all segments, round-robin. A batch holds up to 256 KiB of available events from one
     * segment, or a single larger event. Data is fetched only on demand, and total read-ahead is limited by
     * {@link ReaderOptions#maxBytesAhead}.
     *
     * <p>Never completes, because more segments may be added. Only one subscription is allowed; further subscriptions
     * fail with {@link IllegalStateException}.
     */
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

    /**
     * Starts reading a segment. Has no effect if it is already being read.
     *
     * @param range must start at an event boundary; use {@link Long#MAX_VALUE} as the end offset to read until the
     *     segment is sealed
     */
    public void add(SegmentRange range) {
        applyChange(active -> active.add(range));
    }

    /**
     * Pauses a segment. It may still be reported as finished or truncated. Has no effect if the segment is not being
     * read.
     *
     * @param segment the qualified segment name
     */
    public void pause(String segment) {
        applyChange(active -> active.pause(segment));
    }

    /**
     * Resumes a paused segment. Has no effect if the segment is not being read.
     *
     * @param segment the qualified segment name
     */
    public void resume(String segment) {
        applyChange(active -> active.resume(segment));
    }

    /**
     * Removes a segment from this reader. Has no effect if the segment is not being read.
     *
     * @param segment the qualified segment name
     */
    public void remove(String segment) {
        applyChange(active -> active.remove(segment));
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
