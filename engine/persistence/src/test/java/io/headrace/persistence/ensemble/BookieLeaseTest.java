/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.bookkeeper.util.ZkUtils;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs.Ids;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class BookieLeaseTest {
    private final Queue<String> losses = new ConcurrentLinkedQueue<>();

    @TempDir
    Path directory;

    @Test
    void replacesHolderOfSameLockImmediately() throws Exception {
        try (TestZooKeeper server = TestZooKeeper.start(directory);
                BookieLease killed = acquire(server, "lock");
                BookieLease restarted = acquire(server, "lock")) {
            assertThat(restarted.isValid()).isTrue();
            assertThatThrownBy(killed.renew().toCompletableFuture()::join).isInstanceOf(CancellationException.class);
            assertThat(killed.isValid()).isFalse();
            assertThat(losses).singleElement().asString().contains("was replaced");
        }
    }

    @Test
    void acquiresReleasedLeaseImmediately() throws Exception {
        try (TestZooKeeper server = TestZooKeeper.start(directory)) {
            acquire(server, "original").close();
            acquire(server, "moved").close();
            assertThat(losses).isEmpty();
        }
    }

    @Test
    void rejectsCopyOfBookieThatRegisteredWithoutLease() throws Exception {
        try (TestZooKeeper server = TestZooKeeper.start(directory);
                BookieLease copy =
                        new BookieLease(options(server, Duration.ofSeconds(1)), "bookie", "copy", losses::add)) {
            for (String path : List.of("/ledgers/cookies/bookie", "/ledgers/available/bookie")) {
                ZkUtils.createFullPathOptimistic(
                        copy.zooKeeper(), path, new byte[0], Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
            }
            assertThatThrownBy(copy::acquire).hasMessageContaining("upgraded to version 0.4.0 first");
            assertThat(copy.zooKeeper().exists("/headrace", false)).isNull();
            assertThat(copy.zooKeeper().exists("/ledgers/available/bookie", false))
                    .isNotNull();
        }
    }

    @Test
    void keepsFormatOfHolder() throws IOException {
        LeaseHolder holder = new LeaseHolder("a:1", "b", 15_000);
        byte[] bytes = HexFormat.of().parseHex("01" + "0003613a31" + "000162" + "0000000000003a98");
        assertThat(holder.encode()).isEqualTo(bytes);
        assertThat(LeaseHolder.decode(bytes)).isEqualTo(holder);
        bytes[0] = 2;
        assertThatThrownBy(() -> LeaseHolder.decode(bytes)).hasMessageContaining("format version 2");
    }

    private BookieOptions options(TestZooKeeper server, Duration timeout) {
        return new BookieOptions(
                directory,
                server.connectString(),
                InetAddress.getLoopbackAddress(),
                "host",
                1,
                Optional.empty(),
                timeout,
                Optional.empty());
    }

    /** The lease lasts for hours, so a test hangs if it waits for the expiry. */
    private BookieLease acquire(TestZooKeeper server, String lock) throws Exception {
        BookieLease lease = new BookieLease(options(server, Duration.ofDays(1)), "bookie", lock, losses::add);
        lease.acquire();
        lease.renew().toCompletableFuture().get();
        return lease;
    }
}
