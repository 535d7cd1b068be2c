/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import io.headrace.engine.log.LogException;

/**
 * The journal's state for one partition. Each field is either confined to one thread or safe to read from any thread.
 */
final class JournaledPartition {
    private final String name;
    private final FrameIndex frames;

    // Accessed only on the writer thread.
    private long epoch;
    private long nextFrame;

    // Accessed only on the background thread.
    private PartitionDescriptor descriptor;

    private long lastTruncationFile;

    private volatile long reclaimBelow;

    JournaledPartition(String name, FrameIndex frames, PartitionDescriptor descriptor) {
        this.name = name;
        this.frames = frames;
        this.descriptor = descriptor;
        this.epoch = descriptor.epoch();
        this.nextFrame = end();
    }

    String name() {
        return name;
    }

    FrameIndex frames() {
        return frames;
    }

    /** Returns the epoch that is allowed to append. Writer thread only. */
    long epoch() {
        return epoch;
    }

    /** Sets the epoch that is allowed to append, fencing all others. Writer thread only. */
    void setEpoch(long newEpoch) {
        epoch = newEpoch;
    }

    /** Returns the next expected frame number. Writer thread only. */
    long nextFrame() {
        return nextFrame;
    }

    /** Records an appended frame. Writer thread only. */
    void onAppended(long frame) {
        nextFrame = frame + 1;
    }

    /** Returns the current descriptor. Background thread only. */
    PartitionDescriptor descriptor() {
        return descriptor;
    }

    /**
     * Records that a new descriptor has been written. Background thread only.
     *
     * @param file the current journal file number
     */
    void onDescriptorWritten(PartitionDescriptor newDescriptor, long file) {
        if (newDescriptor.firstFrame() > descriptor.firstFrame()) {
            lastTruncationFile = file;
        }
        descriptor = newDescriptor;
    }

    /**
     * Returns the number of the file that was current at the last truncation, or 0 if this process has not truncated
     * the log. Background thread only.
     */
    long lastTruncationFile() {
        return lastTruncationFile;
    }

    /** Returns the last durable frame number plus one. Background thread only. */
    final long end() {
        return Math.max(frames.end(), descriptor.firstFrame());
    }

    /**
     * Returns the number of the file that contains the last durable frame, or 0 if no file does. Background thread
     * only.
     */
    long newestFile() {
        FrameRun last = frames.find(end() - 1);
        return last == null ? 0 : last.file().number();
    }

    LogException fencedException(long staleEpoch) {
        return new LogException(
                LogException.Kind.FENCED, "log " + name + " at epoch " + staleEpoch + " was fenced by a newer owner");
    }

    /** See {@link io.headrace.engine.log.PartitionLog#reclaimBelow}. */
    long reclaimBelow() {
        return reclaimBelow;
    }

    void reclaimBelow(long frame) {
        reclaimBelow = frame;
    }
}
