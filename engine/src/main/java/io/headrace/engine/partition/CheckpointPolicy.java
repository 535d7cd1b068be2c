/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import io.headrace.engine.log.PartitionLog;

/** Decides when a checkpoint is worth what it costs. Counts what would have to be replayed without one. */
final class CheckpointPolicy {
    /** When a partition is drained or closed, a checkpoint is taken only if more than 1/100 of the usual amount is left to replay. */
    private static final int WORTHWHILE_FRACTION = 100;

    /** A partition is quiet after this many ticks without a frame. */
    private static final int QUIET_TICKS = 20;

    /**
     * A quiet partition takes a checkpoint early if that frees at least this many frames, which keep the data of other
     * partitions from being freed.
     */
    private static final int QUIET_FRAMES = 100;

    private final PartitionLog log;
    private final Clock clock;
    private final PartitionOptions options;

    /** Bytes logged since the last checkpoint, or more to make the next one due sooner. */
    private long bytes;

    private long frames;
    private int quietTicks;

    /** The average frame size is {@code countedBytes} divided by the number of frames from this one on. */
    private final long countedFrom;

    private long countedBytes;

    /** Size of the last snapshot; 0 before the first of this owner. */
    private long snapshotBytes;

    /** When the next checkpoint is due, however little has been logged. */
    private long due;

    /**
     * @param name of the partition
     * @param recovered what the state was recovered from
     */
    CheckpointPolicy(
            String name, PartitionLog log, Clock clock, PartitionOptions options, Recovery.Recovered recovered) {
        this.log = log;
        this.clock = clock;
        this.options = options;
        Checkpointer.Restorable from = recovered.from();
        this.countedFrom = from == null ? log.firstFrame() : from.checkpoint().frame() + 1;
        this.countedBytes = recovered.replayedBytes();
        // Partitions that start together should not all take their checkpoints at the same time.
        double place = place(name);
        this.bytes = recovered.replayedBytes() + (long) (options.checkpointBytes() * place / 2);
        this.due = clock.millis() + options.checkpointMillis() - (long) (options.checkpointMillis() * place / 2);
    }

    /** Maps a name to a number from 0 to 1; similar names get distant numbers. */
    private static double place(String name) {
        return ((name.hashCode() * 0x9E3779B9) >>> 1) / (double) Integer.MAX_VALUE;
    }

    /** A frame of {@code length} bytes went to the log. */
    void logged(int length) {
        bytes += length;
        countedBytes += length;
        frames++;
        quietTicks = 0;
    }

    void tick() {
        quietTicks++;
    }

    /** A snapshot has been written down: what was logged before need not be replayed. */
    void taken(int snapshotSize) {
        snapshotBytes = snapshotSize;
        bytes = 0;
        frames = 0;
        due = clock.millis() + options.checkpointMillis();
    }

    /** Makes the next checkpoint due at once. */
    void demand() {
        bytes = Math.max(bytes, options.checkpointBytes());
    }

    /** Whether so much has been logged, or so long ago, that a checkpoint should be taken. */
    boolean isDue() {
        return bytes >= options.checkpointBytes()
                || frames >= options.checkpointFrames()
                || (frames > 0 && clock.millis() >= due);
    }

    /** Whether anything was logged since the last checkpoint. */
    boolean hasChanges() {
        return frames > 0;
    }

    boolean isQuiet() {
        return quietTicks >= QUIET_TICKS;
    }

    /**
     * Whether a checkpoint frees many frames, and about as many bytes as its snapshot takes.
     *
     * @param oldestFrame that recovery from it would need
     */
    boolean isTruncationWorthIt(long oldestFrame) {
        long unneeded = oldestFrame - log.firstFrame();
        long frameBytes = countedBytes / Math.max(1, log.nextFrame() - countedFrom);
        return unneeded >= QUIET_FRAMES && unneeded * frameBytes >= snapshotBytes;
    }

    /**
     * Whether checkpoints would let the log drop the frames that it wants to reclaim.
     *
     * @param oldestFrame the oldest frame that recovery from a new checkpoint would need
     */
    boolean freesSpace(long oldestFrame) {
        long wanted = log.reclaimBelow();
        return log.firstFrame() < wanted && wanted <= oldestFrame;
    }

    /** Whether the next owner would have much to replay. */
    boolean isHandOverWorthIt() {
        return bytes > options.checkpointBytes() / WORTHWHILE_FRACTION
                || frames > options.checkpointFrames() / WORTHWHILE_FRACTION;
    }
}
