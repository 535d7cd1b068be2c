/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.benchmarks;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/**
 * Reads the resource usage of the server processes from {@code /proc}. The system property {@code servers} lists their
 * PIDs, separated by commas.
 */
final class ServerResourceMonitor {
    /** The clock tick rate used by {@code /proc}, which is the same on all machines. */
    private static final double TICKS_PER_SECOND = 100;

    private static final int IDLE_SECONDS = 10;
    private static final int MAX_PERIODS = 9;

    /** Allowance for the writes of an idle server, such as storage progress markers. */
    private static final long MAX_IDLE_BYTES = 1 << 20;

    // See Documentation/block/stat.rst in the Linux sources.
    private static final int SECTORS_WRITTEN_FIELD = 6;
    private static final int SECTOR_BYTES = 512;

    private final Path diskStatistics = Path.of(System.getProperty("disk", ""));
    private final List<Path> processes;

    ServerResourceMonitor() {
        processes = Arrays.stream(System.getProperty("servers", "").split(",", -1))
                .filter(id -> !id.isEmpty())
                .map(id -> Path.of("/proc", id))
                .toList();
    }

    /** Returns the total CPU time in seconds. */
    double cpuSeconds() throws IOException {
        long ticks = 0;
        for (Path process : processes) {
            ticks += ticksOf(Files.readString(process.resolve("stat")));
        }
        return ticks / TICKS_PER_SECOND;
    }

    /** Returns the CPU time in seconds of the JIT compiler threads that are still running. */
    double compilerSeconds() throws IOException {
        long ticks = 0;
        for (Path process : processes) {
            try (DirectoryStream<Path> threads = Files.newDirectoryStream(process.resolve("task"))) {
                for (Path thread : threads) {
                    ticks += compilerTicksOf(thread);
                }
            }
        }
        return ticks / TICKS_PER_SECOND;
    }

    private static long compilerTicksOf(Path thread) {
        try {
            String stat = Files.readString(thread.resolve("stat"));
            // Linux truncates thread names to 15 characters.
            return stat.contains(" CompilerThre)") ? ticksOf(stat) : 0;
        } catch (IOException e) {
            return 0; // the thread has exited
        }
    }

    private static long ticksOf(String stat) {
        // Skip the command name, which may contain any character, then read fields 14 and 15 (utime and stime).
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        return Long.parseLong(fields[11]) + Long.parseLong(fields[12]);
    }

    /**
     * Returns the total bytes that any process has written to the servers' disk. The system property {@code disk} names
     * its {@code stat} file in {@code /sys}. Without such a file, the result is {@link #bytesDirtied}.
     */
    long bytesWritten() throws IOException {
        if (!Files.isRegularFile(diskStatistics)) {
            return bytesDirtied();
        }
        String[] fields = Files.readString(diskStatistics).strip().split(" +", -1);
        return Long.parseLong(fields[SECTORS_WRITTEN_FIELD]) * SECTOR_BYTES;
    }

    /**
     * Returns the total page cache that the servers have modified, in bytes. This only approximates their disk writes:
     * Linux omits some file system metadata, and counts a whole folio, up to 2 MiB, even if it writes only one block.
     */
    long bytesDirtied() throws IOException {
        return sum("io", "write_bytes:");
    }

    /**
     * Waits up to 90 seconds until the servers have written almost nothing for 10 seconds. Acknowledged writes may
     * still cause background I/O.
     *
     * @return the total bytes written
     */
    long awaitIdle() throws IOException, InterruptedException {
        return awaitIdle(IDLE_SECONDS);
    }

    /** Like {@link #awaitIdle()}, with a quiet period of {@code seconds} and a proportional limit. */
    long awaitIdle(int seconds) throws IOException, InterruptedException {
        long before = Long.MIN_VALUE;
        long written = bytesDirtied();
        for (int i = 0; i < MAX_PERIODS && written > before + MAX_IDLE_BYTES; i++) {
            TimeUnit.SECONDS.sleep(seconds);
            before = written;
            written = bytesDirtied();
        }
        return bytesWritten();
    }

    /** Returns the bytes received on the open connections that the {@code ss} filter in {@code -Dbookies} selects. */
    long bytesReceivedByBookies() throws IOException {
        Process sockets = new ProcessBuilder("ss", "-tinH", System.getProperty("bookies")).start();
        return Pattern.compile("bytes_received:(\\d+)")
                .matcher(new String(sockets.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                .results()
                .mapToLong(match -> Long.parseLong(match.group(1)))
                .sum();
    }

    /** Returns the total resident memory in bytes. */
    long residentBytes() throws IOException {
        return sum("status", "VmRSS:") * 1_024;
    }

    private long sum(String file, String name) throws IOException {
        long sum = 0;
        for (Path process : processes) {
            for (String line : Files.readAllLines(process.resolve(file))) {
                if (line.startsWith(name)) {
                    sum += Long.parseLong(line.replaceAll("\\D", ""));
                }
            }
        }
        return sum;
    }
}
