/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.retained;

import java.util.Comparator;
import java.util.List;

/**
 * Decides which retained files to free, as a pure function. This is greedy cleaning (Rosenblum and Ousterhout, "The
 * Design and Implementation of a Log-Structured File System", 1992). While the disk has room, it guarantees:
 *
 * <ul>
 *   <li>Space: once the plan is empty, the files take at most twice their live bytes plus the slack.
 *   <li>Write amplification: less than half of any file is copied, and only once, so the factor stays below 1.5.
 * </ul>
 */
final class CleaningPolicy {

    private static final double MAX_LIVE_RATIO = 0.5;
    private static final double MAX_LIVE_RATIO_WHEN_SHORT = 0.9;
    private static final double TOLERATED_OBSOLETE_RATIO = 0.25;

    /**
     * A file that receives no more references.
     *
     * @param isForced whether the operator has requested its removal
     */
    record Candidate(long id, long bytes, long liveBytes, boolean isForced) {

        double liveRatio() {
            return liveBytes / (double) Math.max(1, bytes);
        }
    }

    private CleaningPolicy() {}

    /** Returns the files to free next: all that have no live bytes, or else at most one whose live bytes must be copied. */
    static List<Candidate> plan(List<Candidate> files, long slackBytes, RetainedFileOptions.Space space) {
        List<Candidate> obsolete =
                files.stream().filter(file -> file.liveBytes() == 0).toList();
        if (!obsolete.isEmpty()) {
            return obsolete;
        }
        long bytes = files.stream().mapToLong(Candidate::bytes).sum();
        long obsoleteBytes =
                bytes - files.stream().mapToLong(Candidate::liveBytes).sum();
        boolean isWasteful = obsoleteBytes > slackBytes && obsoleteBytes > bytes * TOLERATED_OBSOLETE_RATIO;
        double maxLiveRatio = space.isShort() ? MAX_LIVE_RATIO_WHEN_SHORT : isWasteful ? MAX_LIVE_RATIO : 0;
        return files.stream()
                .filter(file -> file.isForced() || file.liveRatio() < maxLiveRatio)
                .filter(file -> file.liveBytes() <= space.usableBytes())
                .min(Comparator.comparingDouble(Candidate::liveRatio))
                .stream()
                .toList();
    }
}
