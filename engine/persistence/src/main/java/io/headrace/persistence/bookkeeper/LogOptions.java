/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.persistence.tls.ProcessCertificate;
import java.util.Map;
import java.util.Optional;

/**
 * Settings of a {@link BookKeeperLogStore}. All owners of a cluster's logs should use the same.
 *
 * @param zooKeeper servers of the ZooKeeper ensemble, as {@code host:port,host:port}; BookKeeper's metadata is expected
 *     there under {@code /ledgers}
 * @param ensembleSize bookies over which a ledger is spread
 * @param writeQuorum bookies that get each frame; at most {@code ensembleSize}
 * @param ackQuorum bookies that must have synced a frame before it counts as durable; at least {@code writeQuorum} - 1
 * @param rollBytes size at which a log moves on to its next ledger, in bytes: the unit in which truncation frees storage;
 *     it grows when a log has thousands of ledgers
 * @param maxPendingBytes most bytes of unacknowledged frames of one log; beyond that the log fails
 * @param appendMillis an append that takes longer fails its log
 * @param metadataMillis how long a read or change of a descriptor is tried before it fails
 * @param sessionMillis ZooKeeper session timeout; if a ZooKeeper server is silent for two thirds of it, the client
 *     turns to another one
 * @param bookieRacks rack of each bookie by its host, as {@code rack} or {@code region/rack}; bookies that are not
 *     listed share a rack of their own. Each frame goes to bookies of different racks where that is possible
 * @param certificate of this process, if bookies ask for one; ZooKeeper gets the one of
 *     {@link ProcessCertificate#useWithZooKeeper}
 */
public record LogOptions(
        String zooKeeper,
        int ensembleSize,
        int writeQuorum,
        int ackQuorum,
        long rollBytes,
        long maxPendingBytes,
        long appendMillis,
        long metadataMillis,
        int sessionMillis,
        Map<String, String> bookieRacks,
        Optional<ProcessCertificate> certificate) {
    private static final long MIB = 1L << 20;

    public LogOptions {
        bookieRacks = Map.copyOf(bookieRacks);
        if (ackQuorum < 1 || ackQuorum < writeQuorum - 1 || writeQuorum < ackQuorum || ensembleSize < writeQuorum) {
            throw new IllegalArgumentException("need ensembleSize >= writeQuorum >= ackQuorum >= writeQuorum - 1 and"
                    + " ackQuorum >= 1, but they are " + ensembleSize + ", " + writeQuorum + " and " + ackQuorum);
        }
        if (rollBytes < 1 || maxPendingBytes < 2 * MIB) {
            throw new IllegalArgumentException("rollBytes must be positive and maxPendingBytes at least 2 MiB");
        }
        if (appendMillis < 1 || metadataMillis < 1 || sessionMillis < 1) {
            throw new IllegalArgumentException("times must be positive");
        }
    }

    /** One bookie, ledgers of 64 MiB, 15 seconds for an append. */
    public static LogOptions of(String zooKeeper) {
        return new LogOptions(
                zooKeeper, 1, 1, 1, 64 * MIB, 64 * MIB, 15_000, 15_000, 30_000, Map.of(), Optional.empty());
    }

    public LogOptions withQuorums(int ensemble, int write, int ack) {
        return with(ensemble, write, ack, rollBytes, appendMillis, metadataMillis, sessionMillis, bookieRacks);
    }

    public LogOptions withRacks(Map<String, String> racks) {
        return with(
                ensembleSize, writeQuorum, ackQuorum, rollBytes, appendMillis, metadataMillis, sessionMillis, racks);
    }

    public LogOptions withSession(int millis) {
        return with(ensembleSize, writeQuorum, ackQuorum, rollBytes, appendMillis, metadataMillis, millis, bookieRacks);
    }

    public LogOptions withRollBytes(long bytes) {
        return with(
                ensembleSize, writeQuorum, ackQuorum, bytes, appendMillis, metadataMillis, sessionMillis, bookieRacks);
    }

    public LogOptions withTimeouts(long append, long metadata) {
        return with(ensembleSize, writeQuorum, ackQuorum, rollBytes, append, metadata, sessionMillis, bookieRacks);
    }

    public LogOptions withCertificate(Optional<ProcessCertificate> own) {
        return new LogOptions(
                zooKeeper,
                ensembleSize,
                writeQuorum,
                ackQuorum,
                rollBytes,
                maxPendingBytes,
                appendMillis,
                metadataMillis,
                sessionMillis,
                bookieRacks,
                own);
    }

    private LogOptions with(
            int ensemble,
            int write,
            int ack,
            long roll,
            long append,
            long metadata,
            int session,
            Map<String, String> racks) {
        return new LogOptions(
                zooKeeper, ensemble, write, ack, roll, maxPendingBytes, append, metadata, session, racks, certificate);
    }
}
