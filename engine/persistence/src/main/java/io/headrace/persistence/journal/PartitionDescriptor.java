/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import io.headrace.engine.log.Checkpoint;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The metadata of a partition log, stored as a text file.
 *
 * @param epoch the last owner's epoch, or 0 if the log has never been opened
 * @param firstFrame the oldest retained frame; earlier frames are truncated
 * @param end a lower bound for the exclusive end of the log; a shorter log indicates data loss
 * @param checkpoints the published checkpoints, newest first
 */
record PartitionDescriptor(long epoch, long firstFrame, long end, List<Checkpoint> checkpoints) {
    static final PartitionDescriptor NEW = new PartitionDescriptor(0, 1, 1, List.of());

    private static final String SUFFIX = ".log";
    private static final String EPOCH = "epoch";
    private static final String FIRST_FRAME = "first-frame";
    private static final String END = "end";
    private static final String CHECKPOINT = "checkpoint";

    PartitionDescriptor {
        checkpoints = List.copyOf(checkpoints);
    }

    PartitionDescriptor withNextEpoch() {
        return new PartitionDescriptor(epoch + 1, firstFrame, end, checkpoints);
    }

    PartitionDescriptor withCheckpoints(List<Checkpoint> newestFirst) {
        return new PartitionDescriptor(epoch, firstFrame, end, newestFirst);
    }

    PartitionDescriptor withTruncation(long frame) {
        return new PartitionDescriptor(epoch, Math.max(firstFrame, frame), end, checkpoints);
    }

    PartitionDescriptor withEnd(long newEnd) {
        return new PartitionDescriptor(epoch, firstFrame, newEnd, checkpoints);
    }

    static boolean isDescriptorName(String file) {
        return file.endsWith(SUFFIX);
    }

    /** Returns the partition name for a descriptor file name. */
    static String partition(String file) {
        return file.substring(0, file.length() - SUFFIX.length());
    }

    void write(JournalDirectory directory, String partition) throws IOException {
        StringBuilder text = new StringBuilder();
        appendLine(text, EPOCH, epoch);
        appendLine(text, FIRST_FRAME, firstFrame);
        appendLine(text, END, end);
        checkpoints.forEach(
                checkpoint -> appendLine(text, CHECKPOINT, checkpoint.frame() + " " + checkpoint.location()));
        ChecksummedTextFile.write(directory, partition + SUFFIX, text.toString());
    }

    private static void appendLine(StringBuilder text, String name, Object value) {
        text.append(name).append(' ').append(value).append('\n');
    }

    static PartitionDescriptor read(JournalDirectory directory, String partition) throws IOException {
        long epoch = 0;
        long firstFrame = 1;
        long end = 1;
        List<Checkpoint> checkpoints = new ArrayList<>();
        for (String line :
                ChecksummedTextFile.read(directory, partition + SUFFIX).lines().toList()) {
            String[] words = line.split(" ", 3);
            long number = Long.parseLong(words[1]);
            switch (words[0]) {
                case EPOCH -> epoch = number;
                case FIRST_FRAME -> firstFrame = number;
                case END -> end = number;
                case CHECKPOINT -> checkpoints.add(new Checkpoint(words[2], number));
                default ->
                    throw new CorruptJournalException(
                            directory + "/" + partition + SUFFIX + " contains an unrecognized line: " + line);
            }
        }
        return new PartitionDescriptor(epoch, firstFrame, end, checkpoints);
    }
}
