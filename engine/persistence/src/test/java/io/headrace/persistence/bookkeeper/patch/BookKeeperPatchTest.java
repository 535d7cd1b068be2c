/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper.patch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.persistence.bookkeeper.BookKeeperLogStore;
import io.headrace.persistence.bookkeeper.BookKeeperMetadata;
import io.headrace.persistence.bookkeeper.LogOptions;
import io.headrace.persistence.ensemble.TestZooKeeper;
import io.headrace.testkit.net.TestPorts;
import io.netty.channel.Channel;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookKeeperAdmin;
import org.apache.bookkeeper.client.LedgerHandle;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.proto.BookieClientImpl;
import org.apache.bookkeeper.proto.PerChannelBookieClient;
import org.apache.bookkeeper.replication.AutoRecoveryMain;
import org.apache.bookkeeper.server.EmbeddedServer;
import org.apache.bookkeeper.server.conf.BookieConfiguration;
import org.apache.bookkeeper.stats.NullStatsProvider;
import org.apache.commons.lang3.reflect.FieldUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that each hook takes effect in a real bookie or client, which another BookKeeper version could prevent. */
@Tag("long")
final class BookKeeperPatchTest {
    private static final BookieId BOOKIE = BookieId.parse("patched");
    private static final String REGISTRATIONS = "/ledgers/available/";
    private static final byte[] EMPTY = {};

    private final CompletableFuture<Channel> accepted = new CompletableFuture<>();
    private TestZooKeeper zooKeeper;
    private ServerConfiguration conf;
    private EmbeddedServer bookie;
    private BookKeeperMetadata metadata;
    private LedgerHandle ledger;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        zooKeeper = TestZooKeeper.start(directory.resolve("zookeeper"));
        LogOptions options = LogOptions.of(zooKeeper.connectString());
        conf = new ServerConfiguration(BookKeeperLogStore.configuration(options))
                .setBookieId(BOOKIE.toString())
                .setAllowLoopback(true)
                .setListeningInterface(NetworkInterface.getByInetAddress(InetAddress.getLoopbackAddress())
                        .getName())
                .setAdvertisedAddress("127.0.0.1")
                .setBookiePort(TestPorts.next())
                .setJournalDirName(directory.resolve("journal").toString())
                .setJournalRemovePagesFromCache(false)
                .setLedgerDirNames(new String[] {directory.resolve("ledgers").toString()})
                .setDiskUsageThreshold(0.9999f)
                .setNumAddWorkerThreads(0);
        BookKeeperAdmin.initNewCluster(conf);
        bookie = EmbeddedServer.builder(new BookieConfiguration(conf))
                .statsProvider(new NullStatsProvider())
                .build();
        BookieConnectionHooks.install(
                bookie.getBookieService().getServer(), requests -> accepted.complete(requests.channel()));
        bookie.getLifecycleComponentStack().start();
        metadata = BookKeeperMetadata.connect(options);
        ledger = createLedger();
    }

    @AfterEach
    void stop() {
        metadata.close();
        bookie.getLifecycleComponentStack().close();
        zooKeeper.close();
    }

    @Test
    void replacesCodecAtBothEnds() throws Exception {
        byte[] entry = new byte[2 * AddRequestEncoder.MIN_SHARED_BYTES];
        new Random(1).nextBytes(entry);
        ledger.addEntry(entry);

        assertThat(ledger.readEntries(0, 0).nextElement().getEntry()).isEqualTo(entry);
        assertThat(accepted.get().pipeline().get(AddRequestDecoder.class)).isNotNull();
        CompletableFuture<PerChannelBookieClient> connection = new CompletableFuture<>();
        connections().lookupClient(BOOKIE).obtain((code, client) -> connection.complete(client), ledger.getId());
        Channel channel = (Channel) FieldUtils.readField(connection.get(), "channel", true);
        assertThat(channel.pipeline().get(AddRequestEncoder.class)).isNotNull();
    }

    @Test
    void rejectsConnectionMeantForAnotherBookie() throws Exception {
        BookieId previous = BookieId.parse("previous");
        metadata.put(REGISTRATIONS + previous, metadata.zooKeeper().getData(REGISTRATIONS + BOOKIE, false, null));
        // Listing the bookies caches their addresses.
        metadata.client()
                .getMetadataClientDriver()
                .getRegistrationClient()
                .getWritableBookies()
                .get();

        assertThat(probe(previous)).isNotEqualTo(BKException.Code.OK);
        assertThat(accepted).isDone();
        assertThat(probe(BOOKIE)).isEqualTo(BKException.Code.OK);
    }

    @Test
    void reportsWritesAndFailsThoseToQuarantinedBookie() throws Exception {
        Set<BookieId> quarantined = ConcurrentHashMap.newKeySet();
        List<Integer> results = new CopyOnWriteArrayList<>();
        BookieWriteInterceptor.install(metadata.client(), quarantined::contains, (id, code) -> results.add(code));
        LedgerHandle intercepted = createLedger();
        intercepted.addEntry(EMPTY);

        quarantined.add(BOOKIE);

        assertThatThrownBy(() -> intercepted.addEntry(EMPTY)).isInstanceOf(BKException.class);
        assertThat(results).containsExactly(BKException.Code.OK);
    }

    @Test
    void disconnectsFromUnregisteredBookie() throws Exception {
        ledger.addEntry(EMPTY);

        metadata.zooKeeper().delete(REGISTRATIONS + BOOKIE, -1);

        accepted.get().closeFuture().await();
    }

    @Test
    void findsClientOfAutoRecovery() throws Exception {
        AutoRecoveryMain recovery = new AutoRecoveryMain(conf);
        try {
            assertThat(BookKeeperInternals.clientOf(recovery).getBookieInfo()).containsOnlyKeys(BOOKIE);
        } finally {
            recovery.shutdown();
        }
    }

    private LedgerHandle createLedger() throws Exception {
        return metadata.client().createLedger(1, 1, BookKeeper.DigestType.CRC32C, EMPTY);
    }

    private BookieClientImpl connections() {
        return (BookieClientImpl) metadata.client().getClientCtx().getBookieClient();
    }

    private int probe(BookieId id) throws Exception {
        CompletableFuture<Integer> result = new CompletableFuture<>();
        connections().forceLedger(id, 0, (code, ledgerId, address, context) -> result.complete(code), null);
        return result.get();
    }
}
