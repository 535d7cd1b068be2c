/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.hdfs;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.TimeUnit;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.hdfs.DistributedFileSystem;

/** Closes files abandoned by their writers. */
final class LeaseRecovery {
    private static final long INITIAL_BACKOFF_MILLIS = 50;
    private static final long MAX_BACKOFF_MILLIS = 1_000;

    private final DistributedFileSystem hdfs;

    LeaseRecovery(DistributedFileSystem hdfs) {
        this.hdfs = hdfs;
    }

    /**
     * Revokes the lease and waits until the DataNodes agree on the length of the last block, which takes a few
     * heartbeats. Returns immediately if the file is closed. Interruptible.
     */
    void recover(Path file) throws IOException {
        long backoffMillis = INITIAL_BACKOFF_MILLIS;
        while (!hdfs.recoverLease(file)) {
            sleep(backoffMillis);
            backoffMillis = Math.min(2 * backoffMillis, MAX_BACKOFF_MILLIS);
        }
    }

    private static void sleep(long millis) throws IOException {
        try {
            TimeUnit.MILLISECONDS.sleep(millis);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted during lease recovery");
        }
    }
}
