/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.benchmarks;

import io.pravega.client.control.impl.Controller;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/**
 * Measures the effect of authentication load on append latency. Makes one controller call per event, first with the
 * correct password and then with wrong ones. Latency is measured from each event's scheduled send time.
 */
final class LoginBenchmark {
    private static final int EVENTS_PER_SECOND = 1_000;
    private static final int SECONDS = 10;

    /** Number of warm-up rounds, enough for both JVMs to finish most JIT compilation. */
    private static final int WARM_UPS = 4;

    private static final int EVENT_BYTES = 1_024;
    private static final int MAX_CONCURRENT_CALLS = 200;
    private static final long TIMEOUT_SECONDS = 60;

    private final BenchmarkDriver.Writer writer;
    private final String scope;

    private LoginBenchmark(BenchmarkDriver.Writer writer, String scope) {
        this.writer = writer;
        this.scope = scope;
    }

    static void measure(BenchmarkDriver driver, BenchmarkClient client, ResultRecorder results) throws Exception {
        driver.open("events-beside-logins", 1);
        LoginBenchmark logins = new LoginBenchmark(driver.writer(), client.scope);
        for (int i = 0; i < WARM_UPS; i++) {
            logins.append(logins.loginTask(client.controller, new AtomicLong()));
        }
        results.addMillis(Metric.APPEND_P99, logins.append(() -> {}), 99);
        AtomicLong succeeded = new AtomicLong();
        results.addMillis(
                Metric.APPEND_DURING_LOGINS_P99, logins.append(logins.loginTask(client.controller, succeeded)), 99);
        results.add(Metric.LOGINS, succeeded.get() / (double) SECONDS);
        try (Controller rejectedClient = client.connectWithWrongPasswords()) {
            AtomicLong wronglyAccepted = new AtomicLong();
            results.addMillis(
                    Metric.APPEND_DURING_FAILED_LOGINS_P99,
                    logins.append(logins.loginTask(rejectedClient, wronglyAccepted)),
                    99);
            if (wronglyAccepted.get() > 0) {
                throw new IllegalStateException("server accepted a wrong password");
            }
        }
    }

    /** Returns a task that makes one controller call unless too many are in flight. */
    private Runnable loginTask(Controller controller, AtomicLong succeeded) {
        Semaphore permits = new Semaphore(MAX_CONCURRENT_CALLS);
        return () -> {
            if (permits.tryAcquire()) {
                var unused = controller.checkScopeExists(scope).whenComplete((exists, failure) -> {
                    if (failure == null) {
                        succeeded.incrementAndGet();
                    }
                    permits.release();
                });
            }
        };
    }

    /** Writes events at a fixed rate and runs {@code afterWrite} after each write. */
    private Histogram append(Runnable afterWrite) throws InterruptedException {
        Histogram nanos = new ConcurrentHistogram(3);
        Semaphore acknowledged = new Semaphore(0);
        int events = EVENTS_PER_SECOND * SECONDS;
        long start = System.nanoTime();
        for (int i = 0; i < events; i++) {
            long due = start + TimeUnit.SECONDS.toNanos(i) / EVENTS_PER_SECOND;
            for (long early = due - System.nanoTime(); early > 0; early = due - System.nanoTime()) {
                LockSupport.parkNanos(early);
            }
            writer.write("key", Payload.randomBytes(EVENT_BYTES), () -> {
                nanos.recordValue(System.nanoTime() - due);
                acknowledged.release();
            });
            afterWrite.run();
        }
        if (!acknowledged.tryAcquire(events, TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            throw new IllegalStateException("timed out waiting for acknowledgements");
        }
        return nanos;
    }
}
