/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.benchmarks;

import java.util.Locale;

/** The metrics of a run, in report order. */
enum Metric {
    STEAL("CPU steal time", "%", 0),
    START("Startup time, empty data directory", "s", 1),
    RESTART("Write downtime after kill -9 and restart", "s", 1),
    LATE_RESTART("Write downtime after kill -9 and restart, at the end of the run", "s", 1),
    FDATASYNC_P50("Disk: fdatasync of 4 KiB, median", "ms", 2),
    FDATASYNC_P99("Disk: fdatasync of 4 KiB, p99", "ms", 2),
    SINGLE_APPEND_P50("Single append latency, 1 KB, median", "ms", 2),
    SINGLE_APPEND_P99("Single append latency, 1 KB, p99", "ms", 2),
    WRITE_100_B("100 B events: median throughput", "events/s", 0),
    WRITE_100_B_WORST("100 B events: worst 1 s throughput", "events/s", 0),
    WRITE_100_B_CLIENT_CPU("100 B events: client CPU time", "us/event", 2),
    WRITE_1_KB("1 KB events: median throughput", "events/s", 0),
    WRITE_1_KB_WORST("1 KB events: worst 1 s throughput", "events/s", 0),
    WRITE_1_KB_CLIENT_CPU("1 KB events: client CPU time", "us/event", 2),
    WRITE_1_KB_CPU("1 KB events: server CPU time per GB", "s", 1),
    WRITE_1_KB_AMPLIFICATION("1 KB events: write amplification", "ratio", 2),
    WRITE_MEMORY("1 KB events: server memory after the test", "MiB", 0),
    BURST("6 GB burst of 1 KB events: throughput, reusing freed disk space", "events/s", 0),
    BURST_CPU("6 GB burst: server CPU time per GB", "s", 1),
    BURST_WRITE_AMPLIFICATION("6 GB burst: write amplification", "ratio", 2),
    BURST_MEMORY("6 GB burst: server memory after the test", "MiB", 0),
    SUSTAINED_THROUGHPUT("Sustained throughput, 1 KB events, 10 GB retention", "events/s", 0),
    SUSTAINED_WRITE_AMPLIFICATION("Sustained writes: write amplification", "ratio", 2),
    WRITE_10_KB("10 KB events: median throughput", "MB/s", 0),
    WRITE_100_KB("100 KB events: median throughput", "MB/s", 0),
    WRITE_1_MB("1 MB events: median throughput", "MB/s", 0),
    WRITE_16_SEGMENTS("1 KB events, 4 writers, 16 segments, median throughput", "events/s", 0),
    WRITE_16_SEGMENTS_WORST("1 KB events, 4 writers, 16 segments, worst 1 s throughput", "events/s", 0),
    WRITE_10000_SEGMENTS("1 KB events, 10,000 segments, median throughput", "events/s", 0),
    WRITE_10000_SEGMENTS_WORST("1 KB events, 10,000 segments, worst 1 s throughput", "events/s", 0),
    FIXED_RATE_1000_ACKNOWLEDGED_P50("Median write latency at 1,000 events/s", "ms", 2),
    FIXED_RATE_1000_ACKNOWLEDGED_P99("p99 write latency at 1,000 events/s", "ms", 2),
    FIXED_RATE_1000_READ_P50("Median end-to-end latency at 1,000 events/s", "ms", 2),
    FIXED_RATE_1000_READ_P99("p99 end-to-end latency at 1,000 events/s", "ms", 2),
    FIXED_RATE_1000_CPU("Client CPU time at 1,000 events/s", "us/event", 2),
    FIXED_RATE_10000_ACKNOWLEDGED_P50("Median write latency at 10,000 events/s", "ms", 2),
    FIXED_RATE_10000_ACKNOWLEDGED_P99("p99 write latency at 10,000 events/s", "ms", 2),
    FIXED_RATE_10000_READ_P50("Median end-to-end latency at 10,000 events/s", "ms", 2),
    FIXED_RATE_10000_READ_P99("p99 end-to-end latency at 10,000 events/s", "ms", 2),
    FIXED_RATE_10000_CPU("Client CPU time at 10,000 events/s", "us/event", 2),
    FIXED_RATE_50000_ACKNOWLEDGED_P50("Median write latency at 50,000 events/s", "ms", 2),
    FIXED_RATE_50000_ACKNOWLEDGED_P99("p99 write latency at 50,000 events/s", "ms", 2),
    FIXED_RATE_50000_READ_P50("Median end-to-end latency at 50,000 events/s", "ms", 2),
    FIXED_RATE_50000_READ_P99("p99 end-to-end latency at 50,000 events/s", "ms", 2),
    FIXED_RATE_50000_CPU("Client CPU time at 50,000 events/s", "us/event", 2),
    SEQUENTIAL_READ("File read, 4 GiB from the page cache", "MB/s", 0),
    CATCH_UP_1_KB("Catch-up read, 4 GiB of 1 KB events", "MB/s", 0),
    CATCH_UP_1_KB_RATIO("Catch-up read, 4 GiB of 1 KB events, relative to file read", "ratio", 3),
    CATCH_UP_100_KB("Catch-up read, 4 GiB of 100 KB events", "MB/s", 0),
    CATCH_UP_100_KB_RATIO("Catch-up read, 4 GiB of 100 KB events, relative to file read", "ratio", 3),
    EMPTY_WRITE("One segment: throughput of the empty server", "MB/s", 0),
    STEADY_WRITE("One segment: throughput", "MB/s", 0),
    STEADY_WRITE_SETTLED("One segment: throughput including warm-up and deferred writes", "MB/s", 0),
    STEADY_WRITE_AMPLIFICATION("One segment: write amplification", "ratio", 2),
    STEADY_WRITE_CPU("One segment: server CPU time per GB", "s", 1),
    STEADY_DISK_SPACE("One segment: disk space used after the test", "GB", 1),
    STEADY_PARALLEL("16 segments, 4 writers: throughput", "MB/s", 0),
    STEADY_PARALLEL_SETTLED("16 segments, 4 writers: throughput including warm-up and deferred writes", "MB/s", 0),
    STEADY_PARALLEL_AMPLIFICATION("16 segments, 4 writers: write amplification", "ratio", 2),
    STEADY_PARALLEL_CPU("16 segments, 4 writers: server CPU time per GB", "s", 1),
    MIXED_RATE("40 MB/s: achieved rate", "MB/s", 0),
    MIXED_AMPLIFICATION("40 MB/s: write amplification", "ratio", 2),
    MIXED_P50("40 MB/s: end-to-end latency of another stream, median", "ms", 1),
    MIXED_P99("40 MB/s: end-to-end latency of another stream, p99", "ms", 1),
    DELETION_P99("Deletion: end-to-end latency of another stream, p99", "ms", 1),
    DELETION_FREED("Deletion: disk space freed during the measurement", "GB", 1),
    STEADY_CATCH_UP("Catch-up read: throughput", "MB/s", 0),
    STEADY_CATCH_UP_CPU("Catch-up read: server CPU time per GB", "s", 2),
    STEADY_CATCH_UP_CLIENT_CPU("Catch-up read: client CPU time per GB", "s", 2),
    TRANSACTIONS_1("Transaction rate, 1 thread", "1/s", 1),
    TRANSACTION_1_P50("Begin-to-commit latency, 1 thread, median", "ms", 2),
    TRANSACTION_1_P99("Begin-to-commit latency, 1 thread, p99", "ms", 2),
    TRANSACTIONS_8("Transaction rate, 8 threads", "1/s", 1),
    TRANSACTION_8_P50("Begin-to-commit latency, 8 threads, median", "ms", 2),
    TRANSACTION_8_P99("Begin-to-commit latency, 8 threads, p99", "ms", 2),
    SCALE_SEGMENTS_P50("Scaling: time until new segments are listed, median", "ms", 1),
    SCALE_SEGMENTS_MAX("Scaling: time until new segments are listed, max", "ms", 1),
    SCALE_WRITER_P50("Scaling: time to first write to a new segment, median", "ms", 1),
    SCALE_WRITER_MAX("Scaling: time to first write to a new segment, max", "ms", 1),
    SCALE_STALL_MAX("Scaling: write latency, max", "ms", 1),
    STREAMS("Streams in the scope", "", 0),
    STREAMS_CREATED("Stream creations, 16 concurrent", "1/s", 0),
    LOOKUP_P50("Segment lookup latency, median", "ms", 3),
    LOOKUP_P99("Segment lookup latency, p99", "ms", 3),
    LOOKUPS("Segment lookups, 16 concurrent", "1/s", 0),
    PUT_P50("Table put latency, 100 B, median", "ms", 3),
    PUT_P99("Table put latency, 100 B, p99", "ms", 3),
    GET_P50("Table get latency, 100 B, median", "ms", 3),
    GET_P99("Table get latency, 100 B, p99", "ms", 3),
    PUTS("Table puts, 100 B, 100 concurrent", "1/s", 0),
    GETS("Table gets, 100 B, 100 concurrent", "1/s", 0),
    ACCESS_CONTROL_CPU("1 KB events: server CPU time spent on access control", "%", 2),
    LOGINS("Logins with previously verified credentials", "1/s", 0),
    APPEND_P99("Write latency without logins (1,000 events/s of 1 KB), p99", "ms", 2),
    APPEND_DURING_LOGINS_P99("Write latency during successful logins, p99", "ms", 2),
    APPEND_DURING_FAILED_LOGINS_P99("Write latency during failed logins, p99", "ms", 2);

    final String title;
    final String unit;
    private final int decimals;

    Metric(String title, String unit, int decimals) {
        this.title = title;
        this.unit = unit;
        this.decimals = decimals;
    }

    /** Formats a value for the report, without its unit. */
    String format(double value) {
        return String.format(Locale.ROOT, "%,." + decimals + "f", value);
    }
}
