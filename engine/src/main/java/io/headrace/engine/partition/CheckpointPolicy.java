/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import io.headrace.engine.log.PartitionLog;

/** Decides when to take a checkpoint, based on how much of the log recovery would have to replay. */
final class CheckpointPolicy {
    /** On drain or close, a checkpoint is taken only if the replay backlog exceeds 1/100 of the normal threshold. */
    private static final int WORTHWHILE_FRACTION = 100;

    /** Number of ticks without a frame after which the partition is considered idle. */
    private static final int QUIET_TICKS = 20;

    /**
     * An idle partition checkpoints early if that frees at least this many frames, because they prevent the log space
     * of other partitions from being reclaimed.
     */
    private static final int QUIET_FRAMES = 100;

    private final PartitionLog log;
    private final Clock clock;
    private final PartitionOptions options;

    /** Bytes logged since the last checkpoint. May be inflated to trigger the next checkpoint sooner. */
    private long bytes;

    private long frames;
    private int quietTicks;

    /** The first frame included in {@code countedBytes}; used to compute the average frame size. */
    private final long countedFrom;

    private long countedBytes;

    /** Size of the last snapshot, or 0 if this owner has not taken one yet. */
    private long snapshotBytes;

    /** Deadline for the next checkpoint, regardless of the amount logged. */
    private long due;

    /**
     * @param name the partition name
     * @param recovered the recovery result
     */
    CheckpointPolicy(
            String name, PartitionLog log, Clock clock, PartitionOptions options, Recovery.Recovered recovered) {
        this.log = log;
        this.clock = clock;
        this.options = options;
        Checkpointer.Restorable from = recovered.from();
        this.countedFrom = from == null ? log.firstFrame() : from.checkpoint().frame() + 1;
        this.countedBytes = recovered.replayedBytes();
        // Stagger the checkpoints of partitions that start at the same time.
        double place = place(name);
        this.bytes = recovered.replayedBytes() + (long) (options.checkpointBytes() * place / 2);
        this.due = clock.millis() + options.checkpointMillis() - (long) (options.checkpointMillis() * place / 2);
    }

    /** Hashes a name to a value between 0 and 1, spreading similar names apart. */
    private static double place(String name) {
        return ((name.hashCode() * 0x9E3779B9) >>> 1) / (double) Integer.MAX_VALUE;
    }

    /** Records that a frame of {@code length} bytes was sent to the log. */
    void logged(int length) {
        bytes += length;
        countedBytes += length;
        frames++;
        quietTicks = 0;
    }

    void tick() {
        quietTicks++;
    }

    /** Resets the counters after a snapshot, since earlier frames no longer need to be replayed. */
    void taken(int snapshotSize) {
        snapshotBytes = snapshotSize;
        bytes = 0;
        frames = 0;
        due = clock.millis() + options.checkpointMillis();
    }

    /** Makes the next checkpoint due immediately. */
    void demand() {
        bytes = Math.max(bytes, options.checkpointBytes());
    }

    /** Returns whether the byte, frame or time threshold has been reached. */
    boolean isDue() {
        return bytes >= options.checkpointBytes()
                || frames >= options.checkpointFrames()
                || (frames > 0 && clock.millis() >= due);
    }

    /** Returns whether any frames were logged since the last checkpoint. */
    boolean hasChanges() {
        return frames > 0;
    }

    boolean isQuiet() {
        return quietTicks >= QUIET_TICKS;
    }

    /**
     * Returns whether a checkpoint would free enough frames, and roughly as many bytes as its snapshot occupies.
     *
     * @param oldestFrame the oldest frame needed to recover from a new checkpoint
     */
    boolean isTruncationWorthIt(long oldestFrame) {
        long unneeded = oldestFrame - log.firstFrame();
        long frameBytes = countedBytes / Math.max(1, log.nextFrame() - countedFrom);
        return unneeded >= QUIET_FRAMES && unneeded * frameBytes >= snapshotBytes;
    }

    /**
     * Returns whether checkpointing would free the frames that the log needs to reclaim.
     *
     * @param oldestFrame the oldest frame needed to recover from a new checkpoint
     */
    boolean freesSpace(long oldestFrame) {
        long wanted = log.reclaimBelow();
        return log.firstFrame() < wanted && wanted <= oldestFrame;
    }

    /** Returns whether the replay backlog justifies a checkpoint before a handover. */
    boolean isHandOverWorthIt() {
        return bytes > options.checkpointBytes() / WORTHWHILE_FRACTION
                || frames > options.checkpointFrames() / WORTHWHILE_FRACTION;
    }
}
