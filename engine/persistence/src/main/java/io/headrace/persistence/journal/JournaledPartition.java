/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import io.headrace.engine.log.LogException;

/** The log of a partition as the journal has it. Each field belongs to one thread, or may be read by any. */
final class JournaledPartition {
    private final String name;
    private final FrameIndex frames;

    // The writer's.
    private long epoch;
    private long nextFrame;

    // The background thread's.
    private PartitionDescriptor descriptor;

    private long truncatedIn;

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

    /** Only frames of this owner may be appended. For the writer. */
    long epoch() {
        return epoch;
    }

    /** For the writer: nobody but the owner of this epoch may append from here on. */
    void takeOver(long newEpoch) {
        epoch = newEpoch;
    }

    /** For the writer: the number that the next frame must have. */
    long nextFrame() {
        return nextFrame;
    }

    /** For the writer. */
    void appended(long frame) {
        nextFrame = frame + 1;
    }

    /** For the background thread. */
    PartitionDescriptor descriptor() {
        return descriptor;
    }

    /**
     * For the background thread, when the descriptor has been written.
     *
     * @param file that is being written now
     */
    void changed(PartitionDescriptor newDescriptor, long file) {
        if (newDescriptor.firstFrame() > descriptor.firstFrame()) {
            truncatedIn = file;
        }
        descriptor = newDescriptor;
    }

    /** The file that was being written when the log was truncated last; 0 if this process has not done so. For the background thread. */
    long truncatedIn() {
        return truncatedIn;
    }

    /** Number after the last durable frame. For the background thread. */
    final long end() {
        return Math.max(frames.end(), descriptor.firstFrame());
    }

    /** The file that has the last durable frame; 0 if none has. For the background thread. */
    long newestFile() {
        FrameRun last = frames.find(end() - 1);
        return last == null ? 0 : last.file().number();
    }

    LogException fenced(long formerEpoch) {
        return new LogException(
                LogException.Kind.FENCED, "log " + name + " has a newer owner than epoch " + formerEpoch);
    }

    /** See {@link io.headrace.engine.log.PartitionLog#reclaimBelow}. */
    long reclaimBelow() {
        return reclaimBelow;
    }

    void reclaimBelow(long frame) {
        reclaimBelow = frame;
    }
}
