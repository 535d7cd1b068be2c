/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.security;

import io.headrace.persistence.bookkeeper.SharedZnode;
import io.headrace.persistence.bookkeeper.ZooKeeperSession;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Tracks the latest {@linkplain SecurityState#generation generation} that is in an {@link AccountBackup}. The nodes record
 * it in a znode, as a decimal number, so that a process without access to long-term storage can wait for it. Thread-safe.
 */
final class AccountBackupTracker implements AutoCloseable {
    private static final String PATH = "/headrace/security-backup";
    private static final int TIMEOUT_SECONDS = 10;
    private static final int POLL_MILLIS = 10;

    private final SharedZnode znode;
    private long expected;
    private long stored;

    /** The {@link System#nanoTime} since which the backup has been behind without progress. */
    private long waitingSince;

    /** @param session is closed by {@link #close} */
    AccountBackupTracker(ZooKeeperSession session) {
        znode = new SharedZnode(session, PATH);
    }

    /** Notes a generation that the nodes have to copy. */
    synchronized void expect(long generation) {
        if (expected <= stored) {
            waitingSince = System.nanoTime();
        }
        expected = Math.max(expected, generation);
    }

    /** Tells all processes that a generation is in long-term storage. Blocks. */
    void record(long generation) throws IOException, InterruptedException {
        var unused = znode.update(current -> current.isPresent() && parse(current.get()) >= generation
                ? Optional.empty()
                : Optional.of(Long.toString(generation).getBytes(StandardCharsets.US_ASCII)));
    }

    /** Reads the recorded generation if it has changed. Blocks. */
    void refresh() throws InterruptedException {
        znode.poll().map(AccountBackupTracker::parse).ifPresent(this::advance);
    }

    /** Waits until an expected generation is in long-term storage, or returns false once the backup is overdue. */
    boolean await(long generation) throws InterruptedException {
        refresh();
        while (!isStored(generation) && !isOverdue()) {
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
            refresh();
        }
        return isStored(generation);
    }

    /** Returns whether the backup is behind, and has made no progress for {@value #TIMEOUT_SECONDS} seconds. */
    synchronized boolean isOverdue() {
        return stored < expected && System.nanoTime() - waitingSince >= TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
    }

    private synchronized boolean isStored(long generation) {
        return stored >= generation;
    }

    private synchronized void advance(long generation) {
        if (generation > stored) {
            stored = generation;
            waitingSince = System.nanoTime();
        }
    }

    private static long parse(byte[] content) {
        return Long.parseLong(new String(content, StandardCharsets.US_ASCII));
    }

    @Override
    public void close() {
        znode.close();
    }
}
