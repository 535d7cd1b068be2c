/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.s3;

import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscriber;
import org.reactivestreams.Subscription;
import software.amazon.awssdk.core.async.AsyncRequestBody;

/**
 * A request body backed by a buffer range. The AWS SDK does not signal when it has finished with its input, and may
 * still use it after a cancelled request has completed. This class therefore publishes small copies, and never reads
 * the buffer after {@link #close}.
 */
final class ByteBufBody implements AsyncRequestBody, AutoCloseable {
    private static final int COPY_BYTES = 128 << 10;

    private final ByteBuf bytes;
    private final int index;
    private final int length;

    /** Guarded by this. */
    private boolean closed;

    /** @param bytes must not be modified until this body is closed */
    ByteBufBody(ByteBuf bytes, int index, int length) {
        this.bytes = bytes;
        this.index = index;
        this.length = length;
    }

    @Override
    public Optional<Long> contentLength() {
        return Optional.of((long) length);
    }

    /** May be called more than once, to compute a checksum or to retry the request. */
    @Override
    public void subscribe(Subscriber<? super ByteBuffer> subscriber) {
        subscriber.onSubscribe(new BodySubscription(subscriber));
    }

    @Override
    public synchronized void close() {
        closed = true;
    }

    private synchronized @Nullable ByteBuffer copy(int from) {
        if (closed) {
            return null;
        }
        byte[] data = new byte[Math.min(COPY_BYTES, length - from)];
        bytes.getBytes(index + from, data);
        return ByteBuffer.wrap(data);
    }

    private final class BodySubscription implements Subscription {
        private final Subscriber<? super ByteBuffer> subscriber;

        /** Guarded by this. */
        private int position;

        private long demand;
        private boolean emitting;
        private boolean terminated;

        BodySubscription(Subscriber<? super ByteBuffer> subscriber) {
            this.subscriber = subscriber;
        }

        @Override
        public void request(long count) {
            synchronized (this) {
                demand = count > Long.MAX_VALUE - demand ? Long.MAX_VALUE : demand + count;
                if (emitting) {
                    return;
                }
                emitting = true;
            }
            emit();
        }

        @Override
        public synchronized void cancel() {
            terminated = true;
        }

        private void emit() {
            boolean more = true;
            while (more) {
                more = emitOne();
            }
        }

        private boolean emitOne() {
            ByteBuffer data;
            boolean complete;
            synchronized (this) {
                complete = position == length;
                if (terminated || (demand == 0 && !complete)) {
                    emitting = false;
                    return false;
                }
                data = complete ? null : copy(position);
                terminated = data == null;
                demand--;
                position += data == null ? 0 : data.remaining();
            }
            if (data != null) {
                subscriber.onNext(data);
            } else if (complete) {
                subscriber.onComplete();
            } else {
                subscriber.onError(new IllegalStateException("request was cancelled"));
            }
            return data != null;
        }
    }
}
