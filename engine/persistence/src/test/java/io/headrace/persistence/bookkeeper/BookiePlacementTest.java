/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import static io.headrace.testkit.runner.HangLimit.HANG_MILLIS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.log.PartitionLog;
import io.headrace.persistence.bookkeeper.BookieStatus.State;
import io.headrace.persistence.ensemble.BookieOptions;
import io.headrace.testkit.net.FaultProxy;
import io.headrace.testkit.net.FaultProxy.Direction;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Phaser;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookiesHealthInfo;
import org.apache.bookkeeper.client.RoundRobinDistributionSchedule;
import org.apache.bookkeeper.net.BookieId;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how open logs react to the state of real bookies. */
@Tag("long")
final class BookiePlacementTest {
    private final TestLog logs = new TestLog("test");
    private BookieCluster cluster;

    @BeforeEach
    void setUp(@TempDir Path directory) throws Exception {
        cluster = new BookieCluster(directory);
    }

    @AfterEach
    void tearDown() throws InterruptedException {
        logs.close();
        cluster.close();
    }

    private void start(int bookie, String zone) throws InterruptedException {
        cluster.start(
                bookie,
                "127.0.0.1",
                plain -> new BookieOptions(
                        plain.directory(),
                        plain.zooKeeper(),
                        plain.host(),
                        plain.advertised(),
                        plain.port(),
                        plain.certificate(),
                        Duration.ofMinutes(10),
                        Optional.of(zone)));
    }

    private void awaitEnsemble(BookKeeperMetadata metadata, int one, int other) throws IOException {
        Set<BookieId> expected = Set.of(BookieId.parse(cluster.id(one)), BookieId.parse(cluster.id(other)));
        eventually(
                "the log writes to " + expected,
                () -> metadata.ledger(currentLedger(metadata))
                        .filter(ledger -> expected.containsAll(
                                ledger.getAllEnsembles().lastEntry().getValue()))
                        .isPresent());
    }

    private static long currentLedger(BookKeeperMetadata metadata) throws Exception {
        return Collections.max(ReplicationReport.neededLedgers(metadata, "test"));
    }

    @Test
    void idleLogLeavesMissingBookieAndReturnsToItsZoneWithoutFailing() throws Exception {
        start(0, "a");
        start(1, "b");
        LogOptions options = cluster.options(2, 2);
        try (BookKeeperLogStore store = BookKeeperLogStore.connect(options);
                BookKeeperMetadata metadata = BookKeeperMetadata.connect(options)) {
            store.monitorBookies();
            PartitionLog log = logs.open(store);
            logs.append(log, 3);

            start(2, "a");
            cluster.stop(1);
            awaitEnsemble(metadata, 0, 2);
            assertThat(ReplicationReport.read(metadata).misplaced()).isNotEmpty();

            start(1, "b");
            eventually(
                    "all ledgers span both zones",
                    () -> ReplicationReport.read(metadata).misplaced().isEmpty());
            assertThat(ReplicationReport.neededLedgers(metadata, "test"))
                    .as("the chain, without empty predecessors")
                    .hasSize(2);
            logs.append(log, 3);

            long closed = currentLedger(metadata);
            metadata.client()
                    .openLedger(closed, BookKeeper.DigestType.CRC32C, new byte[0])
                    .close();
            eventually("the log leaves the closed ledger", () -> currentLedger(metadata) != closed);
            logs.append(log, 3);
            logs.read(logs.open(store), 1, 9);
        }
    }

    @Test
    void writesToAndReadsFromLocalZoneWhileItHasABookie() throws Exception {
        start(0, "a");
        start(1, "b");
        start(2, "c");
        BookieId local = BookieId.parse(cluster.id(0));
        LogOptions options = cluster.options(2, 2);
        try (BookKeeperLogStore store = BookKeeperLogStore.connect(options);
                BookKeeperMetadata metadata = BookKeeperMetadata.connect(options)) {
            // Without probes, a busy machine cannot make the bookie a suspect.
            BookiePlacementPolicy placement = store.placement();
            placement.setZones(BookieRackMapping.readZones(metadata));
            store.preferZone("a");
            for (int i = 0; i < 20; i++) {
                assertThat(newEnsemble(store, metadata)).contains(local).doesNotHaveDuplicates();
            }
            List<BookieId> remoteFirst = List.of(BookieId.parse(cluster.id(1)), local);
            assertThat(firstRead(placement, remoteFirst)).isEqualTo(local);

            placement.setSuspects(Set.of(local), local::equals);
            assertThat(newEnsemble(store, metadata)).doesNotContain(local);
            assertThat(firstRead(placement, remoteFirst)).isNotEqualTo(local);

            placement.setSuspects(Set.of(), bookie -> false);
            PartitionLog log = logs.open(store);
            logs.append(log, 3);
            cluster.stop(0);
            logs.append(log, 3);
            awaitEnsemble(metadata, 1, 2);
            logs.read(log, 1, 6);
        }
    }

    private List<BookieId> newEnsemble(BookKeeperLogStore store, BookKeeperMetadata metadata) throws Exception {
        logs.open(store);
        return metadata.ledger(currentLedger(metadata)).orElseThrow().getEnsembleAt(0);
    }

    private static BookieId firstRead(BookiePlacementPolicy placement, List<BookieId> ensemble) {
        BookiesHealthInfo healthy = new BookiesHealthInfo() {
            @Override
            public long getBookieFailureHistory(BookieId bookie) {
                return -1;
            }

            @Override
            public long getBookiePendingRequests(BookieId bookie) {
                return 0;
            }
        };
        var replicas = new RoundRobinDistributionSchedule(2, 2, 2).getWriteSet(0);
        return ensemble.get(
                placement.reorderReadSequence(ensemble, healthy, replicas).get(0));
    }

    @Test
    void quarantinesSilentBookieAndReplacesItsConnection() throws Exception {
        cluster.start(0, 1);
        LogOptions options = cluster.options(1, 1).withTimeouts(10 * HANG_MILLIS, HANG_MILLIS);
        try (FaultProxy network = cluster.interpose(0);
                BookKeeperLogStore store = BookKeeperLogStore.connect(options);
                BookKeeperMetadata metadata = BookKeeperMetadata.connect(options)) {
            store.monitorBookies();
            PartitionLog log;
            do {
                log = logs.open(store);
            } while (!metadata.ledger(currentLedger(metadata))
                    .orElseThrow()
                    .getEnsembleAt(0)
                    .contains(BookieId.parse(cluster.id(0))));
            logs.append(log, 1);

            // The write timeout exceeds the test's limit, so only a quarantine lets this write complete.
            network.hold(Direction.TO_SERVER);
            network.blackhole();
            logs.append(log, 1);
            assertThat(store.prober().statuses())
                    .anyMatch(bookie -> bookie.address().equals(network.address()) && bookie.state() != State.HEALTHY);

            // Existing connections stay silent, as if the bookie had returned at another address.
            network.blackhole();
            network.release(Direction.TO_SERVER);
            eventually(
                    "all bookies are healthy",
                    () -> store.prober().statuses().stream().allMatch(bookie -> bookie.state() == State.HEALTHY));
            logs.read(log, 1, 2);
        }
    }

    @Test
    void renewsLeasesOfIdleLogsWithoutReadingTheirDescriptors() throws Exception {
        cluster.start(0);
        AtomicInteger renewals = new AtomicInteger();
        AtomicBoolean isReplaced = new AtomicBoolean();
        LogOptions options = cluster.options(1, 1);
        try (BookKeeperLogStore store = BookKeeperLogStore.connect(options)) {
            int leaseMillis = 1_000;
            LeaseRenewer renewer = new LeaseRenewer(store.session(), leaseMillis);
            LogContext context = new LogContext(
                    "test",
                    logs.loop(),
                    options.withSessionTimeout(leaseMillis),
                    store.compression(),
                    store.nodes(),
                    store.ledgers(),
                    store.space(),
                    store.prober(),
                    renewer,
                    Set.of(),
                    new Phaser());
            OwnershipLease lease = new OwnershipLease(
                    context, logs.open(store).epoch(), renewals::incrementAndGet, () -> isReplaced.set(true));
            renewer.add(lease);
            lease.renew();
            eventually("the unrenewed lease expires", () -> renewals.get() == 1 && !lease.isValid());
            eventually("the shared request renews it", () -> {
                lease.renewIfDue();
                renewer.renewIfDue();
                return lease.isValid();
            });
            assertThat(renewals).as("descriptor reads").hasValue(1);

            logs.open(store);
            eventually("it expires despite shared renewals", () -> {
                renewer.renewIfDue();
                return !lease.isValid();
            });
            lease.renewIfDue();
            eventually("the new owner is detected", isReplaced::get);
            assertThat(lease.isValid()).isFalse();
        }
    }
}
