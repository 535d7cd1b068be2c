/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.zookeeper;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.verticles.cluster.NodeInfoFixtures.newerNode;
import static io.headrace.verticles.cluster.NodeInfoFixtures.node;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.persistence.bookkeeper.LossyProxy;
import io.headrace.persistence.ensemble.BookieMember;
import io.headrace.persistence.ensemble.TestEnsemble;
import io.headrace.verticles.cluster.ClusterMetadata;
import io.headrace.verticles.cluster.ClusterRegistry;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.cluster.PartitionAssignment;
import io.headrace.verticles.host.PartitionRouter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("long")
final class ZooKeeperRegistryTest {
    private static final int SESSION_MILLIS = 20_000;

    @TempDir
    static Path directory;

    private static TestEnsemble ensemble;

    private final RecordingListener listener = new RecordingListener();
    private final RecordingListener otherListener = new RecordingListener();
    private final List<ZooKeeperRegistry> registries = new ArrayList<>();

    @BeforeAll
    static void start() throws InterruptedException {
        ensemble = TestEnsemble.start(directory.resolve("storage"));
    }

    @AfterAll
    static void stop() {
        ensemble.close();
    }

    private ZooKeeperRegistry startRegistry(String file, RecordingListener listener) throws Exception {
        return startRegistry(ensemble.connectString(), file, listener);
    }

    private ZooKeeperRegistry startRegistry(String servers, String file, RecordingListener listener) throws Exception {
        ZooKeeperRegistry registry = ZooKeeperRegistry.start(
                servers, SESSION_MILLIS, new SessionFile(directory.resolve("session-" + file), "lock"));
        registries.add(registry);
        registry.listen(listener);
        return registry;
    }

    private void registerBoth(ZooKeeperRegistry registry, ZooKeeperRegistry other) throws Exception {
        registry.register(node("a", 1));
        other.register(node("b", 1));
        listener.await(view -> view.nodes().size() == 2);
        otherListener.await(view -> view.nodes().size() == 2);
    }

    @AfterEach
    void close() {
        registries.forEach(ZooKeeperRegistry::close);
    }

    @Test
    void propagatesClaimsAndReleasesToOtherNodes() throws Exception {
        ZooKeeperRegistry registry = startRegistry("a", listener);
        ZooKeeperRegistry other = startRegistry("b", otherListener);
        registerBoth(registry, other);
        assertThat(claim(registry, listener, "segments-0")).isTrue();
        otherListener.await(view -> view.owners().equals(Map.of("segments-0", "a")));
        assertThat(claim(other, otherListener, "segments-0")).isFalse();
        assertThat(otherListener.view().ownerOf("segments-0")).contains(node("a", 1));
        CompletableFuture<Void> released = new CompletableFuture<>();
        registry.release(listener.view().session(), "segments-0", () -> released.complete(null));
        released.get();
        otherListener.await(view -> view.owners().isEmpty());
        assertThat(claim(other, otherListener, "segments-0")).isTrue();
    }

    @Test
    void publishesFaultsWhileSessionFileIsBlocked() throws Exception {
        // Opening a named pipe blocks like a hung disk.
        Path pipe = directory.resolve("session-hung");
        assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor())
                .isZero();
        // With several servers, the client uses the shorter timeouts.
        ZooKeeperRegistry registry =
                startRegistry(ensemble.connectString() + "," + ensemble.connectString(), "hung", listener);
        registerBoth(registry, startRegistry("b", otherListener));

        registry.reject(Set.of(), Set.of("disk"));
        otherListener.await(view -> view.nodes().containsValue(node("a", 1).withFaults(Set.of("disk"))));
        assertThat(Files.readAllLines(pipe)).hasSize(1);
    }

    @Test
    void storesAssignmentByCompareAndSetAndReplacesInvalidOne() throws Exception {
        ZooKeeperRegistry registry = startRegistry("a", listener);
        registerBoth(registry, startRegistry("b", otherListener));
        registry.store(assignedTo("a", -1));
        registry.store(assignedTo("b", 0));
        registry.store(assignedTo("stale", 0));
        registry.store(assignedTo("c", 1));
        otherListener.await(view -> view.assignment().equals(assignedTo("c", 2)));
        overwrite(RegistryPaths.ASSIGNMENT, "{");
        otherListener.await(view -> view.assignment().equals(PartitionAssignment.empty(3)));
        registry.store(assignedTo("d", 3));
        otherListener.await(view -> view.assignment().equals(assignedTo("d", 4)));

        RecordingListener late = new RecordingListener();
        startRegistry("c", late);
        late.await(view -> true);
        assertThat(late.view().assignment()).isEqualTo(assignedTo("d", 4));
    }

    @Test
    void restoresFieldsThatOlderVersionDroppedFromRegistration() throws Exception {
        ZooKeeperRegistry registry = startRegistry("a", listener);
        startRegistry("b", otherListener).register(node("b", 1));
        registry.register(newerNode("a", 1));
        listener.await(view -> view.nodes().size() == 2);
        overwrite(RegistryPaths.node("a"), node("a", 2).toJson().encode());
        listener.await(view -> view.nodes().containsValue(node("a", 2)));
        registry.reject(Set.of(), Set.of());
        otherListener.await(view -> view.nodes().containsValue(newerNode("a", 2)));
    }

    @ParameterizedTest
    @CsvSource({
        "empty, logs, true",
        "starting, logs nodes, true",
        "current, logs nodes sessions logs/segments-0, true",
        "rebuilt, logs logs/segments-0, true",
        "restarted, logs logs/segments-0 nodes sessions, true",
        "older, logs nodes logs/segments-0, false",
        "upgraded, logs nodes logs/segments-0 sessions, false"
    })
    void rejectsOnlyClustersCreatedBeforeBaseline(String cluster, String znodes, boolean isSupported) throws Exception {
        String root = "/" + cluster + RegistryPaths.ROOT;
        List<String> paths = new ArrayList<>(List.of("/" + cluster, root));
        List.of(znodes.split(" ", -1)).forEach(name -> paths.add(root + "/" + name));
        ZooKeeper client = new ZooKeeper(ensemble.connectString(), SESSION_MILLIS, event -> {});
        try {
            for (String path : paths) {
                client.create(path, new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
            }
        } finally {
            client.close();
        }
        try (ClusterAdmin admin = ClusterAdmin.connect(ensemble.connectString() + "/" + cluster, SESSION_MILLIS)) {
            if (isSupported) {
                admin.verifyBaseline();
            } else {
                assertThatThrownBy(admin::verifyBaseline).hasMessageContainingAll("before 0.3.0", "headrace mirror");
            }
        }
    }

    private static PartitionAssignment assignedTo(String node, int version) {
        return new PartitionAssignment(version, Map.of("segments-0", node), Map.of(), Map.of(), List.of());
    }

    private static void overwrite(String path, String text) throws Exception {
        ZooKeeper client = new ZooKeeper(ensemble.connectString(), SESSION_MILLIS, event -> {});
        try {
            client.setData(path, text.getBytes(StandardCharsets.UTF_8), -1);
        } finally {
            client.close();
        }
    }

    @Test
    void removesNodeAndClaimsWhenSessionCloses() throws Exception {
        ZooKeeperRegistry registry = startRegistry("a", listener);
        ZooKeeperRegistry other = startRegistry("b", otherListener);
        registerBoth(registry, other);
        assertThat(claim(registry, listener, "segments-1")).isTrue();
        registry.close();
        otherListener.await(view -> view.nodes().size() == 1 && view.owners().isEmpty());
    }

    /** The previous owner misses the response to its release and retries it. */
    @Test
    void doesNotReleasePartitionClaimedByAnotherNode() throws Exception {
        try (LossyProxy proxy = LossyProxy.to(ensemble.connectString())) {
            ZooKeeperRegistry registry = startRegistry(proxy.address(), "a", listener);
            ZooKeeperRegistry other = startRegistry("b", otherListener);
            registerBoth(registry, other);
            assertThat(claim(registry, listener, "segments-4")).isTrue();
            otherListener.await(view -> view.owners().containsKey("segments-4"));
            proxy.dropNext(LossyProxy.Loss.RESPONSE);
            CompletableFuture<Void> released = new CompletableFuture<>();
            registry.release(listener.view().session(), "segments-4", () -> released.complete(null));
            otherListener.await(view -> !view.owners().containsKey("segments-4"));
            assertThat(claim(other, otherListener, "segments-4")).isTrue();
            released.get();
            try (ClusterAdmin admin = ClusterAdmin.connect(ensemble.connectString(), SESSION_MILLIS)) {
                assertThat(admin.view().owners()).containsExactly(Map.entry("segments-4", "b"));
            }
            registry.close();
        }
    }

    @Test
    void reportsExpiryAndStartsNewSession() throws Exception {
        ZooKeeperRegistry registry = startRegistry("a", listener);
        ZooKeeperRegistry other = startRegistry("b", otherListener);
        registerBoth(registry, other);
        assertThat(claim(registry, listener, "segments-2")).isTrue();
        otherListener.await(view -> view.owners().containsKey("segments-2"));
        long session = listener.view().session();
        // Simulate a restart of the node with the same ID.
        new SessionFile(directory.resolve("session-a"), "lock")
                .closePreviousSession(ensemble.connectString(), SESSION_MILLIS);
        listener.await(view -> view.session() > session && view.nodes().size() == 2);
        assertThat(listener.lostSessions).isEqualTo(1);
        assertThat(registry.replaced()).isNotDone();
        otherListener.await(view -> view.nodes().size() == 2 && !view.owners().containsKey("segments-2"));
        CompletableFuture<Boolean> late = new CompletableFuture<>();
        registry.claim(session, "segments-2", late::complete);
        assertThat(late.get()).as("claim in an expired session").isFalse();
        assertThat(claim(other, otherListener, "segments-2")).isTrue();
        CompletableFuture<Void> released = new CompletableFuture<>();
        registry.release(session, "segments-2", () -> released.complete(null));
        released.get();
        assertThat(claim(registry, listener, "segments-2"))
                .as("claim while the other node still owns the partition")
                .isFalse();
    }

    @Test
    void reportsReplacementByAnotherProcess() throws Exception {
        try (LossyProxy proxy = LossyProxy.to(ensemble.connectString())) {
            ZooKeeperRegistry original = startRegistry(proxy.address(), "a", listener);
            original.register(node("a", 1));
            original.registered().toCompletableFuture().get();
            proxy.block();
            ZooKeeperRegistry copy = startRegistry("copy", otherListener);
            copy.register(node("a", 1));
            copy.registered().toCompletableFuture().get();

            proxy.unblock();
            original.replaced().toCompletableFuture().get();
            assertThat(copy.replaced()).isNotDone();
            original.close();
        }
    }

    @Test
    void evictsOnlyTheGivenIncarnation() throws Exception {
        ZooKeeperRegistry registry = startRegistry("a", listener);
        ZooKeeperRegistry other = startRegistry("b", otherListener);
        registerBoth(registry, other);
        assertThat(claim(registry, listener, "segments-0")).isTrue();
        assertThat(claim(other, otherListener, "segments-1")).isTrue();
        long first = otherListener.view().incarnationOf("a");

        other.evict("a", first);
        listener.await(view -> view.nodes().containsKey("a") && view.incarnationOf("a") != first);
        assertThat(listener.view().owners()).containsExactly(Map.entry("segments-1", "b"));

        assertThat(claim(registry, listener, "segments-0")).isTrue();
        other.evict("a", first);
        // An eviction takes four sequential requests.
        for (int i = 2; i < 6; i++) {
            assertThat(claim(other, otherListener, "segments-" + i)).isTrue();
        }
        assertThat(claim(other, otherListener, "segments-0")).isFalse();
        assertThat(listener.lostSessions).isEqualTo(1);
    }

    @Test
    void ignoresReleaseByNodeThatMissedItsEviction() throws Exception {
        try (LossyProxy proxy = LossyProxy.to(ensemble.connectString())) {
            ZooKeeperRegistry registry = startRegistry(proxy.address(), "a", listener);
            ZooKeeperRegistry other = startRegistry("b", otherListener);
            registerBoth(registry, other);
            assertThat(claim(registry, listener, "segments-0")).isTrue();
            long session = listener.view().session();

            proxy.block();
            other.evict("a", otherListener.view().incarnationOf("a"));
            otherListener.await(
                    view -> view.nodes().size() == 1 && view.owners().isEmpty());
            assertThat(claim(other, otherListener, "segments-0")).isTrue();
            CompletableFuture<Void> released = new CompletableFuture<>();
            registry.release(session, "segments-0", () -> released.complete(null));
            proxy.unblock();

            released.get();
            listener.await(view -> view.session() > session && view.nodes().size() == 2);
            assertThat(listener.view().owners()).containsExactly(Map.entry("segments-0", "b"));
            registry.close();
        }
    }

    @Test
    void delaysRegistrationWhileNodeIdIsInUse() throws Exception {
        ZooKeeperRegistry registry = startRegistry("a", listener);
        registry.register(node("a", 1));
        registry.registered().toCompletableFuture().get();
        ZooKeeperRegistry other = startRegistry("elsewhere", otherListener);
        otherListener.await(view -> view.nodes().containsKey("a"));
        other.register(node("a", 1));
        assertThat(claim(other, otherListener, "segments-3")).isTrue();
        assertThat(other.registered().toCompletableFuture()).isNotDone();
        registry.close();
        other.registered().toCompletableFuture().get();
    }

    @Test
    void holdsMaintenanceLockUntilConnectionCloses() throws Exception {
        registerBoth(startRegistry("a", listener), startRegistry("b", otherListener));
        try (ClusterAdmin second = ClusterAdmin.connect(ensemble.connectString(), SESSION_MILLIS)) {
            try (ClusterAdmin first = ClusterAdmin.connect(ensemble.connectString(), SESSION_MILLIS)) {
                assertThat(first.tryLockMaintenance()).isTrue();
                assertThat(second.tryLockMaintenance()).isFalse();
            }
            assertThat(second.tryLockMaintenance()).isTrue();
        }
    }

    @Test
    void letsAdminReadViewAndSetWeight() throws Exception {
        ZooKeeperRegistry registry = startRegistry("a", listener);
        ZooKeeperRegistry other = startRegistry("b", otherListener);
        registerBoth(registry, other);
        assertThat(claim(registry, listener, "streams-0")).isTrue();
        try (ClusterAdmin admin = ClusterAdmin.connect(ensemble.connectString(), SESSION_MILLIS)) {
            assertThat(admin.view().nodes()).containsOnlyKeys("a", "b");
            assertThat(admin.view().owners()).containsExactly(Map.entry("streams-0", "a"));
            assertThat(admin.setWeight("a", 0)).isTrue();
            otherListener.await(view -> node("a", 0).equals(view.nodes().get("a")));
            assertThat(admin.setWeight("nobody", 0)).isFalse();
        }
    }

    /** The node may not have received its new weight yet. */
    @Test
    void preservesWeightWhenRejectingPartitions() throws Exception {
        ZooKeeperRegistry registry = startRegistry("a", listener);
        ZooKeeperRegistry other = startRegistry("b", otherListener);
        registerBoth(registry, other);
        try (ClusterAdmin admin = ClusterAdmin.connect(ensemble.connectString(), SESSION_MILLIS)) {
            assertThat(admin.setWeight("a", 3)).isTrue();
        }
        registry.reject(Set.of("segments-0"), Set.of());
        NodeInfo expected = node("a", 3).withRejected(Set.of("segments-0"));
        otherListener.await(view -> expected.equals(view.nodes().get("a")));
    }

    /** Connection loss is more common than session expiry. */
    @Test
    void preservesOperatorChangesAfterReconnect() throws Exception {
        try (LossyProxy proxy = LossyProxy.to(ensemble.connectString());
                ClusterAdmin admin = ClusterAdmin.connect(ensemble.connectString(), SESSION_MILLIS)) {
            ZooKeeperRegistry registry = startRegistry(proxy.address(), "a", listener);
            ZooKeeperRegistry other = startRegistry("b", otherListener);
            registerBoth(registry, other);
            proxy.block();
            assertThat(admin.setWeight("a", 0)).isTrue();
            proxy.unblock();
            listener.await(view -> node("a", 0).equals(view.nodes().get("a")));
            // Rewriting the old weight would take three sequential requests, the first of which would already have been
            // sent.
            for (String partition : List.of("segments-5", "segments-6", "segments-7")) {
                assertThat(claim(registry, listener, partition)).isTrue();
            }
            assertThat(admin.view().nodes()).containsEntry("a", node("a", 0));

            proxy.dropNext(LossyProxy.Loss.REQUEST);
            registry.register(node("a", 2));
            otherListener.await(view -> node("a", 2).equals(view.nodes().get("a")));
            registry.close();
        }
    }

    @Test
    void keepsMetadataAndStorageOfFirstNode() throws Exception {
        ClusterMetadata first = metadata("first", 4);
        try (ClusterAdmin admin = ClusterAdmin.connect(ensemble.connectString(), SESSION_MILLIS)) {
            assertThat(admin.metadata()).isEmpty();
            assertThat(admin.getOrCreateMetadata(first)).isEqualTo(first);
            assertThat(admin.getOrCreateMetadata(metadata("second", 8))).isEqualTo(first);
            assertThat(admin.metadata()).contains(first);
            admin.verifyStorage("shared");
            admin.verifyStorage("shared");
            assertThatThrownBy(() -> admin.verifyStorage("unmounted"))
                    .isInstanceOf(ClusterException.class)
                    .hasMessageContainingAll("unmounted", "shared");
        }
    }

    @Test
    void reportsStoppedBookieAsMissing() throws Exception {
        try (ClusterAdmin admin = ClusterAdmin.connect(ensemble.connectString(), SESSION_MILLIS)) {
            try (BookieMember bookie = ensemble.startBookie(directory.resolve("bookie"))) {
                assertThat(bookie).isNotNull();
                assertThat(admin.missingBookies()).isEmpty();
            }
            assertThat(admin.missingBookies()).hasSize(1);
        }
    }

    @Test
    void namesUnreachableEnsembleInError() {
        assertThatThrownBy(() -> ClusterAdmin.connect("127.0.0.1:1", 300))
                .isInstanceOf(ClusterException.class)
                .hasMessageContaining("127.0.0.1:1");
    }

    private static ClusterMetadata metadata(String id, int partitions) {
        List<Integer> table =
                Arrays.stream(PartitionRouter.evenTable(partitions)).boxed().toList();
        return new ClusterMetadata(id, table, table);
    }

    private static boolean claim(ZooKeeperRegistry registry, RecordingListener listener, String partition)
            throws Exception {
        CompletableFuture<Boolean> claimed = new CompletableFuture<>();
        registry.claim(listener.view().session(), partition, claimed::complete);
        return claimed.get(HANG_SECONDS, TimeUnit.SECONDS);
    }

    /** Records registry notifications. */
    private static final class RecordingListener implements ClusterRegistry.Listener {
        private @Nullable ClusterView view;
        private int lostSessions;

        @Override
        public synchronized void onViewChanged(ClusterView newView) {
            view = newView;
            notifyAll();
        }

        @Override
        public synchronized void onSessionLost() {
            lostSessions++;
            view = null;
        }

        synchronized ClusterView view() {
            ClusterView current = view;
            if (current == null) {
                throw new IllegalStateException("no view has been received yet");
            }
            return current;
        }

        /** Waits for a matching view. Bounded only by the test timeout. */
        synchronized void await(Predicate<ClusterView> condition) throws InterruptedException {
            while (view == null || !condition.test(view)) {
                wait();
            }
        }
    }
}
