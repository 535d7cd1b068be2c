/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.internal.Resources;
import io.headrace.client.internal.read.SegmentSubscription;
import io.reactivex.rxjava3.core.Flowable;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads many segments, of any streams, as one flow and within one bound on memory. For programs that decide by themselves who reads
 * which segment, and in which order: {@link Administration#successors} tells what follows. All others use an {@link EventReader} or a
 * {@link ReaderGroup}.
 *
 * <pre>{@code
 * SegmentReader<String> reader = client.segmentReader(Serializers.utf8(), ReaderOptions.defaults());
 * reader.add(new SegmentRange(StreamName.of("shop/orders"), 0, 0, Long.MAX_VALUE));
 * Flowable<SegmentEvent<String>> all = reader.events();
 * }</pre>
 *
 * <p>Segments may be added and removed at any time, by any thread, also before somebody subscribes. Each change takes effect a
 * moment later: until then events of the segment may still come.
 */
public final class SegmentReader<T> {
    private final Resources resources;
    private final Serializer<T> serializer;
    private final ReaderOptions options;
    private final AtomicBoolean isSubscribed = new AtomicBoolean();

    // On the loop.
    private final List<Consumer<SegmentSubscription<T>>> changes = new ArrayList<>();
    private @Nullable SegmentSubscription<T> subscription;

    SegmentReader(Resources resources, Serializer<T> serializer, ReaderOptions options) {
        this.resources = resources;
        this.serializer = serializer;
        this.options = options;
    }

    /**
     * The events of all segments, several of one segment at a time: as many as are there, up to 256 KiB, or a single larger one.
     * Segments take turns. Without demand nothing is read, and read-ahead stays within the bound in the options, for all segments
     * together. Never completes, since segments may be added. Only for one subscriber.
     */
    public Flowable<SegmentEvent<T>> events() {
        return Flowable.defer(() -> isSubscribed.getAndSet(true)
                ? Flowable.error(new IllegalStateException("a segment reader has one subscriber"))
                : Flowable.fromPublisher(subscriber ->
                        SegmentSubscription.begin(resources, serializer, options, this::begun, subscriber)));
    }

    private void begun(SegmentSubscription<T> begun) {
        subscription = begun;
        changes.forEach(change -> change.accept(begun));
        changes.clear();
    }

    /**
     * Begins to read a segment, unless it is being read.
     *
     * @param range must begin at an event; {@link Long#MAX_VALUE} as its end to go on until the segment is sealed
     */
    public void add(SegmentRange range) {
        change(reading -> reading.add(range));
    }

    /**
     * Stops reading a segment, for the time being. It may still turn out to be finished or truncated. No effect if it is not being
     * read.
     *
     * @param segment its full name
     */
    public void pause(String segment) {
        change(reading -> reading.pause(segment));
    }

    /** Goes on with a segment that was paused. No effect if it is not being read. */
    public void resume(String segment) {
        change(reading -> reading.resume(segment));
    }

    /** Stops reading a segment for good. No effect if it is not being read. */
    public void remove(String segment) {
        change(reading -> reading.remove(segment));
    }

    private void change(Consumer<SegmentSubscription<T>> change) {
        resources.loop().execute(() -> {
            SegmentSubscription<T> current = subscription;
            if (current == null) {
                changes.add(change);
            } else {
                change.accept(current);
            }
        });
    }
}
