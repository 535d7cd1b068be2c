/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.persistence.ensemble.TestZooKeeper;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import io.headrace.tiering.SyncChunkClient;
import io.headrace.tiering.claim.StorageClaim;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.apache.commons.io.FileUtils;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ZooKeeperTokenIssuerTest {
    private static final Duration NEVER = Duration.ofDays(1);

    /** The copy has the newest token, and the running node renews only on request. */
    @Test
    void distinguishesSharedStorageFromCurrentCopy(@TempDir Path directory) throws Exception {
        Path shared = directory.resolve("shared");
        Path copy = directory.resolve("copy");
        try (TestZooKeeper server = TestZooKeeper.start(directory.resolve("zookeeper"));
                ZooKeeperTokenIssuer issuer =
                        new ZooKeeperTokenIssuer(LogOptions.of(server.connectString()), "cluster");
                ChunkStorage storage = ChunkStorages.open(shared.toUri());
                StorageClaim running = new StorageClaim(storage, issuer, NEVER, reason -> {})) {
            createRoot(server);
            new SyncChunkClient(running.guard(storage)).identity();
            eventually(() -> issuer.confirmedGeneration() == 1);
            FileUtils.copyDirectory(shared.toFile(), copy.toFile());

            assertThatThrownBy(() -> join(server, copy, NEVER)).hasMessageContaining("outdated copy");
            join(server, shared, NEVER);
            assertThat(running.conflict()).isEmpty();
        }
    }

    /** Claiming this storage would make the running nodes reject their own. */
    @Test
    void rejectsWritableStorageThatRunningNodesDoNotRenew(@TempDir Path directory) throws Exception {
        try (TestZooKeeper server = TestZooKeeper.start(directory.resolve("zookeeper"))) {
            createRoot(server);
            assertThatThrownBy(() -> join(server, directory.resolve("copy"), Duration.ofMillis(10)))
                    .hasMessageContaining("may be a copy");
        }
    }

    @Test
    void reportsOutdatedStorageAfterResumingWithoutIt(@TempDir Path directory) throws Exception {
        CompletableFuture<String> loss = new CompletableFuture<>();
        try (TestZooKeeper server = TestZooKeeper.start(directory.resolve("zookeeper"));
                ZooKeeperTokenIssuer issuer =
                        new ZooKeeperTokenIssuer(LogOptions.of(server.connectString()), "cluster");
                ChunkStorage storage =
                        ChunkStorages.open(directory.resolve("copy").toUri());
                StorageClaim claim = new StorageClaim(storage, issuer, NEVER, loss::complete)) {
            createRoot(server);
            issuer.confirm(issuer.issue(false));
            claim.resume();
            assertThat(loss.get()).contains("outdated copy");
            assertThatThrownBy(() -> new SyncChunkClient(claim.guard(storage)).put("chunk", ""))
                    .hasMessageContaining("outdated copy");
        }
    }

    private static void createRoot(TestZooKeeper server) throws Exception {
        ZooKeeper client = new ZooKeeper(server.connectString(), 30_000, event -> {});
        client.create("/headrace", new byte[0], Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        client.close();
    }

    private static void join(TestZooKeeper server, Path directory, Duration period) throws Exception {
        try (ZooKeeperTokenIssuer issuer = new ZooKeeperTokenIssuer(LogOptions.of(server.connectString()), "cluster");
                ChunkStorage storage = ChunkStorages.open(directory.toUri());
                StorageClaim claim = new StorageClaim(storage, issuer, period, reason -> {})) {
            claim.join(identity -> {}, () -> true);
        }
    }
}
