/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import io.headrace.codecs.flow.Backoff;
import io.headrace.engine.log.Callback;
import io.headrace.engine.log.LogException;
import io.headrace.engine.log.PartitionCheckpoints;
import io.headrace.engine.state.LayeredState;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes a partition's changed rows to its base on the local disk, all in one write. If writes keep failing, the
 * partition is failed before the rows fill the heap, and the next owner recovers the committed state.
 */
final class RowWriter {
    private static final Logger LOG = LoggerFactory.getLogger(RowWriter.class);

    /** The backlog is considered high once unwritten rows reach this multiple of {@link #thresholdBytes}. */
    private static final int HIGH_BACKLOG_FACTOR = 2;

    /** The partition fails if a single write takes this long while the backlog is high. */
    private static final long MAX_WRITE_MILLIS = 60_000;

    /**
     * While rows cannot be written, the partition fails once they reach both 64 MiB and this multiple of the
     * partition's maximum threshold or, together with the rows of other partitions, of the node's budget.
     */
    private static final int MAX_BACKLOG_FACTOR = 4;

    private static final long MIN_UNWRITTEN_BYTES = 64L << 20;

    /**
     * Number of consecutive writes rejected by the base after which the partition fails. Failing immediately would
     * cause a recovery loop if the disk is at fault, because the next owner's base would fail too.
     */
    private static final int MAX_REJECTIONS = 3;

    /** Retry delay after a failed write. */
    private static final long RETRY_MILLIS = 10_000;

    private final String name;
    private final LayeredState rows;
    private final PartitionCheckpoints store;
    private final NodeBudget budget;
    private final NodeBudget.Share share;
    private final long maxThresholdBytes;
    private final Clock clock;
    private final Consumer<Throwable> onFatalError;
    private final Backoff backoff = new Backoff(RETRY_MILLIS, RETRY_MILLIS);
    private boolean writing;
    private long writingSince;
    private int rejections;

    /** The error from the last attempt, or empty if it succeeded. */
    private String lastError = "";

    RowWriter(
            String name,
            LayeredState rows,
            PartitionCheckpoints store,
            PartitionOptions options,
            Clock clock,
            Consumer<Throwable> onFatalError) {
        this.name = name;
        this.rows = rows;
        this.store = store;
        this.budget = options.budgets().changedRows();
        this.maxThresholdBytes = options.checkpointRowBytes();
        this.share = budget.newShare(maxThresholdBytes);
        this.clock = clock;
        this.onFatalError = onFatalError;
    }

    /** Fails the partition if its changed rows cannot be written and use too much memory. */
    void tick() {
        long changed = rows.changedBytes();
        share.setUsed(changed);
        boolean isStuck = writing || !lastError.isEmpty();
        boolean exceedsLimit = isExcessive(changed, maxThresholdBytes)
                || (!lastError.isEmpty()
                        && changed >= thresholdBytes()
                        && isExcessive(budget.used(), budget.capacity()));
        boolean timedOut = writing && isBacklogHigh() && clock.millis() - writingSince >= MAX_WRITE_MILLIS;
        if ((isStuck && exceedsLimit) || timedOut) {
            onFatalError.accept(new LogException(
                    LogException.Kind.UNAVAILABLE,
                    "cannot write " + changed + " bytes of changed rows because the local disk "
                            + (lastError.isEmpty() ? "is too slow" : "is failing: " + lastError)));
        }
    }

    /**
     * Returns whether large changes should wait for the disk. Returns false if the disk is failing, since they could
     * wait indefinitely.
     */
    boolean isBacklogHigh() {
        return lastError.isEmpty() && rows.changedBytes() / HIGH_BACKLOG_FACTOR >= thresholdBytes();
    }

    private static boolean isExcessive(long unwrittenBytes, long thresholdBytes) {
        return unwrittenBytes >= MIN_UNWRITTEN_BYTES && unwrittenBytes / MAX_BACKLOG_FACTOR >= thresholdBytes;
    }

    /** Returns the heap usage of changed rows that triggers a write. */
    private long thresholdBytes() {
        return share.limit();
    }

    void close() {
        share.close();
    }

    boolean isWriting() {
        return writing;
    }

    /** Returns whether enough rows have changed to start a write. */
    boolean isDue() {
        return !writing && rows.changedBytes() >= thresholdBytes() && !backoff.isBackingOff(clock.millis());
    }

    /**
     * Writes all rows changed so far, then calls {@code written} or {@code failed}, unless the partition is lost.
     *
     * @param failed receives a failure that may be transient
     */
    void write(Runnable written, Consumer<Throwable> failed) {
        writing = true;
        writingSince = clock.millis();
        store.write(
                rows.freeze(),
                Callback.of(
                        done -> {
                            writing = false;
                            lastError = "";
                            rejections = 0;
                            backoff.reset();
                            rows.markWritten();
                            written.run();
                        },
                        cause -> {
                            writing = false;
                            backoff.recordFailure(clock.millis());
                            lastError = cause.toString();
                            rows.unfreeze();
                            LOG.warn("Partition {} failed to write changed rows, will retry: {}", name, lastError);
                            if (isRejection(cause) && ++rejections >= MAX_REJECTIONS) {
                                onFatalError.accept(classifyFailure(cause));
                            } else {
                                failed.accept(classifyFailure(cause));
                            }
                        }));
    }

    /**
     * Classifies a row write failure for partition placement. A base that rejects writes does not imply a corrupt
     * partition: the base is on the local disk, and an owner on another node has its own.
     */
    static Throwable classifyFailure(Throwable cause) {
        return isRejection(cause)
                ? new LogException(LogException.Kind.LOCAL, String.valueOf(cause.getMessage()), cause)
                : cause;
    }

    private static boolean isRejection(Throwable cause) {
        return cause instanceof LogException e && e.kind() == LogException.Kind.CORRUPT;
    }
}
