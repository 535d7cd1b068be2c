/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.EventWriter;
import io.headrace.client.HeadraceException;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Writes events at a fixed rate, or as fast as they are acknowledged. At a fixed rate, latency is measured from the
 * scheduled send time, so that events delayed by a server pause are accounted for (coordinated omission).
 */
final class BenchLoadGenerator {
    private static final int KEYS = 1_000;
    private static final long POLL_NANOS = 50_000_000;

    private final EventWriter<byte[]> writer;
    private final BenchOptions options;
    private final LongFunction<byte[]> events;
    private final Semaphore window;
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();

    /** @param events creates an event, given its scheduled send time from {@link System#nanoTime} */
    BenchLoadGenerator(EventWriter<byte[]> writer, BenchOptions options, LongFunction<byte[]> events) {
        this.events = events;
        this.writer = writer;
        this.options = options;
        this.window = new Semaphore(options.window());
    }

    /**
     * Writes for the given duration, then waits until all events are durable.
     *
     * @param rate events per second, or 0 for unlimited
     * @param listener notified when an event is durable
     * @param meter ticked regularly to update the progress display
     * @return the number of events written
     */
    long run(int rate, Duration time, AckListener listener, BenchMeter meter) throws InterruptedException {

        long startNanos = System.nanoTime();
        long count = 0;
        while (System.nanoTime() - startNanos < time.toNanos()) {
            long due = rate == 0 ? System.nanoTime() : startNanos + (long) (count * 1e9 / rate);
            awaitDue(due, meter);
            acquire(1, meter);
            long since = rate == 0 ? System.nanoTime() : due;
            byte[] event = events.apply(since);
            var unused = writer.write(Long.toString(count % KEYS), event)
                    .subscribe(
                            durable -> {
                                listener.onDurable(event.length, since);
                                window.release();
                            },
                            failure::set);
            count++;
        }
        acquire(options.window(), meter);
        return count;
    }

    /** Callback for acknowledged events. */
    interface AckListener {
        void onDurable(int size, long sinceNanos);
    }

    private static void awaitDue(long due, BenchMeter meter) throws InterruptedException {
        for (long remaining = due - System.nanoTime(); remaining > 0; remaining = due - System.nanoTime()) {
            TimeUnit.NANOSECONDS.sleep(Math.min(remaining, POLL_NANOS));
            meter.tick();
        }
    }

    private void acquire(int permits, BenchMeter meter) throws InterruptedException {
        meter.tick();
        while (!window.tryAcquire(permits, POLL_NANOS, TimeUnit.NANOSECONDS)) {
            meter.tick();
            Throwable cause = failure.get();
            if (cause instanceof HeadraceException known) {
                throw known;
            } else if (cause != null) {
                throw new IllegalStateException(cause);
            }
        }
    }
}
