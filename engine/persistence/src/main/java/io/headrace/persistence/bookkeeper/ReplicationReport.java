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
 * The replication of the ledgers that partitions still need, according to ZooKeeper.
 *
 * @param writable ids of the running bookies that accept writes
 * @param readOnly ids of the other running bookies
 * @param missing ids of the bookies that hold needed ledgers but do not run
 * @param verifying ids of the running bookies that have not finished verifying their ledgers
 * @param underReplicated by partition, the ledgers that lack a replica
 * @param unrecoverable by partition, the ledgers for which no running bookie is known to have a complete replica
 */
public record ReplicationReport(
        Set<String> writable,
        Set<String> readOnly,
        Set<String> missing,
        Set<String> verifying,
        Map<String, List<Long>> underReplicated,
        Map<String, List<Long>> unrecoverable) {

    /** Whether all needed ledgers have all their replicas, and these are verified. */
    public boolean isHealthy() {
        return underReplicated.isEmpty() && unrecoverable.isEmpty() && verifying.isEmpty();
    }

    /**
     * Connects and reads the report. Blocks.
     *
     * @throws LogException UNAVAILABLE if the metadata cannot be read
     */
    public static ReplicationReport read(LogOptions options) throws InterruptedException {
        try (BookKeeperMetadata metadata = BookKeeperMetadata.connect(options)) {
            return read(metadata);
        } catch (IOException | BKException | KeeperException e) {
            throw new LogException(
                    LogException.Kind.UNAVAILABLE,
                    "cannot read the metadata of the ledgers: " + e.getMessage() + ": try again",
                    e);
        }
    }

    /** Reads the report over an existing connection. Blocks. */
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
        Map<String, Set<Long>> doubtful = new HashMap<>();
        for (String bookie : running) {
            Set<Long> ledgers = new HashSet<>();
            BookieRecord.read(metadata.zooKeeper(), bookie).ifPresent(record -> {
                ledgers.addAll(record.incomplete());
                ledgers.addAll(record.unconfirmed());
                if (!record.isVerified() && ledgers.isEmpty()) {
                    report.verifying.add(bookie);
                }
            });
            doubtful.put(bookie, ledgers);
        }
        for (String partition : metadata.children(DescriptorNodes.ROOT)) {
            for (long id : neededLedgers(metadata, partition)) {
                metadata.ledger(id).ifPresent(ledger -> report.add(partition, ledger, doubtful));
            }
        }
        return report;
    }

    /** The ids of the ledgers that a log needs, oldest first; none if its descriptor cannot be read. */
    static List<Long> neededLedgers(BookKeeperMetadata metadata, String partition)
            throws KeeperException, InterruptedException {
        LogDescriptor descriptor;
        try {
            descriptor = LogDescriptor.decode(
                    metadata.zooKeeper().getData(DescriptorNodes.ROOT + "/" + partition, false, null));
        } catch (IllegalArgumentException | KeeperException.NoNodeException e) {
            // The partition's owner reports a descriptor that cannot be read.
            return List.of();
        }
        return IntStream.range(0, descriptor.ledgers().size())
                .filter(index -> !descriptor.isTruncated(index))
                .mapToObj(index -> descriptor.ledgers().get(index).id())
                .toList();
    }

    /** @param doubtful by running bookie, the ledgers that it failed to verify */
    private void add(String partition, LedgerMetadata ledger, Map<String, Set<Long>> doubtful) {
        int quorum = ledger.getWriteQuorumSize();
        int fewest = quorum;
        long lastEntry = ledger.isClosed() ? ledger.getLastEntryId() : Long.MAX_VALUE;
        for (List<BookieId> ensemble :
                ledger.getAllEnsembles().headMap(lastEntry, true).values()) {
            for (int first = 0; first < ensemble.size(); first++) {
                int replicas = 0;
                for (int i = 0; i < quorum; i++) {
                    String bookie = ensemble.get((first + i) % ensemble.size()).toString();
                    Set<Long> failed = doubtful.get(bookie);
                    if (failed == null) {
                        missing.add(bookie);
                    } else if (!failed.contains(ledger.getLedgerId())) {
                        replicas++;
                    }
                }
                fewest = Math.min(fewest, replicas);
            }
        }
        if (fewest < quorum) {
            (fewest == 0 ? unrecoverable : underReplicated)
                    .computeIfAbsent(partition, key -> new ArrayList<>())
                    .add(ledger.getLedgerId());
        }
    }
}
