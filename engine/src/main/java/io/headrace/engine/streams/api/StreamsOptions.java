/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams.api;

import io.headrace.codecs.name.Slots;

/**
 * The settings of a {@code streams} partition.
 *
 * @param partition the zero-based partition index
 * @param partitions the number of {@code streams} partitions in the cluster; never changes
 * @param waitMillis the timeout for callers waiting for work to complete
 * @param callMillis the timeout after which a call to another partition is retried
 * @param maxRuns the maximum number of concurrent workflow steps per rank, excluding steps that are retrying a call
 * @param retentionMillis the sampling interval for streams with a retention policy
 * @param watermarkMillis the watermark interval for streams whose writers report timestamps
 * @param transactionMillis the maximum lifetime of a transaction, regardless of pings
 * @param leaseMillis the maximum transaction lease, at least 10,000
 * @param completedMillis the maximum retention time for transaction outcomes
 * @param scaling the auto-scaling thresholds
 * @param heapBytes the approximate heap limit for the state without idle streams, at least 1; new resources are rejected at 80% of the limit
 */
public record StreamsOptions(
        int partition,
        int partitions,
        long waitMillis,
        long callMillis,
        int maxRuns,
        long retentionMillis,
        long watermarkMillis,
        long transactionMillis,
        long leaseMillis,
        long completedMillis,
        ScaleLimits scaling,
        long heapBytes) {

    public StreamsOptions {
        if (partition < 0 || partition >= partitions) {
            throw new IllegalArgumentException(
                    "partition must be between 0 and " + (partitions - 1) + ", got " + partition);
        }
        if (heapBytes < 1) {
            throw new IllegalArgumentException("heapBytes must be at least 1, got " + heapBytes);
        }
    }

    public static StreamsOptions of(int partition, int partitions) {
        return new StreamsOptions(
                partition,
                partitions,
                120_000,
                30_000,
                512,
                1_800_000,
                10_000,
                86_400_000,
                600_000,
                86_400_000,
                ScaleLimits.DEFAULT,
                512L << 20);
    }

    public StreamsOptions withMaxRuns(int runs) {
        return with(runs, retentionMillis, watermarkMillis, transactionMillis, leaseMillis, scaling, heapBytes);
    }

    public StreamsOptions withRetentionMillis(long millis) {
        return with(maxRuns, millis, watermarkMillis, transactionMillis, leaseMillis, scaling, heapBytes);
    }

    public StreamsOptions withWatermarkMillis(long millis) {
        return with(maxRuns, retentionMillis, millis, transactionMillis, leaseMillis, scaling, heapBytes);
    }

    public StreamsOptions withTransactionMillis(long millis) {
        return with(maxRuns, retentionMillis, watermarkMillis, millis, leaseMillis, scaling, heapBytes);
    }

    public StreamsOptions withLeaseMillis(long millis) {
        return with(maxRuns, retentionMillis, watermarkMillis, transactionMillis, millis, scaling, heapBytes);
    }

    public StreamsOptions withScaling(ScaleLimits limits) {
        return with(maxRuns, retentionMillis, watermarkMillis, transactionMillis, leaseMillis, limits, heapBytes);
    }

    public StreamsOptions withHeapBytes(long bytes) {
        return with(maxRuns, retentionMillis, watermarkMillis, transactionMillis, leaseMillis, scaling, bytes);
    }

    private StreamsOptions with(
            int runs, long retention, long watermark, long transaction, long lease, ScaleLimits limits, long heap) {
        return new StreamsOptions(
                partition,
                partitions,
                waitMillis,
                callMillis,
                runs,
                retention,
                watermark,
                transaction,
                lease,
                completedMillis,
                limits,
                heap);
    }

    /** Returns the interval at which a segment must report writes, for a given {@code retentionMillis}. */
    public static long writeReportMillis(long retentionMillis) {
        // The other half tolerates differences between the clocks of the nodes.
        return retentionMillis / 2;
    }

    /**
     * Returns whether a scope belongs to this partition. Slots are distributed evenly, and requests are routed by the
     * same rule.
     */
    public boolean ownsScope(String scope) {
        return Slots.ofScope(scope) * partitions / Slots.COUNT == partition;
    }
}
