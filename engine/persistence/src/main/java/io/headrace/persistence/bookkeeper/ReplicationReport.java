/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.engine.log.LogException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.api.LedgerMetadata;
import org.apache.bookkeeper.net.BookieId;
import org.apache.zookeeper.KeeperException;

/**
 * The replication status of the ledgers that partitions still need, based on ZooKeeper metadata.
 *
 * @param writable IDs of the running bookies that accept writes
 * @param readOnly IDs of the running bookies that are read-only
 * @param missing IDs of the bookies that hold needed ledgers but are not running
 * @param verifying IDs of the running bookies that have not finished verifying their ledgers
 * @param underReplicated ledgers that are missing a replica, keyed by partition
 * @param unrecoverable ledgers with no known complete replica on a running bookie, keyed by partition
 */
public record ReplicationReport(
        Set<String> writable,
        Set<String> readOnly,
        Set<String> missing,
        Set<String> verifying,
        Map<String, List<Long>> underReplicated,
        Map<String, List<Long>> unrecoverable) {

    /** Returns whether all needed ledgers are fully replicated and verified. */
    public boolean isHealthy() {
        return underReplicated.isEmpty() && unrecoverable.isEmpty() && verifying.isEmpty();
    }

    /**
     * Builds a report using a temporary connection. This method blocks.
     *
     * @throws LogException UNAVAILABLE if the metadata cannot be read
     */
    public static ReplicationReport read(LogOptions options) throws InterruptedException {
        try (BookKeeperMetadata metadata = BookKeeperMetadata.connect(options)) {
            return read(metadata);
        } catch (IOException | BKException | KeeperException e) {
            throw new LogException(
                    LogException.Kind.UNAVAILABLE,
                    "failed to read ledger metadata: " + e.getMessage() + "; try again",
                    e);
        }
    }

    /** Builds a report using an existing connection. This method blocks. */
    public static ReplicationReport read(BookKeeperMetadata metadata)
            throws IOException, KeeperException, InterruptedException {
        Set<String> running = metadata.runningBookies();
        ReplicationReport report = new ReplicationReport(
                new TreeSet<>(running),
                metadata.readOnlyBookies(),
                new TreeSet<>(),
                new TreeSet<>(),
                new TreeMap<>(),
                new TreeMap<>());
        report.writable.removeAll(report.readOnly);
        Map<String, Set<Long>> unverified = new HashMap<>();
        for (String bookie : running) {
            Set<Long> ledgers = new HashSet<>();
            BookieRecord.read(metadata.zooKeeper(), bookie).ifPresent(record -> {
                ledgers.addAll(record.incomplete());
                ledgers.addAll(record.unconfirmed());
                if (!record.isVerified() && ledgers.isEmpty()) {
                    report.verifying.add(bookie);
                }
            });
            unverified.put(bookie, ledgers);
        }
        for (String partition : metadata.children(LogDescriptorStore.ROOT)) {
            for (long id : neededLedgers(metadata, partition)) {
                metadata.ledger(id).ifPresent(ledger -> report.add(partition, ledger, unverified));
            }
        }
        return report;
    }

    /**
     * Returns the IDs of the ledgers that a log needs, oldest first, or an empty list if its descriptor is unreadable.
     */
    static List<Long> neededLedgers(BookKeeperMetadata metadata, String partition)
            throws KeeperException, InterruptedException {
        LogDescriptor descriptor;
        try {
            descriptor = LogDescriptor.decode(
                    metadata.zooKeeper().getData(LogDescriptorStore.ROOT + "/" + partition, false, null));
        } catch (IllegalArgumentException | LogException | KeeperException.NoNodeException e) {
            // An unreadable descriptor is reported by the partition's owner.
            return List.of();
        }
        return IntStream.range(0, descriptor.ledgers().size())
                .filter(index -> !descriptor.isTruncated(index))
                .mapToObj(index -> descriptor.ledgers().get(index).id())
                .toList();
    }

    /** @param unverified the ledgers that failed verification, keyed by running bookie */
    private void add(String partition, LedgerMetadata ledger, Map<String, Set<Long>> unverified) {
        int quorum = ledger.getWriteQuorumSize();
        int minReplicas = quorum;
        long lastEntry = ledger.isClosed() ? ledger.getLastEntryId() : Long.MAX_VALUE;
        for (List<BookieId> ensemble :
                ledger.getAllEnsembles().headMap(lastEntry, true).values()) {
            for (int first = 0; first < ensemble.size(); first++) {
                int replicas = 0;
                for (int i = 0; i < quorum; i++) {
                    String bookie = ensemble.get((first + i) % ensemble.size()).toString();
                    Set<Long> failed = unverified.get(bookie);
                    if (failed == null) {
                        missing.add(bookie);
                    } else if (!failed.contains(ledger.getLedgerId())) {
                        replicas++;
                    }
                }
                minReplicas = Math.min(minReplicas, replicas);
            }
        }
        if (minReplicas < quorum) {
            (minReplicas == 0 ? unrecoverable : underReplicated)
                    .computeIfAbsent(partition, key -> new ArrayList<>())
                    .add(ledger.getLedgerId());
        }
    }
}
