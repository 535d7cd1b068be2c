/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.benchmarks;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/** Detects the end of the writes and deletions that servers defer until after a workload. */
final class BackgroundWorkMonitor {
    /** Longer than the servers' retention check interval. */
    private static final int QUIET_SECONDS = 3;

    private static final int TIMEOUT_SECONDS = 180;
    private static final int POLL_MILLIS = 250;

    /** Allowance for the activity of an idle server between two polls. */
    private static final long MAX_IDLE_BYTES = 1 << 20;

    private final ServerResourceMonitor servers;
    private final Path directory;

    BackgroundWorkMonitor(ServerResourceMonitor servers, Path directory) {
        this.servers = servers;
        this.directory = directory;
    }

    /**
     * Waits until the servers neither write nor free disk space.
     *
     * @return the {@link System#nanoTime} at which they stopped writing
     * @throws IllegalStateException if they are still busy after three minutes
     */
    long awaitCompletion() throws IOException, InterruptedException {
        long start = System.nanoTime();
        long lastWrite = start;
        long lastActivity = start;
        long written = servers.bytesDirtied();
        long used = usedBytes();
        while (WriteBenchmark.secondsSince(lastActivity) < QUIET_SECONDS) {
            if (WriteBenchmark.secondsSince(start) > TIMEOUT_SECONDS) {
                throw new IllegalStateException("the server is still busy after " + TIMEOUT_SECONDS + " seconds");
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
            long writtenBefore = written;
            long usedBefore = used;
            written = servers.bytesDirtied();
            used = usedBytes();
            if (written - writtenBefore > MAX_IDLE_BYTES) {
                lastWrite = System.nanoTime();
                lastActivity = lastWrite;
            } else if (usedBefore - used > MAX_IDLE_BYTES) {
                lastActivity = System.nanoTime();
            }
        }
        return lastWrite;
    }

    /** Returns the disk space that the servers use. File lengths would overstate it, because some files are sparse. */
    long usedBytes() throws IOException {
        // du complains about files that are deleted while it runs, but still prints the total.
        Process du = new ProcessBuilder("du", "-sk", directory.toString())
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        String output = new String(du.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return Long.parseLong(output, 0, output.indexOf('\t'), 10) * 1_024;
    }
}
