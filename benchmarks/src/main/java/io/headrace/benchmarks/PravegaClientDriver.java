/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.benchmarks;

import io.pravega.client.stream.EventStreamReader;
import io.pravega.client.stream.EventStreamWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Benchmark driver for the Pravega client, against Headrace or Pravega. See {@link BenchmarkRunner} for the arguments. */
final class PravegaClientDriver implements BenchmarkDriver {
    /** Must be short: a read can block for the full timeout even when events arrive (see {@code EventStreamReader}). */
    private static final long POLL_MILLIS = 10;

    /** Streams with more segments than this use connection pooling. */
    private static final int MAX_DEDICATED_CONNECTIONS = 100;

    private final BenchmarkClient client;
    private final List<EventStreamWriter<byte[]>> writers = new ArrayList<>();
    private String stream = "";
    private int segments;
    private @Nullable Thread readerThread;
    private volatile boolean isReading;

    private PravegaClientDriver(BenchmarkClient client) {
        this.client = client;
    }

    public static void main(String[] arguments) throws Exception {
        BenchmarkClient client = new BenchmarkClient(arguments[1]);
        BenchmarkDriver driver = new PravegaClientDriver(client);
        BenchmarkRunner measurements = BenchmarkRunner.of(driver, arguments);
        ResultRecorder results = measurements.results();
        measurements.addAfterIdle("transactions", () -> TransactionBenchmark.measure(client, results));
        measurements.add("scaling", () -> ScalingBenchmark.measure(client, results));
        measurements.add("metadata", () -> MetadataBenchmark.measure(client, results));
        measurements.addAfterIdle("tables", () -> TableBenchmark.measure(client, results));
        measurements.addAfterIdle("logins", () -> LoginBenchmark.measure(driver, client, results));
        measurements.runAndExit();
    }

    @Override
    public void open(String name, int segments) throws Exception {
        closeCurrentStream();
        stream = name;
        this.segments = segments;
        client.createStream(name, segments);
    }

    @Override
    public void openBounded(String name, int segments, long bytes) throws Exception {
        closeCurrentStream();
        stream = name;
        this.segments = segments;
        client.createBounded(name, segments, bytes);
    }

    @Override
    public void delete() throws Exception {
        closeCurrentStream();
        client.deleteStream(stream);
    }

    @Override
    public BenchmarkDriver fork() {
        return new PravegaClientDriver(client);
    }

    @Override
    public void stopReading() throws InterruptedException {
        if (readerThread != null) {
            isReading = false;
            readerThread.join();
            readerThread = null;
            client.deleteReaderGroup(stream);
        }
    }

    private void closeCurrentStream() throws InterruptedException {
        stopReading();
        writers.forEach(EventStreamWriter::close);
        writers.clear();
    }

    @Override
    public Writer writer() {
        EventStreamWriter<byte[]> writer = client.writer(stream, segments > MAX_DEDICATED_CONNECTIONS);
        writers.add(writer);
        return (key, event, acknowledged) -> {
            var unused = writer.writeEvent(key, event).whenComplete((stored, failure) -> {
                if (failure != null) {
                    BenchmarkDriver.fail(failure);
                }
                acknowledged.run();
            });
        };
    }

    @Override
    public void read(Consumer<byte[]> events) {
        EventStreamReader<byte[]> reader = client.reader(stream);
        isReading = true;
        Thread thread = new Thread(() -> {
            try (reader) {
                while (isReading) {
                    byte[] event = reader.readNextEvent(POLL_MILLIS).getEvent();
                    if (event != null) {
                        events.accept(event);
                    }
                }
            }
        });
        thread.setDaemon(true);
        thread.start();
        readerThread = thread;
    }
}
