/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.persistence.ensemble.BookieMember;
import io.headrace.persistence.ensemble.EnsembleException;
import io.headrace.persistence.ensemble.TestEnsemble;
import io.headrace.testkit.disk.SmallDisk;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
final class BookieDiskTest {
    private static final int SESSION_MILLIS = 30_000;

    /** Less than one eighth of the 200 MiB disk. */
    private static final int LOW_FREE_BYTES = 15 << 20;

    @Test
    void becomesReadOnlyWhileDiskIsFull(@TempDir Path directory) throws Exception {
        try (SmallDisk disk = SmallDisk.mount(directory.resolve("disk"), 200);
                TestEnsemble ensemble = TestEnsemble.start(directory.resolve("ensemble"))) {
            ZooKeeper client = new ZooKeeper(ensemble.connectString(), SESSION_MILLIS, event -> {});
            Path filler = disk.path().resolve("others");
            try (BookieMember bookie = ensemble.startBookie(disk.path().resolve("bookie"))) {
                assertThat(bookie).isNotNull();
                assertThat(readOnlyBookies(client)).isEmpty();
                long free = Files.getFileStore(disk.path()).getUsableSpace();
                Files.write(filler, new byte[Math.toIntExact(free - LOW_FREE_BYTES)]);
                awaitReadOnly(client, 1);
                Files.delete(filler);
                awaitReadOnly(client, 0);
            } finally {
                client.close();
            }
            disk.fill(filler);
            assertThatThrownBy(() -> ensemble.startBookie(disk.path().resolve("bookie")))
                    .isInstanceOf(EnsembleException.class)
                    .hasMessageContaining("is full");
        }
    }

    private static void awaitReadOnly(ZooKeeper client, int bookies) throws Exception {
        while (readOnlyBookies(client).size() != bookies) {
            TimeUnit.MILLISECONDS.sleep(20);
        }
    }

    /** Returns the read-only bookies. */
    private static List<String> readOnlyBookies(ZooKeeper client) throws Exception {
        return client.getChildren("/ledgers/available/readonly", false);
    }
}
