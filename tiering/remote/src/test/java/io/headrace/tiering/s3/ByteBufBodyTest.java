/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.s3;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.tiering.SeededBytes;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.reactivestreams.Subscriber;
import org.reactivestreams.Subscription;

final class ByteBufBodyTest {
    private static final int LENGTH = 500_000;

    private final ByteBuf bytes = Unpooled.wrappedBuffer(SeededBytes.of(1, LENGTH + 20));
    private final ByteBufBody body = new ByteBufBody(bytes, 10, LENGTH);

    @Test
    void deliversAllBytesToEachSubscriber() {
        assertThat(body.contentLength()).hasValue((long) LENGTH);
        for (int demand : new int[] {1, 3, Integer.MAX_VALUE}) {
            RecordingSubscriber receiver = new RecordingSubscriber(demand);
            body.subscribe(receiver);
            assertThat(receiver.terminalSignal).isEqualTo("complete");
            assertThat(receiver.received.toByteArray()).isEqualTo(SeededBytes.of(1, 10, LENGTH));
        }
    }

    @Test
    void respectsDemandAndCancellation() {
        RecordingSubscriber receiver = new RecordingSubscriber(0);
        body.subscribe(receiver);
        assertThat(receiver.received.size()).isZero();
        receiver.request(2);
        int receivedBytes = receiver.received.size();
        assertThat(receivedBytes).isBetween(1, LENGTH - 1);
        assertThat(receiver.terminalSignal).isNull();
        receiver.cancel();
        receiver.request(100);
        assertThat(receiver.received.size()).isEqualTo(receivedBytes);
        assertThat(receiver.terminalSignal).isNull();
    }

    @Test
    void doesNotReadBufferAfterClose() {
        RecordingSubscriber receiver = new RecordingSubscriber(0);
        body.subscribe(receiver);
        receiver.request(1);
        body.close();
        bytes.release();
        receiver.request(10);
        assertThat(receiver.terminalSignal).isEqualTo("error");
        RecordingSubscriber late = new RecordingSubscriber(1);
        body.subscribe(late);
        assertThat(late.terminalSignal).isEqualTo("error");
        assertThat(late.received.size()).isZero();
    }

    @Test
    void completesEmptyBody() {
        RecordingSubscriber receiver = new RecordingSubscriber(1);
        new ByteBufBody(Unpooled.EMPTY_BUFFER, 0, 0).subscribe(receiver);
        assertThat(receiver.terminalSignal).isEqualTo("complete");
    }

    /** Requests the initial demand, then one more buffer for each buffer received. */
    private static final class RecordingSubscriber implements Subscriber<ByteBuffer> {
        private final int demand;
        private final ByteArrayOutputStream received = new ByteArrayOutputStream();
        private @Nullable Subscription subscription;
        private @Nullable String terminalSignal;

        RecordingSubscriber(int demand) {
            this.demand = demand;
        }

        void request(int count) {
            requireNonNull(subscription).request(count);
        }

        void cancel() {
            requireNonNull(subscription).cancel();
        }

        @Override
        public void onSubscribe(Subscription newSubscription) {
            subscription = newSubscription;
            if (demand > 0) {
                newSubscription.request(demand);
            }
        }

        @Override
        public void onNext(ByteBuffer data) {
            byte[] copy = new byte[data.remaining()];
            data.get(copy);
            received.writeBytes(copy);
            if (demand > 0) {
                requireNonNull(subscription).request(1);
            }
        }

        @Override
        public void onError(Throwable error) {
            terminalSignal = terminalSignal == null ? "error" : "terminated twice";
        }

        @Override
        public void onComplete() {
            terminalSignal = terminalSignal == null ? "complete" : "terminated twice";
        }
    }
}
