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
 * A use of the one client that all parts of a job in this JVM have in common. The last one that is closed closes the client.
 *
 * <p>Each job has classes of its own in Flink, and so a client of its own.
 */
public final class SharedClient implements AutoCloseable {
    private static final Map<ConnectionOptions, Entry> CLIENTS = new HashMap<>();

    private static final class Entry {
        private final HeadraceClient client;
        private int users;
        /** Counts when there were none, so that a client that was used again meanwhile is not closed. */
        private int idleTimes;

        Entry(HeadraceClient client) {
            this.client = client;
        }
    }

    private final ConnectionOptions options;
    private final Entry entry;
    private final Duration idle;
    private boolean isClosed;

    private SharedClient(ConnectionOptions options, Entry entry, Duration idle) {
        this.options = options;
        this.entry = entry;
        this.idle = idle;
    }

    /** A use of the client for a server, which is made if there is none yet. */
    public static SharedClient of(ConnectionOptions options) {
        return of(options, Duration.ZERO);
    }

    /**
     * A use of the client for a server.
     *
     * @param idle for how long the client stays when this was its last use: the next task may need it
     */
    public static SharedClient of(ConnectionOptions options, Duration idle) {
        synchronized (CLIENTS) {
            Entry entry = CLIENTS.computeIfAbsent(options, absent -> new Entry(connect(options)));
            entry.users++;
            CLIENTS.notifyAll();
            return new SharedClient(options, entry, idle);
        }
    }

    /**
     * Closes clients that only stay for the next user. Whoever unloads the classes of a job calls this before: later the threads of
     * a client would need classes that nobody loads any more.
     */
    public static void closeUnused() {
        List<HeadraceClient> unused = new ArrayList<>();
        synchronized (CLIENTS) {
            CLIENTS.values().removeIf(entry -> entry.users == 0 && unused.add(entry.client));
            CLIENTS.notifyAll();
        }
        unused.forEach(HeadraceClient::close);
    }

    /**
     * The client's threads take over the class loader of this one, which may be that of another job: then they would keep all its
     * classes, and find other ones than ours.
     */
    private static HeadraceClient connect(ConnectionOptions options) {
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        thread.setContextClassLoader(SharedClient.class.getClassLoader());
        try {
            return HeadraceClient.connect(options.toClientOptions());
        } finally {
            thread.setContextClassLoader(before);
        }
    }

    /** The client; only before this is closed. */
    public HeadraceClient client() {
        return entry.client;
    }

    /** Ends this use; no effect if it has ended. */
    @Override
    public void close() {
        int idleTime;
        synchronized (CLIENTS) {
            if (isClosed) {
                return;
            }
            isClosed = true;
            if (--entry.users > 0) {
                return;
            }
            idleTime = ++entry.idleTimes;
        }
        if (idle.isZero()) {
            closeAfter(idleTime, Duration.ZERO);
        } else {
            // Threads that the JVM shares, as for timers, would keep the classes of a job.
            Thread waiting = new Thread(() -> closeAfter(idleTime, idle), "headrace-idle-client");
            waiting.setDaemon(true);
            waiting.start();
        }
    }

    private void closeAfter(int idleTime, Duration wait) {
        long end = System.nanoTime() + wait.toNanos();
        synchronized (CLIENTS) {
            for (long left = wait.toNanos(); left > 0 && isIdleSince(idleTime); left = end - System.nanoTime()) {
                try {
                    TimeUnit.NANOSECONDS.timedWait(CLIENTS, left);
                } catch (InterruptedException e) {
                    break; // whoever wants this thread to end has no use for the client
                }
            }
            if (!isIdleSince(idleTime)) {
                return;
            }
            CLIENTS.remove(options);
        }
        entry.client.close();
    }

    /** Whether nobody has used or closed the client since it became idle for the n-th time. Only with the lock. */
    private boolean isIdleSince(int idleTime) {
        return CLIENTS.get(options) == entry && entry.users == 0 && entry.idleTimes == idleTime;
    }
}
