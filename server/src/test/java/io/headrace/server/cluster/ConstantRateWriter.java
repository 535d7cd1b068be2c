/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static io.headrace.testkit.runner.HangLimit.HANG_NANOS;

import io.headrace.client.EventWriter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Writes events with many keys to all segments of a stream at a constant rate, and tracks their latency. */
final class ConstantRateWriter implements AutoCloseable {
    private static final int SEGMENTS = 16;
    private static final int KEYS = 200;
    private static final int MAX_IN_FLIGHT = 20_000;

    private final StreamName stream;
    private final EventWriter<byte[]> writer;
    private final int eventBytes;
    private final long intervalNanos;
    private final Thread thread = new Thread(this::write, "steady-writing");
    private final Semaphore permits = new Semaphore(MAX_IN_FLIGHT);
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private final AtomicLong maxLatencyNanos = new AtomicLong();

    /** The send time of the latest acknowledged event, per key. */
    private final AtomicLongArray acknowledged = new AtomicLongArray(KEYS);

    private volatile boolean stopped;

    private ConstantRateWriter(HeadraceClient client, StreamName stream, int bytes, int perSecond) {
        this.stream = stream;
        eventBytes = bytes;
        intervalNanos = TimeUnit.SECONDS.toNanos(KEYS) / perSecond;
        writer = client.writer(stream, Serializers.bytes(), ClusterTraffic.WRITER_OPTIONS);
    }

    /** Creates a stream and starts writing events of the given size at the given rate. */
    static ConstantRateWriter start(HeadraceClient client, String name, int bytes, int perSecond) {
        StreamName stream = new StreamName("figures", name);
        var administration = client.administration();
        administration
                .createScope(stream.scope())
                .ignoreElement()
                .andThen(administration.createStream(
                        stream, StreamConfiguration.fixed(SEGMENTS).withFormat(StreamFormat.VALUES)))
                .ignoreElement()
                .blockingAwait();
        ConstantRateWriter instance = new ConstantRateWriter(client, stream, bytes, perSecond);
        instance.thread.setDaemon(true);
        instance.thread.start();
        return instance;
    }

    private void write() {
        long next = System.nanoTime();
        while (!stopped) {
            for (int i = 0; i < KEYS; i++) {
                int key = i;
                long sentNanos = System.nanoTime();
                permits.acquireUninterruptibly();
                var unused = writer.write("key" + key, randomEvent(eventBytes))
                        .subscribe(ignored -> onAcknowledged(key, sentNanos), this::onFailure);
            }
            next += intervalNanos;
            LockSupport.parkNanos(Math.max(0, next - System.nanoTime()));
        }
    }

    private static byte[] randomEvent(int bytes) {
        byte[] event = new byte[bytes];
        ThreadLocalRandom.current().nextBytes(event);
        return event;
    }

    private void onAcknowledged(int key, long sentNanos) {
        permits.release();
        acknowledged.set(key, sentNanos);
        maxLatencyNanos.accumulateAndGet(System.nanoTime() - sentNanos, Math::max);
    }

    private void onFailure(Throwable cause) {
        failure.compareAndSet(null, cause);
        permits.release();
    }

    /** Writes the given number of bytes as fast as possible. */
    void fill(HeadraceClient client, long bytes) throws InterruptedException {
        EventWriter<byte[]> fast = client.writer(stream, Serializers.bytes());
        int size = 8 << 10;
        Semaphore window = new Semaphore(500);
        for (long done = 0; done < bytes; done += size) {
            window.acquire();
            var unused = fast.write("key" + done / size % KEYS, randomEvent(size))
                    .subscribe(ignored -> window.release(), cause -> {
                        onFailure(cause);
                        window.release();
                    });
        }
        window.acquire(500);
    }

    /**
     * Waits until every key has an acknowledged event that was sent after {@code since}, and returns the elapsed
     * milliseconds.
     */
    long millisUntilAllAcknowledged(long since) throws InterruptedException {
        for (int key = 0; key < KEYS; key++) {
            while (acknowledged.get(key) - since < 0) {
                Throwable cause = failure.get();
                if (cause != null || System.nanoTime() - since > HANG_NANOS) {
                    throw new IllegalStateException("writes failed or timed out", cause);
                }
                TimeUnit.MILLISECONDS.sleep(1);
            }
        }
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - since);
    }

    /** Returns whether every key has an acknowledged event that was sent after {@code since}. */
    boolean areAllAcknowledged(long since) {
        return IntStream.range(0, KEYS).allMatch(key -> acknowledged.get(key) - since >= 0);
    }

    void resetMaxLatency() {
        maxLatencyNanos.set(0);
    }

    /** Returns the maximum acknowledgement latency in milliseconds. */
    long maxLatencyMillis() {
        return TimeUnit.NANOSECONDS.toMillis(maxLatencyNanos.get());
    }

    @Override
    public void close() {
        stopped = true;
    }
}
