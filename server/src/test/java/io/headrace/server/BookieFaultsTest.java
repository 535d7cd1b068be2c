/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.persistence.ensemble.BookieMember;
import io.headrace.persistence.ensemble.TestEnsemble;
import io.headrace.persistence.ensemble.TestZooKeeper;
import io.headrace.server.node.ClusterNode;
import io.headrace.server.ports.ServerAddresses;
import io.headrace.server.settings.Settings;
import io.headrace.testkit.disk.SmallDisk;
import io.headrace.testkit.process.ClusterSpec;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests node behavior and health reporting when bookies are full or missing. */
@Tag("long")
final class BookieFaultsTest {
    private static final HttpClient HTTP = HttpClient.newHttpClient();

    /** Equivalent to 128 MiB. */
    private static final int MORE_EVENTS = 2_048;

    private static final int PARTITIONS = 5;

    @TempDir
    private Path directory;

    /** Resources in closing order. */
    private final Deque<AutoCloseable> resources = new ArrayDeque<>();

    private TestZooKeeper zooKeeper;

    @BeforeEach
    void start() throws InterruptedException {
        zooKeeper = closeLater(TestZooKeeper.start(directory.resolve("zookeeper")));
    }

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable resource : resources) {
            resource.close();
        }
    }

    @Test
    void pausesWritersBeforeBookieIsFullAndDrainsBacklog() throws Exception {
        SmallDisk storage = closeLater(SmallDisk.mount(directory.resolve("tier2"), 16));
        SmallDisk disk = closeLater(SmallDisk.mount(directory.resolve("disk"), 384));
        startBookie("disk/bookie");
        Server<ServerAddresses> first = startNode("1/1/1");
        AtomicReference<ServerAddresses> node = new AtomicReference<>(first.addresses());
        Supplier<String> store = () -> Objects.requireNonNull(node.get()).store();
        ReconnectingWriter small = closeLater(new ReconnectingWriter(store, 0, 0, 64 << 10, 10));
        await(() -> small.acknowledged() > 0);
        small.stop();
        small.join();
        ReconnectingWriter writer = closeLater(new ReconnectingWriter(store, 1, 0, 64 << 10, 1));
        await(() -> health(first).contains("bookies_full"));
        try (StoreClient client = new StoreClient(store.get())) {
            writer.assertStored(client);
            small.assertStored(client);
            small.delete(client);
        }

        first.stop();
        Server<ServerAddresses> second = startNode("1/1/1");
        await(() -> health(second).split("serving", -1).length > PARTITIONS);
        node.set(second.addresses());
        try (StoreClient client = new StoreClient(store.get())) {
            writer.assertStored(client);
        }
        assertThat(health(second)).doesNotContain("bookie_read_only");

        long before = writer.acknowledged();
        storage.resize(1_024);
        await(() -> writer.acknowledged() > before + MORE_EVENTS);
        writer.stop();
        writer.join();
        await(() -> !health(second).contains("bookies_full"));
        try (StoreClient client = new StoreClient(store.get())) {
            writer.assertStored(client);
        }

        Path fillers = Files.createDirectory(disk.path().resolve("fillers"));
        await(() -> {
            // Garbage collection may still be freeing space.
            disk.fill(Files.createTempFile(fillers, "filler", ""), 32 << 20);
            return health(second).contains("bookie_read_only");
        });
        disk.resize(1_024);
        await(() -> !health(second).contains("bookie_read_only"));
    }

    @Test
    void reportsMissingBookiesUntilTheyReturn() throws Exception {
        BookieMember first = startBookie("first");
        BookieMember second = startBookie("second");
        Server<ServerAddresses> node = startNode("2/2/2");
        await(() -> !health(node).contains("not ready"));

        first.close();
        await(() -> health(node).contains("ledgers_under_replicated"));
        assertThat(health(node)).contains("bookie_missing", "too_few_bookies");
        assertThat(get(node, "/metrics")).contains("headrace_bookies{state=\"missing\"} 1.0");
        second.close();
        await(() -> health(node).contains("ledgers_unrecoverable"));
        assertThat(get(node, "/metrics")).doesNotContain("headrace_ledgers_unrecoverable 0.0");

        startBookie("first");
        startBookie("second");
        await(() -> Stream.of("ledgers_", "bookie").noneMatch(health(node)::contains));
    }

    private BookieMember startBookie(String name) throws InterruptedException {
        return closeLater(TestEnsemble.startBookie(directory.resolve(name), zooKeeper.connectString()));
    }

    private Server<ServerAddresses> startNode(String quorums) {
        ClusterSpec spec = ClusterSpec.defaults()
                .withPartitions(4, 1)
                .withQuorums(quorums)
                .withoutHazelcast()
                .with("session-timeout", "20s");
        Server<ServerAddresses> node = ClusterNode.start(
                Settings.resolve(spec.nodeSettings("node", directory, zooKeeper.connectString()), Map.of(), null));
        resources.push(node::stop);
        return node;
    }

    private <T extends AutoCloseable> T closeLater(T resource) {
        resources.push(resource);
        return resource;
    }

    private static String health(Server<ServerAddresses> node) throws IOException, InterruptedException {
        return get(node, "/health");
    }

    private static String get(Server<ServerAddresses> node, String path) throws IOException, InterruptedException {
        URI uri = URI.create("http://" + node.addresses().http() + path);
        return HTTP.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString())
                .body();
    }

    private static void await(Callable<Boolean> condition) throws Exception {
        while (!condition.call()) {
            TimeUnit.MILLISECONDS.sleep(100);
        }
    }
}
