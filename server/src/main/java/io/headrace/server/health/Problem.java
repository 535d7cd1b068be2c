/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.health;

import io.headrace.verticles.cluster.ReportedProblem;
import java.util.Locale;

/**
 * A current fault. Every problem of a node appears in {@code /health}, the metric {@code headrace_problems}, an alert rule,
 * {@code headrace doctor}, {@code headrace cluster status} and the console.
 *
 * @param subject the affected partition, bookie or stream
 * @param message describes the fault without secrets
 */
public record Problem(Kind kind, String subject, String message) {

    /** The class of a fault. Each kind has its own alert rule. */
    public enum Kind {
        // Partitions and checkpoints
        PARTITION_UNAVAILABLE(
                true,
                1,
                "A partition cannot be opened",
                "remove the cause; if its log is lost, see headrace cluster rebuild --help"),
        CHECKPOINT_FAILING(
                false,
                5,
                "A partition cannot store checkpoints, so its log grows",
                "check long-term storage and the disk of the node"),

        CHECKPOINT_CORRUPT(
                true,
                0,
                "Both copies of a checkpoint file are corrupt or missing",
                "keep the node running until it has stored new checkpoints, and check the storage"),

        // The log
        DISK_FAILING(true, 1, "The journal disk is full or does not respond", "free space on the disk, or repair it"),

        // Long-term storage
        DATA_DAMAGED(
                true,
                0,
                "Stream data in long-term storage is corrupt or missing",
                "see headrace damage list; restore the chunks from a backup, or run headrace damage skip"),
        STORAGE_FAILS(
                false,
                5,
                "Long-term storage is failing, so new data stays in the log",
                "restore access to the storage; writers are paused when the backlog reaches tier2-lag-mib");

        private final boolean critical;
        private final int alertDelayMinutes;
        private final String summary;
        private final String remedy;

        Kind(boolean critical, int alertDelayMinutes, String summary, String remedy) {
            this.critical = critical;
            this.alertDelayMinutes = alertDelayMinutes;
            this.summary = summary;
            this.remedy = remedy;
        }

        /** The name in JSON and in metric labels. */
        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }

        /** Whether clients are affected. */
        public boolean isCritical() {
            return critical;
        }

        /** How long the problem must last before its alert fires. */
        public int alertDelayMinutes() {
            return alertDelayMinutes;
        }

        /** The text of the alert. */
        public String summary() {
            return summary;
        }

        /** The action that the operator should take. */
        public String remedy() {
            return remedy;
        }
    }

    /** Returns the form that is sent to other processes, which may not know this kind. */
    public ReportedProblem toReported() {
        return new ReportedProblem(kind.label(), subject, message, kind.remedy());
    }
}
