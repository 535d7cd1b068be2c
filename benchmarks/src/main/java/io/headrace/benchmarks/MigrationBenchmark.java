/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.benchmarks;

import io.pravega.client.ClientConfig;
import io.pravega.client.EventStreamClientFactory;
import io.pravega.client.admin.ReaderGroupManager;
import io.pravega.client.admin.StreamManager;
import io.pravega.client.stream.EventStreamReader;
import io.pravega.client.stream.EventStreamWriter;
import io.pravega.client.stream.EventWriterConfig;
import io.pravega.client.stream.ReaderConfig;
import io.pravega.client.stream.ReaderGroupConfig;
import io.pravega.client.stream.impl.ByteArraySerializer;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Measures stream migration with {@code headrace mirror}. Launched by {@code benchmarks/run mirror}. */
final class MigrationBenchmark {
    private static final int SEGMENTS = 4;
    private static final int EVENT_BYTES = 10_000;
    private static final int HISTORY_EVENTS = 40_000;
    private static final int EVENTS_PER_SECOND = 2_000;
    private static final int TAILING_SECONDS = 30;

    /** Lets a server free a deleted copy before the other build is measured. */
    private static final int SETTLING_SECONDS = 3;

    private static final int MAX_IN_FLIGHT = 1_000;
    private static final Pattern SECONDS = Pattern.compile("\"seconds\":([0-9.]+)");

    private final String from;
    private final String to;
    private final String launcher;
    private final String scope;

    private MigrationBenchmark(String from, String to, String launcher, String scope) {
        this.from = from;
        this.to = to;
        this.launcher = launcher;
        this.scope = scope;
    }

    /** Takes the number of rounds, the source, the target and its launcher, and optionally those of a baseline. */
    public static void main(String[] arguments) throws Exception {
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> BenchmarkDriver.fail(failure));
        int rounds = Integer.parseInt(arguments[0]);
        if (arguments.length > 4) {
            MigrationBenchmark baseline = new MigrationBenchmark(arguments[1], arguments[4], arguments[5], "history");
            new MigrationBenchmark(arguments[1], arguments[2], arguments[3], "history").compareWith(baseline, rounds);
        } else {
            for (int round = 1; round <= rounds; round++) {
                new MigrationBenchmark(arguments[1], arguments[2], arguments[3], "round-" + round).run();
            }
        }
        System.exit(0); // The client leaves threads running.
    }

    private void compareWith(MigrationBenchmark baseline, int rounds) throws Exception {
        try (StreamManager streams = StreamManager.create(config(from));
                EventStreamClientFactory source = EventStreamClientFactory.withScope(scope, config(from));
                EventStreamWriter<byte[]> writer = writer(streams, source)) {
            write(writer, HISTORY_EVENTS, Integer.MAX_VALUE);
        }
        for (int round = 0; round <= rounds; round++) {
            double current = copyAndDelete();
            double previous = baseline.copyAndDelete();
            print(
                    "%s: copied %.0f MB/s, %.2f times the baseline (%.0f MB/s)",
                    round == 0 ? "warm-up" : "round " + round, current, current / previous, previous);
        }
    }

    /** Returns the copy throughput in MB/s, and leaves the target empty. */
    private double copyAndDelete() throws Exception {
        Process mirror = startCommand("mirror", "-o", "json");
        double seconds;
        try {
            seconds = copySeconds(mirror);
        } finally {
            mirror.destroyForcibly().waitFor();
        }
        Process deletion = new ProcessBuilder(launcher, "scope", "delete", "--recursive", scope, "--controller", to)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        if (deletion.waitFor() != 0) {
            throw new IllegalStateException("scope delete failed");
        }
        TimeUnit.SECONDS.sleep(SETTLING_SECONDS);
        return (double) HISTORY_EVENTS * EVENT_BYTES / 1e6 / seconds;
    }

    private void run() throws Exception {
        try (StreamManager streams = StreamManager.create(config(from));
                EventStreamClientFactory source = EventStreamClientFactory.withScope(scope, config(from));
                EventStreamClientFactory target = EventStreamClientFactory.withScope(scope, config(to));
                EventStreamWriter<byte[]> writer = writer(streams, source)) {
            write(writer, HISTORY_EVENTS, Integer.MAX_VALUE);
            double megabytes = (double) HISTORY_EVENTS * EVENT_BYTES / 1e6;
            long start = System.nanoTime();
            read(from, HISTORY_EVENTS, new long[0], new CountDownLatch(1));
            double read = megabytes / secondsSince(start);

            Process mirror = startCommand("mirror", "-o", "json");
            double copied = megabytes / copySeconds(mirror);
            print(
                    "copied %.0f MB/s, %.2f times the Pravega client's read throughput (%.0f MB/s)",
                    copied, copied / read, read);

            long[] lagNanos = new long[TAILING_SECONDS * EVENTS_PER_SECOND];
            CountDownLatch caughtUp = new CountDownLatch(1);
            Thread reading = new Thread(() -> read(to, HISTORY_EVENTS + lagNanos.length, lagNanos, caughtUp));
            reading.start();
            caughtUp.await();
            write(writer, lagNanos.length, EVENTS_PER_SECOND);
            reading.join(TimeUnit.MINUTES.toMillis(2));
            Arrays.sort(lagNanos);
            print(
                    "replication lag %.0f ms (median), %.0f ms (p99), %.0f ms (max) at %d MB/s",
                    lagNanos[lagNanos.length / 2] / 1e6,
                    lagNanos[lagNanos.length * 99 / 100] / 1e6,
                    lagNanos[lagNanos.length - 1] / 1e6,
                    EVENTS_PER_SECOND * EVENT_BYTES / 1_000_000);
            mirror.destroyForcibly().waitFor();

            Process release = startCommand("mirror", "release");
            write(writer, TAILING_SECONDS * EVENTS_PER_SECOND / 2, EVENTS_PER_SECOND);
            start = System.nanoTime();
            try (EventStreamWriter<byte[]> next = target.createEventWriter(
                    "s", new ByteArraySerializer(), EventWriterConfig.builder().build())) {
                next.writeEvent("key", Payload.randomBytes(EVENT_BYTES)).get(2, TimeUnit.MINUTES);
            }
            print("write downtime at cutover: %.1f s", secondsSince(start));
            if (release.waitFor() != 0) {
                throw new IllegalStateException("mirror release failed");
            }
        }
    }

    private static void print(String format, Object... values) {
        System.out.printf(Locale.ROOT, format + "%n", values);
    }

    private static double secondsSince(long start) {
        return (System.nanoTime() - start) / 1e9;
    }

    private static ClientConfig config(String controller) {
        return ClientConfig.builder()
                .controllerURI(URI.create("tcp://" + controller))
                .build();
    }

    private EventStreamWriter<byte[]> writer(StreamManager streams, EventStreamClientFactory source) {
        streams.createScope(scope);
        streams.createStream(scope, "s", BenchmarkClient.fixed(SEGMENTS));
        return source.createEventWriter(
                "s", new ByteArraySerializer(), EventWriterConfig.builder().build());
    }

    /** Writes events prefixed with a timestamp and waits until all are acknowledged. */
    private static void write(EventStreamWriter<byte[]> writer, int events, int perSecond) throws InterruptedException {
        Semaphore permits = new Semaphore(MAX_IN_FLIGHT);
        long start = System.nanoTime();
        for (int i = 0; i < events; i++) {
            long due = start + TimeUnit.SECONDS.toNanos(1) * i / perSecond;
            TimeUnit.NANOSECONDS.sleep(due - System.nanoTime());
            byte[] event = Payload.randomBytes(EVENT_BYTES);
            ByteBuffer.wrap(event).putLong(System.nanoTime());
            permits.acquire();
            var unused = writer.writeEvent("key-" + i % 64, event).whenComplete((done, failure) -> permits.release());
        }
        permits.acquire(MAX_IN_FLIGHT);
    }

    /**
     * Reads {@code events} events and records the end-to-end latency of the last ones in {@code latencies}, in nanoseconds.
     *
     * @param caughtUp counted down when only the measured events remain
     */
    private void read(String controller, int events, long[] latencies, CountDownLatch caughtUp) {
        String group = "readers-" + Long.toString(System.nanoTime(), Character.MAX_RADIX);
        String groupScope = "of-" + scope;
        try (StreamManager streams = StreamManager.create(config(controller));
                ReaderGroupManager groups = ReaderGroupManager.withScope(groupScope, config(controller));
                EventStreamClientFactory factory = EventStreamClientFactory.withScope(groupScope, config(controller))) {
            streams.createScope(groupScope);
            groups.createReaderGroup(
                    group, ReaderGroupConfig.builder().stream(scope + "/s").build());
            try (EventStreamReader<byte[]> reader = factory.createReader(
                    "r",
                    group,
                    new ByteArraySerializer(),
                    ReaderConfig.builder().build())) {
                for (int read = 0; read < events; ) {
                    if (read == events - latencies.length) {
                        caughtUp.countDown();
                    }
                    byte[] event = reader.readNextEvent(100).getEvent();
                    if (event != null) {
                        int sampleIndex = read++ - (events - latencies.length);
                        if (sampleIndex >= 0) {
                            latencies[sampleIndex] =
                                    System.nanoTime() - ByteBuffer.wrap(event).getLong();
                        }
                    }
                }
            }
        }
    }

    private Process startCommand(String... args) throws IOException {
        List<String> command = new ArrayList<>(List.of(launcher));
        command.addAll(List.of(args));
        command.addAll(List.of("--from", from, "--to", to, scope));
        return new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }

    private static double copySeconds(Process mirror) throws IOException {
        String line = mirror.inputReader(StandardCharsets.UTF_8).readLine();
        Matcher seconds = SECONDS.matcher(line == null ? "" : line);
        if (!seconds.find()) {
            throw new IllegalStateException("unexpected mirror output: " + line);
        }
        return Double.parseDouble(seconds.group(1));
    }
}
