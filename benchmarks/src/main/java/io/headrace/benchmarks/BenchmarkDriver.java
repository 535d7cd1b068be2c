/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.benchmarks;

import java.util.function.Consumer;

/**
 * The system under test: a client and its server, with one open stream at a time. Workloads depend only on this
 * interface, so each driver compiles against a single client library.
 */
public interface BenchmarkDriver {
    /** The scope of all streams. Client processes with the same {@code -Dscope} share their streams. */
    String SCOPE = System.getProperty("scope", "run-" + Long.toString(System.currentTimeMillis(), Character.MAX_RADIX));

    /** Closes the current stream and creates a new one for subsequent writes and reads. */
    void open(String stream, int segments) throws Exception;

    /** Like {@link #open}, but with a retention limit of {@code bytes} for all segments together. */
    default void openBounded(String stream, int segments, long bytes) throws Exception {
        throw new UnsupportedOperationException("retention is not supported");
    }

    /** Returns another driver for the same server, so that a second stream can be open at the same time. */
    default BenchmarkDriver fork() {
        throw new UnsupportedOperationException("only one stream is supported");
    }

    /** Stops the reader that {@link #read} started, if any. */
    default void stopReading() throws Exception {}

    /** Deletes the open stream and its data. */
    default void delete() throws Exception {
        throw new UnsupportedOperationException("deletion is not supported");
    }

    /** Creates a writer for the open stream. */
    Writer writer() throws Exception;

    /** Starts delivering all events of the open stream to the consumer, on a client thread or a dedicated thread. */
    void read(Consumer<byte[]> events) throws Exception;

    /** Exits the process after a failed write or read, which would invalidate all further measurements. */
    static void fail(Throwable cause) {
        cause.printStackTrace();
        System.exit(1);
    }

    /** Writes to one stream. Not thread-safe. */
    interface Writer {
        /**
         * Writes an event. Failures are reported to {@link BenchmarkDriver#fail}.
         *
         * @param acknowledged called on any thread once the event is durable
         */
        void write(String key, byte[] event, Runnable acknowledged);
    }
}
