/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.headrace.engine.log.PartitionLog;
import io.headrace.persistence.ensemble.BookieOptions;
import io.netty.channel.Channel;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookKeeper.DigestType;
import org.apache.bookkeeper.client.LedgerHandle;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.proto.BookieClientImpl;
import org.apache.bookkeeper.proto.PerChannelBookieClient;
import org.apache.commons.io.FileUtils;
import org.apache.commons.lang3.reflect.FieldUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests bookies that are started from a copy of another bookie's directory. */
@Tag("long")
final class BookieCloneTest {
    private static final int ORIGINAL = 0;
    private static final int COPY = 1;
    private static final byte[] EMPTY = {};

    private final TestLog logs = new TestLog("test");
    private BookieCluster cluster;

    @BeforeEach
    void copyBookie(@TempDir Path directory) throws Exception {
        cluster = new BookieCluster(directory);
        cluster.start(ORIGINAL);
        cluster.stop(ORIGINAL);
        FileUtils.copyDirectory(
                cluster.disk(ORIGINAL).toFile(), cluster.disk(COPY).toFile());
    }

    @AfterEach
    void stop() throws InterruptedException {
        logs.close();
        cluster.close();
    }

    @Test
    void rejectsCopyOfRunningBookieAndKeepsAllFrames() throws Exception {
        cluster.start(ORIGINAL);
        Throwable rejection;
        try (BookKeeperLogStore store = BookKeeperLogStore.connect(cluster.options(1, 1));
                TestLog writer = new TestLog(logs.partition())) {
            store.verifyWritable();
            rejection = catchThrowable(() -> cluster.start(COPY));
            writer.append(writer.open(store), 20);
        }
        try (BookKeeperLogStore store = BookKeeperLogStore.connect(cluster.options(1, 1))) {
            PartitionLog log = BookieCluster.openWithRetry(logs, store);
            assertThat(log.nextFrame()).isEqualTo(21);
            logs.read(log, 1, 20);
        }
        assertThat(rejection)
                .hasMessageContaining(
                        "already running at " + cluster.record(ORIGINAL).address());
        assertThat(cluster.failures()).isEmpty();
    }

    /** The stock client keeps its connection to the original, so only the original's lease prevents the write. */
    @Test
    void fencesSilentOriginalBeforeCopyServes() throws Exception {
        BookKeeper client = new BookKeeper(BookKeeperLogStore.configuration(cluster.options(1, 1)));
        try (LossyProxy zooKeeper = LossyProxy.to(cluster.options(1, 1).zooKeeper())) {
            startOriginalBehind(zooKeeper);
            BookieCluster.await(() -> !client.getBookieInfo().isEmpty());
            LedgerHandle ledger = client.createLedger(1, 1, DigestType.CRC32C, EMPTY);
            ledger.addEntry(EMPTY);

            zooKeeper.block();
            cluster.start(COPY);
            String address = cluster.record(COPY).address();
            Throwable failure = catchThrowable(() -> ledger.addEntry(EMPTY));
            zooKeeper.unblock();
            assertThat(failure).isInstanceOf(BKException.class);

            BookieCluster.await(() -> !cluster.failures().isEmpty());
            assertThat(cluster.failures().peek()).contains("was replaced by a process at " + address);
            cluster.stop(ORIGINAL);
            assertThat(cluster.record(COPY).address()).isEqualTo(address);
            assertThat(cluster.record(COPY).isFinal()).isFalse();
        } finally {
            client.close();
        }
    }

    /** As after a reboot, the journal is replayed while the previous lease expires. */
    @Test
    void servesJournalEntriesOfSilentPredecessor() throws Exception {
        try (LossyProxy zooKeeper = LossyProxy.to(cluster.options(1, 1).zooKeeper())) {
            startOriginalBehind(zooKeeper);
            try (BookKeeperLogStore store = BookKeeperLogStore.connect(cluster.options(1, 1));
                    TestLog writer = new TestLog(logs.partition())) {
                store.verifyWritable();
                writer.append(writer.open(store), 20);
                zooKeeper.block();
                FileUtils.deleteDirectory(cluster.disk(COPY).toFile());
                FileUtils.copyDirectory(
                        cluster.disk(ORIGINAL).toFile(), cluster.disk(COPY).toFile());
                cluster.start(COPY);
            }
            try (BookKeeperLogStore store = BookKeeperLogStore.connect(cluster.options(1, 1))) {
                PartitionLog log = BookieCluster.openWithRetry(logs, store);
                assertThat(log.nextFrame()).isEqualTo(21);
                logs.read(log, 1, 20);
            }
        }
    }

    private void startOriginalBehind(LossyProxy zooKeeper) throws Exception {
        cluster.start(
                ORIGINAL,
                "127.0.0.1",
                options -> new BookieOptions(
                        options.directory(),
                        zooKeeper.address(),
                        options.host(),
                        options.advertised(),
                        options.port()));
    }

    /** A suspended machine may resume with a lease that is still valid by its own clock. */
    @Test
    void disconnectsFromBookieThatLosesItsRegistration() throws Exception {
        cluster.start(ORIGINAL);
        try (BookKeeperMetadata metadata = BookKeeperMetadata.connect(cluster.options(1, 1))) {
            LedgerHandle ledger = metadata.client().createLedger(1, 1, DigestType.CRC32C, EMPTY);
            ledger.addEntry(EMPTY);
            CompletableFuture<PerChannelBookieClient> connection = new CompletableFuture<>();
            ((BookieClientImpl) metadata.client().getClientCtx().getBookieClient())
                    .lookupClient(BookieId.parse(cluster.id(ORIGINAL)))
                    .obtain((rc, client) -> connection.complete(client), ledger.getId());
            Channel channel = (Channel) FieldUtils.readField(connection.get(), "channel", true);

            cluster.zooKeeper().delete("/ledgers/available/" + cluster.id(ORIGINAL), -1);
            channel.closeFuture().await();
        }
    }
}
