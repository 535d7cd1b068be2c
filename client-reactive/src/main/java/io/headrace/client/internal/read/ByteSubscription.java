/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.read;

import io.headrace.client.HeadraceException;
import io.headrace.client.StreamName;
import io.headrace.client.TruncatedException;
import io.headrace.client.internal.ClientErrors;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.bytes.ByteSegment;
import io.headrace.client.internal.loop.ClientLoop;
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
    private final ClientLoop loop;
    private final LoopResources resources;
    private final long from;
    private final long to;
    private final int bufferBytes;
    private final Subscriber<? super ByteBuffer> subscriber;
    private final AtomicLong demand = new AtomicLong();
    private volatile boolean done;

    private @Nullable SegmentFetcher fetcher;
    private ClientLoop.@Nullable Cancellable closeHook;

    private ByteSubscription(
            LoopResources resources, long from, long to, int bufferBytes, Subscriber<? super ByteBuffer> subscriber) {
        this.loop = resources.loop();
        this.resources = resources;
        this.from = from;
        this.to = to;
        this.bufferBytes = bufferBytes;
        this.subscriber = subscriber;
    }

    /** Creates and starts a subscription for {@code subscriber}. */
    public static void subscribe(
            LoopResources resources,
            StreamName stream,
            long from,
            long to,
            int bufferBytes,
            Subscriber<? super ByteBuffer> subscriber) {
        ByteSubscription subscription = new ByteSubscription(resources, from, to, bufferBytes, subscriber);
        subscriber.onSubscribe(subscription);
        if (!subscription.loop.execute(() -> subscription.start(new ByteSegment(resources, stream)))) {
            subscription.onFailed(ClientLoop.closedError());
        }
    }

    private void start(ByteSegment segment) {
        if (done) {
            return;
        }
        closeHook = loop.addCloseHook(() -> onFailed(ClientLoop.closedError()));
        segment.name().onComplete(this::open, cause -> onFailed(ClientErrors.of(cause)));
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
            loop.execute(() -> fail(new IllegalArgumentException(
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
        SegmentFetcher current = fetcher;
        if (!done && current != null && (demand.get() > 0 || current.offset() >= to)) {
            current.read(bufferBytes);
        }
    }

    @Override
    public void onBytes(ByteBuf bytes) {
        if (done) {
            return;
        }
        demand.getAndUpdate(n -> n == Long.MAX_VALUE ? n : n - 1);
        SegmentFetcher current = fetcher;
        boolean isLast = current == null || current.offset() >= to;
        if (!isLast) {
            fetchMore(); // overlap the next fetch with the subscriber's processing
        }
        try {
            subscriber.onNext(bytes.nioBuffer());
        } catch (Throwable e) {
            // The exception must not propagate to the shared connection.
            fail(e);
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
            ClientLoop.invokeSafely(Subscriber::onComplete, subscriber);
        }
    }

    @Override
    public void onTruncated(long startOffset) {
        fail(new TruncatedException("data was deleted before it was read", startOffset));
    }

    @Override
    public void onFailed(HeadraceException cause) {
        fail(cause);
    }

    private void fail(Throwable cause) {
        if (!done) {
            done = true;
            close();
            ClientLoop.invokeSafely(subscriber::onError, cause);
        }
    }

    private void close() {
        if (closeHook != null) {
            closeHook.cancel();
        }
        if (fetcher != null) {
            fetcher.close();
        }
    }
}
