/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.testkit.net.TestPorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.LockSupport;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.server.DataTree;
import org.apache.zookeeper.server.Request;
import org.apache.zookeeper.server.persistence.FileTxnSnapLog;
import org.apache.zookeeper.txn.ErrorTxn;
import org.apache.zookeeper.txn.TxnHeader;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ZooKeeperMemberTest {
    private static final int SNAPSHOTS = 9;

    @Test
    void purgesOldSnapshotsAndLogs(@TempDir Path directory) throws Exception {
        writeHistory(directory);
        Path files = directory.resolve("version-2");
        assertThat(files).isDirectoryContaining("glob:**/snapshot.1").isDirectoryContaining("glob:**/log.1");
        int port = TestPorts.next();
        ZooKeeperMember.start(
                directory, InetAddress.getLoopbackAddress(), port, 1, Map.of(), Optional.empty(), reason -> {});
        while (Files.exists(files.resolve("snapshot.1")) || Files.exists(files.resolve("log.1"))) {
            LockSupport.parkNanos(1_000_000);
        }
        assertThat(files).isDirectoryContaining("glob:**/snapshot." + SNAPSHOTS);
        // Wait for startup: ZooKeeper writes a snapshot before serving, and exits the JVM if its directory has been
        // deleted.
        CountDownLatch connected = new CountDownLatch(1);
        ZooKeeper client = new ZooKeeper("127.0.0.1:" + port, 60_000, event -> connected.countDown());
        connected.await();
        assertThat(client.getState().isConnected()).isTrue();
        client.close();
    }

    @Test
    void failsToStartIfPortIsInUse(@TempDir Path directory) throws IOException {
        InetAddress host = InetAddress.getLoopbackAddress();
        try (ServerSocket other = new ServerSocket(0, 1, host)) {
            int port = other.getLocalPort();
            assertThatThrownBy(() ->
                            ZooKeeperMember.start(directory, host, port, 1, Map.of(), Optional.empty(), reason -> {}))
                    .isInstanceOf(EnsembleException.class)
                    .hasMessageContaining("cannot listen on port " + port);
        }
    }

    @Test
    void rejectsCloneWhileOriginalHasElectionAddress(@TempDir Path directory) throws IOException {
        InetAddress host = InetAddress.getLoopbackAddress();
        try (ServerSocket original = new ServerSocket(0, 1, host)) {
            Map<Integer, String> servers = Map.of(1, entry(original.getLocalPort()), 2, entry(TestPorts.next()));
            assertThatThrownBy(() -> ZooKeeperMember.start(
                            directory, host, TestPorts.next(), 1, servers, Optional.empty(), reason -> {}))
                    .hasMessageContainingAll("ZooKeeper server 1 cannot listen", "clone");
        }
    }

    @Test
    void rejectsDirectoryOfMemberAtAnotherAddress(@TempDir Path directory) throws IOException {
        ZooKeeperIdentityCheck.verifyDirectory(directory, "server 1=original:2888:3888");
        Map<Integer, String> edited = Map.of(1, entry(TestPorts.next()), 2, entry(TestPorts.next()));
        for (Map<Integer, String> servers : List.of(edited, Map.<Integer, String>of())) {
            assertThatThrownBy(() -> ZooKeeperMember.start(
                            directory,
                            InetAddress.getLoopbackAddress(),
                            TestPorts.next(),
                            1,
                            servers,
                            Optional.empty(),
                            reason -> {}))
                    .hasMessageContaining("belongs to server 1=original:2888:3888");
        }
    }

    @Test
    void detectsThatHostNameHasMoved() throws IOException {
        InetAddress previous = InetAddress.getByAddress("localhost", new byte[] {127, 0, 0, 9});
        assertThat(ZooKeeperIdentityCheck.detectReplacement(new InetSocketAddress(previous, 1))
                        .orElseThrow())
                .contains("instead of 127.0.0.9");
        assertThat(ZooKeeperIdentityCheck.detectReplacement(new InetSocketAddress("localhost", 1)))
                .isEmpty();
    }

    private static String entry(int electionPort) {
        return "127.0.0.1:" + TestPorts.next() + ":" + electionPort;
    }

    /** Writes a series of snapshots, each preceded by a separate transaction log. */
    private static void writeHistory(Path directory) throws IOException {
        FileTxnSnapLog files = new FileTxnSnapLog(directory.toFile(), directory.toFile());
        DataTree tree = new DataTree();
        for (int number = 1; number <= SNAPSHOTS; number++) {
            TxnHeader header = new TxnHeader(0, 0, number, 0, OpCode.error);
            files.append(new Request(0, 0, OpCode.error, header, new ErrorTxn(0), number));
            files.commit();
            files.rollLog();
            tree.lastProcessedZxid = number;
            files.save(tree, new ConcurrentHashMap<>(), true);
        }
        files.close();
    }
}
