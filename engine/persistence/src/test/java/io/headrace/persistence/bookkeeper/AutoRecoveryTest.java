/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import static io.headrace.persistence.bookkeeper.BookieCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.log.PartitionLog;
import io.headrace.persistence.ensemble.BookieOptions;
import io.headrace.persistence.tls.ProcessCertificate;
import io.headrace.security.GeneratedCertificates;
import io.headrace.testkit.net.FaultProxy;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.LedgerHandle;
import org.apache.bookkeeper.client.api.LedgerMetadata;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.util.ZkUtils;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
final class AutoRecoveryTest {
    /** Spans over ten ledgers, so that random placement is unlikely to pass. The last ledger stays open. */
    private static final int FRAMES = 55;

    private static final String HOST = "127.0.0.1";
    private static final byte[] ENTRY = {1, 2, 3};

    @Test
    void restoresReplicasOfIdleLogAcrossRacksWithTls(@TempDir Path directory) throws Exception {
        GeneratedCertificates files = GeneratedCertificates.forMachine(
                Files.createDirectory(directory.resolve("tls")), "machine.pem", List.of(HOST));
        Optional<ProcessCertificate> tls = Optional.of(new ProcessCertificate(files.certificate(), files.ca()));
        UnaryOperator<BookieOptions> inRackA = withShortTimeout(tls, Optional.of("a"));
        UnaryOperator<BookieOptions> inRackB = withShortTimeout(tls, Optional.of("b"));
        BookieCluster cluster = new BookieCluster(directory);
        try (TestLog logs = new TestLog("test")) {
            LogOptions options = cluster.options(2, 2)
                    .withRollBytes(4_000)
                    .withSessionTimeout(8_000)
                    .withCertificate(tls);
            announce(cluster, 2, "b");
            announce(cluster, 3, "a");
            cluster.start(0, HOST, inRackA);
            cluster.start(1, HOST, inRackB);
            try (BookKeeperLogStore store = BookKeeperLogStore.connect(options);
                    BookKeeperMetadata metadata = BookKeeperMetadata.connect(options);
                    var replication =
                            metadata.client().getLedgerManagerFactory().newLedgerUnderreplicationManager()) {
                store.monitorBookies();
                PartitionLog idle = logs.open(store);
                logs.append(idle, FRAMES);
                // Suspend recovery until it has a candidate in each rack.
                replication.disableLedgerReplication();
                cluster.stop(1);
                assertThat(ReplicationReport.read(metadata).missing()).containsExactly(cluster.id(1));
                assertThat(ReplicationReport.read(metadata).underReplicated()).containsOnlyKeys("test");

                cluster.start(2, HOST, inRackB);
                cluster.start(3, HOST, inRackA);
                replication.enableLedgerReplication();
                await(() -> ReplicationReport.read(metadata).isHealthy());
                // The log replaces its open ledger, and may choose either bookie of rack A for the new one.
                List<Set<BookieId>> onePerRack = List.of(
                        Set.of(BookieId.parse(cluster.id(0)), BookieId.parse(cluster.id(2))),
                        Set.of(BookieId.parse(cluster.id(3)), BookieId.parse(cluster.id(2))));
                // The report does not wait for the empty ledger that the log has created for its next rollover.
                List<Long> needed = ReplicationReport.neededLedgers(metadata, "test");
                assertThat(metadata.ledgers())
                        .filteredOn(ledger -> needed.contains(ledger.getLedgerId()))
                        .hasSizeGreaterThan(10)
                        .flatMap(AutoRecoveryTest::ensemblesWithEntries)
                        .allSatisfy(ensemble -> assertThat(Set.copyOf(ensemble)).isIn(onePerRack));
                assertThat(logs.await(logs.<Boolean>call(callback -> callback.done(idle.failure() == null))))
                        .as("the idle log is still open")
                        .isTrue();

                cluster.stop(0, 3);
                assertThat(ReplicationReport.read(metadata).unrecoverable()).isEmpty();
                cluster.start(4, HOST, inRackA);
                logs.read(BookieCluster.openWithRetry(logs, store), 1, FRAMES);
            }
        } finally {
            cluster.close();
        }
    }

    @Test
    void replacesLostBookieAndRepairsIncompleteReplicaWithOneSpare(@TempDir Path directory) throws Exception {
        int incomplete = 1;
        int lost = 2;
        int spare = 3;
        BookieCluster cluster = new BookieCluster(directory);
        try {
            for (int bookie = 0; bookie < spare; bookie++) {
                cluster.start(bookie, HOST, withShortTimeout(Optional.empty(), Optional.empty()));
            }
            // A restart would not leave the bookie incomplete, because it copies missing entries at startup.
            FaultProxy link = cluster.interpose(incomplete);
            link.rejectConnections(true);
            LogOptions options = cluster.options(3, 2);
            BookKeeper client =
                    new BookKeeper(BookKeeperLogStore.configuration(options).setDelayEnsembleChange(true));
            try (link;
                    BookKeeperMetadata metadata = BookKeeperMetadata.connect(options);
                    var replication = client.getLedgerManagerFactory().newLedgerUnderreplicationManager()) {
                replication.disableLedgerReplication();
                // BookKeeper assigns replacements in ensemble order, which is random.
                List<LedgerHandle> ledgers = new ArrayList<>();
                for (int i = 0; i < 8; i++) {
                    ledgers.add(client.createLedger(3, 3, 2, BookKeeper.DigestType.CRC32C, new byte[0]));
                }
                for (LedgerHandle ledger : ledgers) {
                    ledger.addEntry(ENTRY);
                    ledger.close();
                }
                link.rejectConnections(false);
                cluster.start(spare, HOST, withShortTimeout(Optional.empty(), Optional.empty()));
                cluster.stop(lost);

                replication.enableLedgerReplication();

                BookieId lostId = BookieId.parse(cluster.id(lost));
                await(() -> metadata.ledgers().stream()
                        .noneMatch(ledger -> ledger.getEnsembleAt(0).contains(lostId)));
                cluster.stop(0, spare);
                for (LedgerHandle ledger : ledgers) {
                    assertThat(ledger.readEntries(0, 0).nextElement().getEntry())
                            .isEqualTo(ENTRY);
                }
            } finally {
                client.close();
            }
        } finally {
            cluster.close();
        }
    }

    /** Publishes the zone of a future bookie, which a running AutoRecovery would otherwise notice only at its next check. */
    private static void announce(BookieCluster cluster, int bookie, String zone) throws Exception {
        Files.writeString(Files.createDirectories(cluster.disk(bookie)).resolve("bookie-name"), "spare" + bookie);
        ZkUtils.createFullPathOptimistic(
                cluster.zooKeeper(),
                "/headrace/bookie-zones/" + cluster.id(bookie),
                zone.getBytes(StandardCharsets.UTF_8),
                ZooDefs.Ids.OPEN_ACL_UNSAFE,
                CreateMode.PERSISTENT);
    }

    private static UnaryOperator<BookieOptions> withShortTimeout(
            Optional<ProcessCertificate> tls, Optional<String> zone) {
        return plain -> new BookieOptions(
                plain.directory(),
                plain.zooKeeper(),
                plain.host(),
                plain.advertised(),
                plain.port(),
                tls,
                Duration.ofSeconds(4),
                zone);
    }

    /** Omits ensembles that start after the last entry: the report does not wait for their replacement. */
    private static Collection<? extends List<BookieId>> ensemblesWithEntries(LedgerMetadata ledger) {
        long lastEntry = ledger.isClosed() ? ledger.getLastEntryId() : Long.MAX_VALUE;
        return ledger.getAllEnsembles().headMap(lastEntry, true).values();
    }
}
