/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.read;

import io.headrace.client.HeadraceException;
import io.headrace.client.StreamName;
import io.headrace.client.TruncatedException;
import io.headrace.client.internal.Errors;
import io.headrace.client.internal.Resources;
import io.headrace.client.internal.bytes.ByteSegment;
import io.headrace.client.internal.loop.Loop;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscriber;
import org.reactivestreams.Subscription;

/**
 * A subscription to a byte stream. The subscriber may request and cancel from any thread; all other work runs on the
 * event loop. Buffers are fetched one at a time and only on demand, so no data is queued.
 */
public final class ByteSubscription implements Subscription, SegmentFetcher.Sink {
    private final Loop loop;
    private final Resources resources;
    private final long from;
    private final long to;
    private final int bufferBytes;
    private final Subscriber<? super ByteBuffer> subscriber;
    private final AtomicLong demand = new AtomicLong();
    private volatile boolean done;

    private @Nullable SegmentFetcher fetcher;
    private Loop.@Nullable Cancellable ending;

    private ByteSubscription(
            Resources resources, long from, long to, int bufferBytes, Subscriber<? super ByteBuffer> subscriber) {
        this.loop = resources.loop();
        this.resources = resources;
        this.from = from;
        this.to = to;
        this.bufferBytes = bufferBytes;
        this.subscriber = subscriber;
    }

    /** Creates and starts a subscription for {@code subscriber}. */
    public static void begin(
            Resources resources,
            StreamName stream,
            long from,
            long to,
            int bufferBytes,
            Subscriber<? super ByteBuffer> subscriber) {
        ByteSubscription reading = new ByteSubscription(resources, from, to, bufferBytes, subscriber);
        subscriber.onSubscribe(reading);
        if (!reading.loop.execute(() -> reading.start(new ByteSegment(resources, stream)))) {
            reading.onFailed(Loop.closed());
        }
    }

    private void start(ByteSegment segment) {
        if (done) {
            return;
        }
        ending = loop.whenEnding(() -> onFailed(Loop.closed()));
        segment.name().onComplete(this::open, cause -> onFailed(Errors.of(cause)));
    }

    private void open(String segment) {
        if (!done) {
            fetcher = new SegmentFetcher(resources, segment, from, to, this);
            fetchMore();
        }
    }

    @Override
    public void request(long buffers) {
        if (buffers <= 0) {
            loop.execute(() -> end(new IllegalArgumentException(
                    "request must be positive (Reactive Streams rule 3.9), got " + buffers)));
            return;
        }
        demand.getAndAccumulate(buffers, (a, b) -> a + b < 0 ? Long.MAX_VALUE : a + b);
        loop.execute(this::fetchMore);
    }

    @Override
    public void cancel() {
        if (!done) {
            done = true;
            loop.execute(this::close);
        }
    }

    private void fetchMore() {
        SegmentFetcher open = fetcher;
        if (!done && open != null && (demand.get() > 0 || open.offset() >= to)) {
            open.read(bufferBytes);
        }
    }

    @Override
    public void onBytes(ByteBuf bytes) {
        if (done) {
            return;
        }
        demand.getAndUpdate(n -> n == Long.MAX_VALUE ? n : n - 1);
        SegmentFetcher open = fetcher;
        boolean isLast = open == null || open.offset() >= to;
        if (!isLast) {
            fetchMore(); // overlap the next fetch with the subscriber's processing
        }
        try {
            subscriber.onNext(bytes.nioBuffer());
        } catch (Throwable e) {
            // The exception must not propagate to the shared connection.
            end(e);
        }
        if (isLast) {
            fetchMore();
        }
    }

    @Override
    public void onEnd() {
        if (!done) {
            done = true;
            close();
            Loop.call(Subscriber::onComplete, subscriber);
        }
    }

    @Override
    public void onTruncated(long startOffset) {
        end(new TruncatedException("data was deleted before it was read", startOffset));
    }

    @Override
    public void onFailed(HeadraceException cause) {
        end(cause);
    }

    private void end(Throwable cause) {
        if (!done) {
            done = true;
            close();
            Loop.call(subscriber::onError, cause);
        }
    }

    private void close() {
        if (ending != null) {
            ending.cancel();
        }
        if (fetcher != null) {
            fetcher.end();
        }
    }
}
