/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.connector;

import io.headrace.client.HeadraceClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * A reference-counted handle to the client shared by a job's tasks in this JVM. Closing the last handle closes the
 * client. Thread-safe.
 *
 * <p>Flink uses a separate class loader for each job, so each job has its own client.
 */
public final class SharedClient implements AutoCloseable {
    private static final Map<ConnectionOptions, Entry> CLIENTS = new HashMap<>();

    static {
        // Netty would register a global Flight Recorder listener, which retains the job's class loader. Shading
        // relocates the property name, so other copies of Netty are unaffected.
        System.getProperties().putIfAbsent("io.netty.jfr.enabled", "false");
    }

    private static final class Entry {
        private final HeadraceClient client;
        private int refCount;
        /** Incremented whenever the client becomes idle, so that a stale timeout does not close a reused client. */
        private int idleGeneration;

        Entry(HeadraceClient client) {
            this.client = client;
        }
    }

    private final ConnectionOptions options;
    private final Entry entry;
    private final Duration idleTimeout;
    private boolean isClosed;

    private SharedClient(ConnectionOptions options, Entry entry, Duration idleTimeout) {
        this.options = options;
        this.entry = entry;
        this.idleTimeout = idleTimeout;
    }

    /**
     * Acquires a handle, creating the client if necessary. There is no idle timeout.
     *
     * @throws java.io.UncheckedIOException if the password file cannot be read
     */
    public static SharedClient of(ConnectionOptions options) {
        return of(options, Duration.ZERO);
    }

    /**
     * Acquires a handle, creating the client if necessary.
     *
     * @param idleTimeout how long to keep the client open for reuse if this is the last handle to be closed
     * @throws java.io.UncheckedIOException if the password file cannot be read
     */
    public static SharedClient of(ConnectionOptions options, Duration idleTimeout) {
        synchronized (CLIENTS) {
            Entry entry = CLIENTS.computeIfAbsent(options, absent -> new Entry(connect(options)));
            entry.refCount++;
            CLIENTS.notifyAll();
            return new SharedClient(options, entry, idleTimeout);
        }
    }

    /**
     * Closes all idle clients. Must be called before the job's class loader is released, because client threads cannot
     * load classes after that.
     */
    public static void closeUnused() {
        List<HeadraceClient> unused = new ArrayList<>();
        synchronized (CLIENTS) {
            CLIENTS.values().removeIf(entry -> entry.refCount == 0 && unused.add(entry.client));
            CLIENTS.notifyAll();
        }
        unused.forEach(HeadraceClient::close);
    }

    /**
     * Connects using the connector's class loader. Client threads inherit the caller's context class loader, which may
     * belong to another job; they would then leak that job's classes and resolve the wrong ones.
     */
    private static HeadraceClient connect(ConnectionOptions options) {
        Thread thread = Thread.currentThread();
        ClassLoader previous = thread.getContextClassLoader();
        thread.setContextClassLoader(SharedClient.class.getClassLoader());
        try {
            return HeadraceClient.connect(options.toClientOptions());
        } finally {
            thread.setContextClassLoader(previous);
        }
    }

    /** Returns the client, which must not be used after this handle is closed. */
    public HeadraceClient client() {
        return entry.client;
    }

    /** Releases this handle. Idempotent. */
    @Override
    public void close() {
        int generation;
        synchronized (CLIENTS) {
            if (isClosed) {
                return;
            }
            isClosed = true;
            if (--entry.refCount > 0) {
                return;
            }
            generation = ++entry.idleGeneration;
        }
        if (idleTimeout.isZero()) {
            closeAfter(generation, Duration.ZERO);
        } else {
            // Use a dedicated thread: a JVM-wide timer thread would leak the job's class loader.
            Thread closer = new Thread(() -> closeAfter(generation, idleTimeout), "headrace-idle-client");
            closer.setDaemon(true);
            closer.start();
        }
    }

    private void closeAfter(int generation, Duration wait) {
        long deadline = System.nanoTime() + wait.toNanos();
        synchronized (CLIENTS) {
            for (long remaining = wait.toNanos();
                    remaining > 0 && isIdleSince(generation);
                    remaining = deadline - System.nanoTime()) {
                try {
                    TimeUnit.NANOSECONDS.timedWait(CLIENTS, remaining);
                } catch (InterruptedException e) {
                    break; // treat an interrupt as a request to close now
                }
            }
            if (!isIdleSince(generation)) {
                return;
            }
            CLIENTS.remove(options);
        }
        entry.client.close();
    }

    /**
     * Returns whether the client is still open and unused since the given idle generation. The caller must hold the
     * lock.
     */
    private boolean isIdleSince(int generation) {
        return CLIENTS.get(options) == entry && entry.refCount == 0 && entry.idleGeneration == generation;
    }
}
