/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.util.HashedWheelTimer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.bookkeeper.client.RackawareEnsemblePlacementPolicy;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.bookkeeper.feature.SettableFeatureProvider;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.net.BookieSocketAddress;
import org.apache.bookkeeper.stats.NullStatsLogger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class BookieRackMappingTest {
    private static final int BOOKIES = 6;
    private static final int ENSEMBLES = 50;

    private static ClientConfiguration configuration(Map<String, String> racks) {
        ClientConfiguration conf = new ClientConfiguration();
        BookieRackMapping.configure(conf, racks);
        return conf;
    }

    @Test
    void usesDefaultRegionUnlessSpecified() {
        assertThat(BookieRackMapping.locations(configuration(Map.of("one", "a", "other", "east/b"))))
                .isEqualTo(Map.of("one", "/default-region/a", "other", "/east/b"));
    }

    /** Even-numbered bookies are in one rack and odd-numbered bookies in the other. */
    @Test
    void spreadsEachLedgerAcrossRacks() throws Exception {
        HashedWheelTimer timer = new HashedWheelTimer();
        RackawareEnsemblePlacementPolicy policy = new BookiePlacementPolicy();
        policy.initialize(
                configuration(Map.of(
                        "bookie-0",
                        "a",
                        "bookie-1",
                        "b",
                        "bookie-2",
                        "a",
                        "bookie-3",
                        "b",
                        "bookie-4",
                        "a",
                        "bookie-5",
                        "b")),
                Optional.empty(),
                timer,
                new SettableFeatureProvider("", 0),
                NullStatsLogger.INSTANCE,
                id -> new BookieSocketAddress("10.0.0." + number(id), 3181));
        try {
            Set<BookieId> all = Set.of(id(0), id(1), id(2), id(3), id(4), id(5));
            assertThat(all).hasSize(BOOKIES);
            policy.onClusterChanged(all, Set.of());
            for (int i = 0; i < ENSEMBLES; i++) {
                List<BookieId> ensemble =
                        policy.newEnsemble(2, 2, 2, Map.of(), Set.of()).getResult();
                assertThat(ensemble).extracting(id -> number(id) % 2).containsExactlyInAnyOrder(0, 1);
            }
        } finally {
            policy.uninitalize();
            timer.stop();
        }
    }

    @Test
    @Tag("long")
    void keepsStoredRackOfHostUntilBookieHasZone(@TempDir Path directory) throws Exception {
        BookieCluster cluster = new BookieCluster(directory);
        try {
            cluster.start(0);
            try (BookKeeperMetadata metadata = BookKeeperMetadata.connect(cluster.options(1, 1))) {
                BookieCluster.await(() ->
                        BookieRecord.read(cluster.zooKeeper(), cluster.id(0)).isPresent());
                assertThat(racksOfNewStore(cluster)).containsExactly("/default-region/default-rack");

                metadata.put("/headrace/bookie-racks", "10.0.0.1=a;127.0.0.1=east/b".getBytes(StandardCharsets.UTF_8));
                assertThat(racksOfNewStore(cluster)).containsExactly("/east/b");

                BookieRackMapping.publishZone(metadata, cluster.id(0), Optional.of("c"));
                assertThat(racksOfNewStore(cluster)).containsExactly("/default-region/c");
            }
        } finally {
            cluster.close();
        }
    }

    private static Collection<String> racksOfNewStore(BookieCluster cluster) throws InterruptedException {
        try (BookKeeperLogStore store = BookKeeperLogStore.connect(cluster.options(1, 1))) {
            return store.placement().writableRacks().values();
        }
    }

    private static BookieId id(int number) {
        return BookieId.parse("bookie-" + number);
    }

    private static int number(BookieId id) {
        return Integer.parseInt(id.toString().replaceAll("\\D", ""));
    }
}
