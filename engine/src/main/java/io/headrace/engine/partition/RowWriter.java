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

    /** The backlog is considered high once unwritten rows reach this multiple of {@link #dueBytes}. */
    private static final int BEHIND = 2;

    /** The partition fails if a single write takes this long while the backlog is high. */
    private static final long MAX_WRITE_MILLIS = 60_000;

    /**
     * While rows cannot be written, the partition fails once they reach both this multiple of {@link #dueBytes} and 64
     * MiB.
     */
    private static final int MAX_UNWRITTEN = 4;

    private static final long MIN_UNWRITTEN_BYTES = 64L << 20;

    /**
     * Number of consecutive writes rejected by the base after which the partition fails. Failing immediately would
     * cause a recovery loop if the disk is at fault, because the next owner's base would fail too.
     */
    private static final int MAX_REFUSALS = 3;

    /** Retry delay after a failed write. */
    private static final long RETRY_MILLIS = 10_000;

    private final String name;
    private final LayeredState rows;
    private final PartitionCheckpoints store;
    private final long dueBytes;
    private final Clock clock;
    private final Consumer<Throwable> lose;
    private final Backoff backoff = new Backoff(RETRY_MILLIS, RETRY_MILLIS);
    private boolean writing;
    private long writingSince;
    private int refusals;

    /** The error from the last attempt, or empty if it succeeded. */
    private String problem = "";

    /** @param dueBytes the heap usage of changed rows that triggers a write */
    RowWriter(
            String name,
            LayeredState rows,
            PartitionCheckpoints store,
            long dueBytes,
            Clock clock,
            Consumer<Throwable> lose) {
        this.name = name;
        this.rows = rows;
        this.store = store;
        this.dueBytes = dueBytes;
        this.clock = clock;
        this.lose = lose;
    }

    /** Fails the partition if its changed rows cannot be written and use too much memory. */
    void tick() {
        long changed = rows.changedBytes();
        boolean isStuck = writing || !problem.isEmpty();
        boolean isTooMuch = changed >= MIN_UNWRITTEN_BYTES && changed / MAX_UNWRITTEN >= dueBytes;
        boolean hangs = writing && isBehind() && clock.millis() - writingSince >= MAX_WRITE_MILLIS;
        if ((isStuck && isTooMuch) || hangs) {
            lose.accept(new LogException(
                    LogException.Kind.UNAVAILABLE,
                    "cannot write " + changed + " bytes of changed rows because the local disk "
                            + (problem.isEmpty() ? "is too slow" : "is failing: " + problem)));
        }
    }

    /**
     * Returns whether large changes should wait for the disk. Returns false if the disk is failing, since they could
     * wait indefinitely.
     */
    boolean isBehind() {
        return problem.isEmpty() && rows.changedBytes() / BEHIND >= dueBytes;
    }

    boolean isWriting() {
        return writing;
    }

    /** Returns whether enough rows have changed to start a write. */
    boolean isDue() {
        return !writing && rows.changedBytes() >= dueBytes && !backoff.isResting(clock.millis());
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
                            problem = "";
                            refusals = 0;
                            backoff.succeeded();
                            rows.written();
                            written.run();
                        },
                        cause -> {
                            writing = false;
                            backoff.failed(clock.millis());
                            problem = cause.toString();
                            rows.unfreeze();
                            LOG.warn("Partition {} failed to write changed rows, will retry: {}", name, problem);
                            if (isRefusal(cause) && ++refusals >= MAX_REFUSALS) {
                                lose.accept(ofDisk(cause));
                            } else {
                                failed.accept(ofDisk(cause));
                            }
                        }));
    }

    /**
     * Classifies a row write failure for partition placement. A base that rejects writes does not imply a corrupt
     * partition: the base is on the local disk, and an owner on another node has its own.
     */
    static Throwable ofDisk(Throwable cause) {
        return isRefusal(cause)
                ? new LogException(LogException.Kind.LOCAL, String.valueOf(cause.getMessage()), cause)
                : cause;
    }

    private static boolean isRefusal(Throwable cause) {
        return cause instanceof LogException e && e.kind() == LogException.Kind.CORRUPT;
    }
}
