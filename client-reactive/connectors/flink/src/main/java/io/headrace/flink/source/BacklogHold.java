/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import static io.headrace.flink.source.LedgerEntry.NO_CHECKPOINT;

/**
 * The progress of a segment through the events that were written while it waited for a checkpoint. Progress counts once a
 * checkpoint covers it, because the events may be in flight until then. Not thread-safe.
 */
final class BacklogHold {

    private long millis = Long.MIN_VALUE;
    private boolean isRead;

    private long checkpoint = NO_CHECKPOINT;
    private long millisAtCheckpoint;
    private boolean isReadAtCheckpoint;

    /** Returns the watermark that no reader may pass. */
    long millis() {
        return millis;
    }

    boolean isRead() {
        return isRead;
    }

    /** Records that the reader has emitted the whole backlog. */
    void markRead() {
        isRead = true;
    }

    /** Returns whether a checkpoint would advance or end the hold, given the segment's watermark. */
    boolean needsCheckpoint(long watermark) {
        return isRead || watermark > millis;
    }

    void onCheckpointStarted(long checkpointId, long watermark) {
        // Keeping the earliest lets the hold advance even if checkpoints always overlap.
        if (checkpoint == NO_CHECKPOINT) {
            checkpoint = checkpointId;
            millisAtCheckpoint = watermark;
            isReadAtCheckpoint = isRead;
        }
    }

    /** Returns whether the hold has ended. */
    boolean onCheckpointCompleted(long checkpointId) {
        if (checkpointId < checkpoint) {
            return false;
        }
        checkpoint = NO_CHECKPOINT;
        millis = millisAtCheckpoint;
        return isReadAtCheckpoint;
    }
}
