/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.health;

import io.headrace.persistence.bookkeeper.ReplicationReport;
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

    /** The fault category. Each kind has its own alert rule. */
    public enum Kind {
        // Partitions and checkpoints
        PARTITION_UNAVAILABLE(
                true,
                1,
                "A partition cannot be opened",
                "fix the reported error, and first any bookie_awaited; if the partition log is lost, see headrace cluster rebuild --help"),
        CHECKPOINT_FAILING(
                false,
                5,
                "A partition cannot store checkpoints, so its log keeps growing",
                "check long-term storage and the local disk"),

        CHECKPOINT_CORRUPT(
                true,
                0,
                "A checkpoint file has no intact copy",
                "keep the node running until it has stored new checkpoints, and check the storage"),

        // Nodes
        NODE_ISOLATED(
                true,
                1,
                "A running node accepts no connections from the other nodes",
                "check its firewall, its host name and its advertised-bus setting"),

        // The log
        DISK_FAILING(true, 1, "A server's disk is full or unresponsive", "free up disk space, or repair the disk"),
        BOOKIE_MISSING(
                false,
                1,
                "A bookie that holds ledgers is not running",
                "start the bookie, even with an empty disk; otherwise its ledgers are re-replicated to a spare bookie"),
        BOOKIE_SLOW(
                false,
                1,
                "A bookie is much slower than the others",
                "check the disk, CPU and network of its machine; nodes avoid the bookie if a spare exists"),
        BOOKIE_UNRESPONSIVE(
                false,
                1,
                "A registered bookie does not respond",
                "check the process, disk and network of its machine; stop a hung bookie, so that its ledgers are re-replicated"),
        BOOKIE_AWAITED(true, 1, "Partitions cannot recover without a missing bookie", ReplicationReport.AWAITED_REMEDY),
        BOOKIES_UNREACHABLE(
                true,
                1,
                "A node cannot write to enough bookies",
                "check the bookies and the node's network; its partitions move to nodes that are not affected"),
        BOOKIE_READ_ONLY(false, 1, "A bookie is read-only", "free up disk space on the bookie, or expand its disk"),
        TOO_FEW_BOOKIES(
                true,
                1,
                "Too few bookies are writable",
                "start more bookies, or free up disk space on the existing ones"),
        BOOKIES_FULL(
                true,
                1,
                "The bookies are nearly full, so writers are paused",
                "check that long-term storage accepts data, or give the bookies more disk space"),
        LEDGERS_UNDER_REPLICATED(
                false,
                5,
                "A partition has under-replicated ledgers",
                "do not stop another bookie until re-replication has finished; re-replication requires a spare writable bookie"),
        LEDGERS_UNRECOVERABLE(
                true,
                1,
                "A partition has ledgers with no usable replica",
                "start the missing bookies, even with empty disks, or resolve bookie_awaited; if the partition still cannot be opened or read, see headrace cluster rebuild --help"),

        // Long-term storage
        DATA_DAMAGED(
                true,
                0,
                "Stream data in long-term storage is corrupt or missing",
                "see headrace damage list; restore the files from a backup, or run headrace damage skip"),
        CLEANING_BLOCKED(
                false,
                5,
                "Retained journal files cannot be freed, so deleted data keeps using disk space",
                "fix the reported error; the server retries automatically"),
        STORAGE_FAILS(
                false,
                5,
                "Long-term storage is failing, so new data stays in the log",
                "restore access to the storage; writers are paused when the backlog reaches tier2-lag-mib"),

        // Security
        CERTIFICATE_EXPIRING(
                false,
                5,
                "A certificate expires soon or has expired",
                "replace the file with a renewed certificate; only a new CA requires a restart");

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

        /** Returns the name used in JSON and metric labels. */
        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }

        /** Returns whether clients are affected. */
        public boolean isCritical() {
            return critical;
        }

        /** Returns how long the problem must persist before its alert fires. */
        public int alertDelayMinutes() {
            return alertDelayMinutes;
        }

        /** Returns the alert text. */
        public String summary() {
            return summary;
        }

        /** Returns the action that the operator should take. */
        public String remedy() {
            return remedy;
        }
    }

    /** Returns the representation sent to other processes, which may not support this kind. */
    public ReportedProblem toReported() {
        return new ReportedProblem(kind.label(), subject, message, kind.remedy());
    }
}
