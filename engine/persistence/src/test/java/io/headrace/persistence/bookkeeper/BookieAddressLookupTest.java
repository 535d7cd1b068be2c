/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import org.apache.bookkeeper.net.BookieId;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class BookieAddressLookupTest {
    /**
     * Simulates a read-only bookie becoming writable: the new registration is created before the old one is deleted.
     */
    @Test
    void resolvesBookieThatHasBecomeWritableAgain(@TempDir Path directory) throws Exception {
        BookieCluster cluster = new BookieCluster(directory);
        try {
            cluster.start(0);
            ZooKeeper zooKeeper = cluster.zooKeeper();
            byte[] address = zooKeeper.getData("/ledgers/available/" + cluster.id(0), false, null);
            zooKeeper.create("/ledgers/available/readonly/b", address, Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
            try (BookKeeperMetadata metadata = BookKeeperMetadata.connect(cluster.options(1, 1))) {
                var resolver = metadata.client().getBookieAddressResolver();
                var before = resolver.resolve(BookieId.parse("b"));
                CountDownLatch writable = new CountDownLatch(1);
                metadata.client()
                        .getMetadataClientDriver()
                        .getRegistrationClient()
                        .watchWritableBookies(bookies -> {
                            if (bookies.getValue().contains(BookieId.parse("b"))) {
                                writable.countDown();
                            }
                        })
                        .get();
                zooKeeper.create("/ledgers/available/b", address, Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
                writable.await();
                zooKeeper.delete("/ledgers/available/readonly/b", -1);
                for (int lookup = 0; lookup < 5; lookup++) {
                    metadata.sync();
                    assertThat(resolver.resolve(BookieId.parse("b"))).isEqualTo(before);
                }
            }
        } finally {
            cluster.close();
        }
    }
}
