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
 * @param incomplete IDs of the running bookies that have ledgers that they could not verify
 * @param awaited IDs of the missing bookies that must confirm the end of an open ledger before it can be recovered
 * @param misplaced IDs of the ledgers whose replicas span fewer racks than the cluster allows
 * @param ackQuorums the ack quorums of the ledgers, which differ after a change of the configuration
 * @param addresses the last advertised {@code host:port}, by bookie ID
 */
public record ReplicationReport(
        Set<String> writable,
        Set<String> readOnly,
        Set<String> missing,
        Set<String> verifying,
        Map<String, List<Long>> underReplicated,
        Map<String, List<Long>> unrecoverable,
        Set<String> incomplete,
        Set<String> awaited,
        Set<Long> misplaced,
        Set<Integer> ackQuorums,
        Map<String, String> addresses) {
    static final String UNKNOWN_ADDRESS = "an unknown address";

    /** The remedy for an {@linkplain #awaited awaited} bookie. */
    public static final String AWAITED_REMEDY =
            "start that bookie, or run headrace cluster recover to continue without it. That loses"
                    + " the latest acknowledged events if the disk of a running bookie was rolled back or lost synced writes";

    /** Returns the IDs of the bookies that are not running, and either hold ledgers or have not been declared lost. */
    public List<String> stopped() {
        return addresses.keySet().stream()
                .filter(bookie -> !writable.contains(bookie) && !readOnly.contains(bookie))
                .toList();
    }

    /** Returns a bookie's ID and last known address, for messages. */
    public String describe(String bookie) {
        return bookie + " at " + addressOf(bookie);
    }

    /** Returns a bookie's last known address, or "an unknown address". */
    public String addressOf(String bookie) {
        return addresses.getOrDefault(bookie, UNKNOWN_ADDRESS);
    }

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
                new TreeMap<>(),
                new TreeSet<>(),
                new TreeSet<>(),
                new TreeSet<>(),
                new TreeSet<>(),
                new TreeMap<>());
        report.readOnly.retainAll(running);
        report.writable.removeAll(report.readOnly);
        Map<String, Set<Long>> unverified = new HashMap<>();
        Set<Long> unconfirmed = new HashSet<>();
        for (String bookie : running) {
            Set<Long> ledgers = new HashSet<>();
            BookieRecord.read(metadata.zooKeeper(), bookie).ifPresent(record -> {
                ledgers.addAll(record.incomplete());
                ledgers.addAll(record.unconfirmed());
                unconfirmed.addAll(record.unconfirmed());
                report.addresses.put(bookie, record.address());
                if (!record.isVerified()) {
                    (ledgers.isEmpty() ? report.verifying : report.incomplete).add(bookie);
                }
            });
            unverified.put(bookie, ledgers);
        }
        Set<String> expected = metadata.expectedBookies();
        report.readAddresses(metadata, expected);
        Map<String, String> racks = racksOf(expected, BookieRackMapping.readZones(metadata));
        for (String partition : metadata.children(LogDescriptorStore.ROOT)) {
            for (long id : neededLedgers(metadata, partition)) {
                metadata.ledger(id).ifPresent(ledger -> {
                    report.add(partition, ledger, unverified);
                    report.checkPlacement(ledger, racks);
                    if (unconfirmed.contains(id) && !ledger.isClosed()) {
                        ledger.getAllEnsembles()
                                .lastEntry()
                                .getValue()
                                .forEach(bookie -> report.awaited.add(bookie.toString()));
                    }
                });
            }
        }
        report.awaited.retainAll(expected);
        report.awaited.removeAll(running);
        report.readAddresses(metadata, report.missing);
        return report;
    }

    private void readAddresses(BookKeeperMetadata metadata, Set<String> bookies)
            throws IOException, KeeperException, InterruptedException {
        for (String bookie : bookies) {
            if (!addresses.containsKey(bookie)) {
                BookieRecord.read(metadata.zooKeeper(), bookie)
                        .ifPresent(record -> addresses.put(bookie, record.address()));
            }
        }
    }

    private static Map<String, String> racksOf(Set<String> bookies, Map<String, String> published) {
        Map<String, String> racks = new HashMap<>();
        for (String bookie : bookies) {
            racks.put(bookie, published.getOrDefault(bookie, ""));
        }
        return racks;
    }

    private void checkPlacement(LedgerMetadata ledger, Map<String, String> racks) {
        int possible =
                Math.min(ledger.getEnsembleSize(), Set.copyOf(racks.values()).size());
        for (List<BookieId> ensemble : ledger.getAllEnsembles().values()) {
            if (ensemble.stream()
                            .map(bookie -> racks.get(bookie.toString()))
                            .distinct()
                            .count()
                    < possible) {
                misplaced.add(ledger.getLedgerId());
            }
        }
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
        ackQuorums.add(ledger.getAckQuorumSize());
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
