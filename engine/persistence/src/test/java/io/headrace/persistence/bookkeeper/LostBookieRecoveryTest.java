/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Iterables;
import io.headrace.engine.log.LogException;
import io.headrace.engine.log.PartitionLog;
import io.headrace.persistence.ensemble.BookieMember;
import io.headrace.persistence.ensemble.TestEnsemble;
import io.headrace.persistence.ensemble.TestZooKeeper;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import org.apache.bookkeeper.client.BookKeeperAdmin;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the permanent loss of successive bookies. */
@Tag("long")
final class LostBookieRecoveryTest {
    /** Enough to span several ledgers, the last of which stays open. */
    private static final int FRAMES = 55;

    @TempDir
    private Path directory;

    /** The running bookies, oldest first. */
    private final Deque<BookieMember> bookies = new ArrayDeque<>();

    private TestZooKeeper zooKeeper;

    @BeforeEach
    void startZooKeeper() throws InterruptedException {
        zooKeeper = TestZooKeeper.start(directory.resolve("zookeeper"));
    }

    @AfterEach
    void stopServers() {
        bookies.forEach(BookieMember::close);
        zooKeeper.close();
    }

    @Test
    void survivesLossOfOriginalReplicasAfterReReplication() throws Exception {
        startBookie("first");
        String lost = onlyBookie();
        startBookie("second");
        LogOptions options =
                LogOptions.of(zooKeeper.connectString()).withQuorums(2, 2, 2).withRollBytes(10_000);
        try (BookKeeperLogStore store = BookKeeperLogStore.connect(options);
                TestLog logs = new TestLog("test")) {
            PartitionLog log = logs.open(store);
            logs.append(log, FRAMES);
            bookies.remove().close();
            assertThat(LostBookieRecovery.recover(lost, options))
                    .as("under-replicated ledgers with only one bookie running")
                    .isGreaterThan(2);

            startBookie("third");
            startBookie("fourth");
            assertThat(LostBookieRecovery.recover(lost, options)).isZero();
            bookies.remove().close();
            // A log that stayed open discovers the new replicas only after a failed read. The first read fetches two
            // frames.
            assertThatThrownBy(() -> logs.read(log, 1, 2)).isInstanceOf(LogException.class);
            logs.read(log, 1, 2);
            logs.read(logs.open(store), 1, FRAMES);
        }
    }

    /** The registration stands in for one that ZooKeeper has restored from its disk. */
    @Test
    void ignoresRegistrationOfBookieThatHasNotReturnedFromPowerFailure() throws Exception {
        startBookie("first");
        String survivor = onlyBookie();
        String lost = "127.0.0.1:1";
        register(lost);
        try (BookKeeperMetadata metadata = BookKeeperMetadata.connect(LogOptions.of(zooKeeper.connectString()))) {
            metadata.put(BookKeeperMetadata.LEASES + "/" + lost + "/incarnation", new byte[0]);
            assertThat(metadata.runningBookies()).contains(lost);

            startBookie("restarted");

            Set<String> running =
                    eventually("the lost bookie is ignored", metadata::runningBookies, ids -> !ids.contains(lost));
            assertThat(running).hasSize(2).contains(survivor);
        }
    }

    @Test
    void becomesWritableWhenBookieJoins() throws Exception {
        startBookie("first");
        bookies.remove().close();
        LogOptions options = LogOptions.of(zooKeeper.connectString());
        try (BookKeeperLogStore store = BookKeeperLogStore.connect(options)) {
            assertThat(isWritable(store)).isFalse();
            startBookie("second");
            while (!isWritable(store)) {
                // The client discovers the bookie asynchronously.
                Thread.onSpinWait();
            }
        }
    }

    /** BookKeeper's default connect timeout of ten seconds would exceed this test's nine-second append timeout. */
    @Test
    void replacesUnreachableBookie() throws Exception {
        startBookie("first");
        LogOptions options =
                LogOptions.of(zooKeeper.connectString()).withQuorums(2, 2, 2).withTimeouts(9_000, 15_000);
        try (UnresponsivePort unresponsive = new UnresponsivePort();
                TestLog logs = new TestLog("test")) {
            register(unresponsive.address());
            try (BookKeeperLogStore store = BookKeeperLogStore.connect(options)) {
                PartitionLog log = logs.open(store);
                startBookie("spare");
                logs.append(log, 3);
                logs.read(log, 1, 3);
            }
        }
    }

    private void register(String bookie) throws Exception {
        ZooKeeper client = new ZooKeeper(zooKeeper.connectString(), 30_000, event -> {});
        try {
            client.create("/ledgers/available/" + bookie, new byte[0], Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        } finally {
            client.close();
        }
    }

    /** Simulates an unreachable host: the accept backlog is full, so connections are neither accepted nor rejected. */
    private static final class UnresponsivePort implements AutoCloseable {
        private final ServerSocket serverSocket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        private final List<SocketChannel> queued = new ArrayList<>();

        UnresponsivePort() throws IOException {
            for (int i = 0; i < 4; i++) {
                SocketChannel client = SocketChannel.open();
                queued.add(client);
                client.configureBlocking(false);
                client.connect(serverSocket.getLocalSocketAddress());
            }
        }

        String address() {
            return "127.0.0.1:" + serverSocket.getLocalPort();
        }

        @Override
        public void close() throws IOException {
            for (SocketChannel client : queued) {
                client.close();
            }
            serverSocket.close();
        }
    }

    private String onlyBookie() throws Exception {
        BookKeeperAdmin admin = new BookKeeperAdmin(zooKeeper.connectString());
        try {
            return Iterables.getOnlyElement(admin.getAllBookies()).toString();
        } finally {
            admin.close();
        }
    }

    private static boolean isWritable(BookKeeperLogStore store) throws InterruptedException {
        try {
            store.verifyWritable();
            return true;
        } catch (LogException e) {
            assertThat(e.kind()).isEqualTo(LogException.Kind.UNAVAILABLE);
            return false;
        }
    }

    private void startBookie(String name) throws Exception {
        bookies.add(TestEnsemble.startBookie(directory.resolve(name), zooKeeper.connectString()));
    }
}
