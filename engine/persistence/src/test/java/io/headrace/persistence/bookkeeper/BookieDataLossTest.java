/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import static io.headrace.persistence.bookkeeper.BookieCluster.await;
import static io.headrace.persistence.bookkeeper.BookieCluster.openWithRetry;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.engine.log.LogException;
import io.headrace.engine.log.PartitionLog;
import io.headrace.persistence.ensemble.EnsembleException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.stream.Stream;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookKeeper.DigestType;
import org.apache.bookkeeper.client.InterceptedBookKeeper;
import org.apache.bookkeeper.client.LedgerHandle;
import org.apache.bookkeeper.proto.BookieClient;
import org.apache.commons.io.FileUtils;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZKUtil;
import org.apache.zookeeper.ZooDefs.Ids;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests bookies that restart after losing acknowledged data. A bookie skips its shutdown record if ZooKeeper is slow,
 * so no test may rely on that record.
 */
@Tag("long")
final class BookieDataLossTest {
    private static final int FRAMES = 20;
    private static final byte[] EMPTY = {};

    private final TestLog logs = new TestLog("test");
    private BookieCluster cluster;

    enum Corruption {
        ROLLED_BACK,
        INDEX_MISSING,
        ENTRY_LOG_MISSING,
        ENTRY_LOG_TRUNCATED,
        ENTRY_LOG_CORRUPT
    }

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        cluster = new BookieCluster(directory);
        cluster.start(0);
    }

    @AfterEach
    void stop() throws InterruptedException {
        logs.close();
        cluster.close();
    }

    @Test
    void rejectsRequestsForReplacedBookie() throws Exception {
        cluster.start(1);
        try (BookKeeperLogStore store = BookKeeperLogStore.connect(cluster.options(2, 2))) {
            appendAndCrash(store);
            replaceAndKeepRegistration();
            cluster.stop(1);

            logs.assertOpenFails(store, LogException.Kind.UNAVAILABLE);
            // Two IDs resolve to the same process, which must not acknowledge for both.
            assertThatThrownBy(store::verifyWritable).isInstanceOf(LogException.class);

            cluster.start(1);
            assertComplete(store);
        }
    }

    @ParameterizedTest
    @EnumSource
    void waitsForIntactReplicaAndRepairsCorruptOne(Corruption corruption) throws Exception {
        backUp();
        cluster.start(1);
        try (BookKeeperLogStore store = BookKeeperLogStore.connect(cluster.options(2, 2))) {
            appendAndCrash(store);
            cluster.stop(0, 1);
            inject(corruption);
            cluster.start(0);
            logs.assertOpenFails(store, LogException.Kind.UNAVAILABLE);

            cluster.start(1);
            PartitionLog log = assertComplete(store);
            await(() -> cluster.record(0).isVerified());
            cluster.stop(1);
            logs.read(log, 1, FRAMES);
        }
    }

    /** The frames are on two of three bookies. One of those is rolled back, so they are missing from two bookies. */
    @Test
    void doesNotRecoverFromRolledBackAndLaggingBookies() throws Exception {
        backUp();
        cluster.start(1, 2);
        String lagging = cluster.id(2);
        LogOptions options = cluster.options(3, 2);
        try (BookKeeperLogStore writer = BookKeeperLogStore.connect(
                        options,
                        () -> new InterceptedBookKeeper(
                                BookKeeperLogStore.configuration(options), client -> dropAdds(client, lagging)));
                BookKeeperLogStore store = BookKeeperLogStore.connect(options)) {
            appendAndCrash(writer);
            cluster.stop(0, 1);
            cluster.restore(0);
            cluster.start(0);
            logs.assertOpenFails(store, LogException.Kind.UNAVAILABLE);

            cluster.start(1);
            assertComplete(store);
        }
    }

    @Test
    void failsRecoveryIfOnlyReplicaIsRolledBack() throws Exception {
        backUp();
        try (BookKeeperLogStore store = BookKeeperLogStore.connect(cluster.options(1, 1))) {
            appendAndCrash(store);
            // The record written at shutdown is skipped if ZooKeeper is slow, so wait for the periodic one.
            await(() -> cluster.record(0).lastEntries().containsValue(FRAMES - 1L));
            cluster.stop(0);
            cluster.restore(0);
            cluster.start(0);
            await(() -> !cluster.record(0).incomplete().isEmpty());
            logs.assertOpenFails(store, LogException.Kind.UNAVAILABLE);
        }
    }

    @Test
    void keepsDeletedLedgerFencedAfterRestart() throws Exception {
        backUp();
        BookKeeper client = new BookKeeper(BookKeeperLogStore.configuration(cluster.options(1, 1)));
        try {
            LedgerHandle writer = client.createLedger(1, 1, DigestType.CRC32C, EMPTY);
            writer.addEntry(EMPTY);
            client.openLedger(writer.getId(), DigestType.CRC32C, EMPTY).close();
            client.deleteLedger(writer.getId());
            cluster.stop(0);
            // Remove all traces of the ledger from the disk, as garbage collection would.
            cluster.restore(0);
            cluster.start(0);
            await(() -> !client.getBookieInfo().isEmpty());

            assertThatThrownBy(() -> writer.addEntry(EMPTY)).isInstanceOf(BKException.BKLedgerFencedException.class);
        } finally {
            client.close();
        }
    }

    @Test
    void failsToStartIfZooKeeperWouldReuseLedgerIds() throws Exception {
        try (BookKeeperLogStore store = BookKeeperLogStore.connect(cluster.options(1, 1))) {
            appendAndCrash(store);
        }
        cluster.stop(0);
        ZKUtil.deleteRecursive(cluster.zooKeeper(), "/ledgers/00");
        ZKUtil.deleteRecursive(cluster.zooKeeper(), "/ledgers/idgen");
        assertStartupFails();
    }

    @Test
    void stopsAndFailsToRestartIfZooKeeperIsRolledBack() throws Exception {
        cluster.zooKeeper().delete(BookieRecord.ROOT + "/" + cluster.id(0), -1);
        await(() -> !cluster.failures().isEmpty());
        assertThat(cluster.failures().peek()).contains("restored from an older copy");
        cluster.stop(0);
        assertStartupFails();
    }

    /** After a crash the record in ZooKeeper may lag, so only the other replica can reveal the loss. */
    @Test
    void waitsForOtherReplicaAfterLosingUnrecordedEntries() throws Exception {
        backUp();
        cluster.start(1);
        BookieRecord beforeWrites = cluster.record(0);
        try (BookKeeperLogStore store = BookKeeperLogStore.connect(cluster.options(2, 2))) {
            appendAndCrash(store);
            cluster.stop(0, 1);
            cluster.restore(0);
            setRecord(beforeWrites);
            cluster.start(0);
            await(() -> !cluster.record(0).unconfirmed().isEmpty());
            logs.assertOpenFails(store, LogException.Kind.UNAVAILABLE);

            cluster.start(1);
            assertComplete(store);
        }
    }

    @Test
    void stopsWaitingForReplacedReplicaAfterCrash() throws Exception {
        cluster.start(1);
        BookieRecord beforeWrites = cluster.record(0);
        try (BookKeeperLogStore store = BookKeeperLogStore.connect(cluster.options(2, 2))) {
            appendAndCrash(store);
            cluster.stop(0, 1);
            setRecord(beforeWrites);
            cluster.wipe(1);
            cluster.start(0);
            await(() -> !cluster.record(0).unconfirmed().isEmpty());
            cluster.start(1);
            assertComplete(store);
        }
    }

    /**
     * Appends the frames and stops the writer's loop, which leaves the ledger open. A live writer would close the ledger
     * a few seconds after being fenced, so the test would exercise recovery only on a fast machine.
     */
    private void appendAndCrash(BookKeeperLogStore store) {
        try (TestLog writer = new TestLog(logs.partition())) {
            writer.append(writer.open(store), FRAMES);
        }
    }

    private void setRecord(BookieRecord record) throws Exception {
        cluster.zooKeeper().setData(BookieRecord.ROOT + "/" + cluster.id(0), record.encode(), -1);
    }

    private void assertStartupFails() {
        // The check must also fail when a supervisor restarts the bookie.
        for (int attempt = 0; attempt < 2; attempt++) {
            assertThatThrownBy(() -> cluster.start(0))
                    .isInstanceOf(EnsembleException.class)
                    .hasMessageContaining("restored from an older copy");
        }
    }

    private PartitionLog assertComplete(BookKeeperLogStore store) throws InterruptedException {
        PartitionLog log = openWithRetry(logs, store);
        assertThat(log.nextFrame()).isEqualTo(FRAMES + 1);
        logs.read(log, 1, FRAMES);
        return log;
    }

    private void backUp() throws Exception {
        cluster.stop(0);
        cluster.backUp(0);
        cluster.start(0);
    }

    /**
     * Replaces the bookie but keeps its registration, so that the previous ID resolves to the new bookie, as with a
     * stale cache.
     */
    private void replaceAndKeepRegistration() throws Exception {
        String path = "/ledgers/available/" + cluster.id(0);
        byte[] registration = cluster.zooKeeper().getData(path, false, null);
        cluster.stop(0);
        cluster.wipe(0);
        cluster.start(0);
        cluster.zooKeeper().create(path, registration, Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
    }

    private void inject(Corruption corruption) throws Exception {
        Path ledgers = cluster.disk(0).resolve("ledgers/current");
        Path entryLog;
        try (Stream<Path> files = Files.list(ledgers)) {
            entryLog = files.filter(file -> file.toString().endsWith(".log"))
                    .max(Comparator.comparingLong(file -> file.toFile().length()))
                    .orElseThrow();
        }
        byte[] bytes = Files.readAllBytes(entryLog);
        switch (corruption) {
            case ROLLED_BACK -> cluster.restore(0);
            case INDEX_MISSING ->
                FileUtils.deleteDirectory(ledgers.resolve("locations").toFile());
            case ENTRY_LOG_MISSING -> Files.delete(entryLog);
            case ENTRY_LOG_TRUNCATED -> Files.write(entryLog, Arrays.copyOf(bytes, bytes.length / 2));
            case ENTRY_LOG_CORRUPT -> {
                bytes[bytes.length / 2] ^= 1;
                Files.write(entryLog, bytes);
            }
        }
    }

    private static BookieClient dropAdds(BookieClient client, String bookie) {
        return (BookieClient) Proxy.newProxyInstance(
                BookieClient.class.getClassLoader(),
                new Class<?>[] {BookieClient.class},
                (proxy, method, arguments) -> method.getName().equals("addEntry")
                                && arguments[0].toString().equals(bookie)
                        ? null
                        : method.invoke(client, arguments));
    }
}
