/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.persistence.tls.ProcessCertificate;
import java.util.Optional;

/**
 * Settings for a {@link BookKeeperLogStore}. All nodes in a cluster should use the same values.
 *
 * @param zooKeeper the ZooKeeper connect string, as {@code host:port,host:port}; BookKeeper's metadata must be under
 *     {@code /ledgers}
 * @param ensembleSize the number of bookies that a ledger is striped across
 * @param writeQuorum the number of bookies that each frame is written to; at most {@code ensembleSize}
 * @param ackQuorum the number of bookies that must sync a frame before it is considered durable; at least
 *     {@code writeQuorum} - 1
 * @param rollBytes the ledger rollover size in uncompressed bytes, and thus the granularity at which truncation frees space;
 *     increased automatically once a log has thousands of ledgers
 * @param rollMillis the age at which a ledger rolls over before reaching {@code rollBytes}, if it holds at least 1 MiB
 * @param maxPendingBytes the maximum unacknowledged bytes per log; exceeding it fails the log
 * @param appendMillis the append timeout; exceeding it fails the log
 * @param metadataMillis the timeout for reading or updating a descriptor, including retries
 * @param sessionMillis the ZooKeeper session timeout; the client switches servers after half of it without a
 *     response
 * @param certificate this process's certificate, if the bookies require one; ZooKeeper TLS is configured separately
 *     with {@link ProcessCertificate#enableForZooKeeperClients}
 */
public record LogOptions(
        String zooKeeper,
        int ensembleSize,
        int writeQuorum,
        int ackQuorum,
        long rollBytes,
        long rollMillis,
        long maxPendingBytes,
        long appendMillis,
        long metadataMillis,
        int sessionMillis,
        Optional<ProcessCertificate> certificate) {
    private static final long MIB = 1L << 20;

    public LogOptions {
        if (ackQuorum < 1 || ackQuorum < writeQuorum - 1 || writeQuorum < ackQuorum || ensembleSize < writeQuorum) {
            throw new IllegalArgumentException(
                    "quorums must satisfy ensembleSize >= writeQuorum >= ackQuorum >= writeQuorum - 1 and"
                            + " ackQuorum >= 1, got " + ensembleSize + ", " + writeQuorum + " and " + ackQuorum);
        }
        if (rollBytes < 1 || maxPendingBytes < 2 * MIB) {
            throw new IllegalArgumentException("rollBytes must be positive and maxPendingBytes at least 2 MiB, got "
                    + rollBytes + " and " + maxPendingBytes);
        }
        if (rollMillis < 1) {
            throw new IllegalArgumentException("rollMillis must be positive, got " + rollMillis);
        }
        if (appendMillis < 1 || metadataMillis < 1 || sessionMillis < 1) {
            throw new IllegalArgumentException("appendMillis, metadataMillis and sessionMillis must be positive, got "
                    + appendMillis + ", " + metadataMillis + " and " + sessionMillis);
        }
    }

    /** Returns the default options: one bookie, rollover at 256 MiB or ten minutes, and a 15-second append timeout. */
    public static LogOptions of(String zooKeeper) {
        return new LogOptions(
                zooKeeper, 1, 1, 1, 256 * MIB, 600_000, 64 * MIB, 15_000, 15_000, 30_000, Optional.empty());
    }

    public LogOptions withQuorums(int ensemble, int write, int ack) {
        return with(ensemble, write, ack, rollBytes, appendMillis, metadataMillis, sessionMillis);
    }

    public LogOptions withSessionTimeout(int millis) {
        return with(ensembleSize, writeQuorum, ackQuorum, rollBytes, appendMillis, metadataMillis, millis);
    }

    public LogOptions withRollBytes(long bytes) {
        return with(ensembleSize, writeQuorum, ackQuorum, bytes, appendMillis, metadataMillis, sessionMillis);
    }

    public LogOptions withTimeouts(long append, long metadata) {
        return with(ensembleSize, writeQuorum, ackQuorum, rollBytes, append, metadata, sessionMillis);
    }

    public LogOptions withCertificate(Optional<ProcessCertificate> newCertificate) {
        return new LogOptions(
                zooKeeper,
                ensembleSize,
                writeQuorum,
                ackQuorum,
                rollBytes,
                rollMillis,
                maxPendingBytes,
                appendMillis,
                metadataMillis,
                sessionMillis,
                newCertificate);
    }

    private LogOptions with(int ensemble, int write, int ack, long roll, long append, long metadata, int session) {
        return new LogOptions(
                zooKeeper,
                ensemble,
                write,
                ack,
                roll,
                rollMillis,
                maxPendingBytes,
                append,
                metadata,
                session,
                certificate);
    }
}
