/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.s3;

import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscriber;
import org.reactivestreams.Subscription;
import software.amazon.awssdk.core.async.AsyncResponseTransformer;
import software.amazon.awssdk.core.async.SdkPublisher;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;

/**
 * Writes a response body to a buffer. The buffer is never modified after {@link #close}, even if the AWS SDK delivers
 * more data.
 */
final class ByteBufSink implements AsyncResponseTransformer<GetObjectResponse, GetObjectResponse>, AutoCloseable {
    private final ByteBuf bytes;
    private final int start;
    private CompletableFuture<GetObjectResponse> result = new CompletableFuture<>();
    private @Nullable GetObjectResponse response;

    /** The current attempt number. After a retry, late data from earlier attempts is ignored. */
    private int attempt;

    private boolean closed;

    /** @param into the destination, sized for the response; retained until this sink is closed */
    ByteBufSink(ByteBuf into) {
        this.bytes = into.retain();
        this.start = into.writerIndex();
    }

    @Override
    public synchronized void close() {
        closed = true;
        bytes.release();
    }

    @Override
    public synchronized CompletableFuture<GetObjectResponse> prepare() {
        attempt++;
        if (!closed) {
            bytes.writerIndex(start);
        }
        result = new CompletableFuture<>();
        return result;
    }

    @Override
    public synchronized void onResponse(GetObjectResponse newResponse) {
        response = newResponse;
    }

    @Override
    public synchronized void exceptionOccurred(Throwable error) {
        result.completeExceptionally(error);
    }

    @Override
    public void onStream(SdkPublisher<ByteBuffer> body) {
        BodySubscriber receiver;
        synchronized (this) {
            receiver = new BodySubscriber(attempt, result);
        }
        body.subscribe(receiver);
    }

    private synchronized boolean add(int attemptNumber, ByteBuffer data) {
        if (closed || attemptNumber != attempt || data.remaining() > bytes.writableBytes()) {
            return false;
        }
        bytes.writeBytes(data);
        return true;
    }

    private synchronized @Nullable GetObjectResponse response() {
        return response;
    }

    private final class BodySubscriber implements Subscriber<ByteBuffer> {
        private final int attemptNumber;
        private final CompletableFuture<GetObjectResponse> received;
        private @Nullable Subscription subscription;

        BodySubscriber(int attemptNumber, CompletableFuture<GetObjectResponse> received) {
            this.attemptNumber = attemptNumber;
            this.received = received;
        }

        @Override
        public void onSubscribe(Subscription newSubscription) {
            subscription = newSubscription;
            newSubscription.request(Long.MAX_VALUE);
        }

        @Override
        public void onNext(ByteBuffer data) {
            if (!add(attemptNumber, data)) {
                if (subscription != null) {
                    subscription.cancel();
                }
                received.completeExceptionally(new IllegalStateException("received more bytes than requested"));
            }
        }

        @Override
        public void onError(Throwable error) {
            received.completeExceptionally(error);
        }

        @Override
        public void onComplete() {
            received.complete(response());
        }
    }
}
