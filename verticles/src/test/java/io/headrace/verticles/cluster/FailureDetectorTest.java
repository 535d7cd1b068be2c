/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import static io.headrace.verticles.cluster.NodeInfoFixtures.node;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.testkit.runner.TestTier;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Simulates the detectors of a cluster on a network that reorders messages. */
final class FailureDetectorTest {
    private static final int MAX_WAIT_TICKS = 32;

    private enum Link {
        UP,
        SILENT,
        REFUSING
    }

    private final Random random = new Random(1);
    private final Map<String, FailureDetector> detectors = new TreeMap<>();
    private final Map<String, NodeInfo> nodes = new HashMap<>();
    private final Map<String, Long> incarnations = new HashMap<>();
    private final List<Runnable> inFlight = new ArrayList<>();
    private final List<String> evicted = new ArrayList<>();
    private BiFunction<String, String, Link> links = (from, to) -> Link.UP;
    private int pings;

    static IntStream clusterSizes() {
        return IntStream.of(3, 4, TestTier.size(20, 100, 100));
    }

    @ParameterizedTest
    @MethodSource("clusterSizes")
    @Tag("scaled")
    void evictsKilledNodeWithinTwoTicks(int size) {
        start(size);
        for (String victim : List.copyOf(detectors.keySet())) {
            detectors.remove(victim);
            run(2);
            assertThat(evicted).containsExactly(victim);
            evicted.clear();
            join(victim);
            run(1);
        }
    }

    @Test
    void evictsTwoAdjacentNodes() {
        start(6);
        detectors.remove("n1");
        detectors.remove("n2");
        run(2);

        assertThat(evicted).containsExactlyInAnyOrder("n1", "n2");
    }

    @Test
    void sendsConstantNumberOfPingsPerNode() {
        start(100);

        assertThat(pings).isEqualTo(100 * FailureDetector.OBSERVERS);
    }

    @Test
    void keepsSilentNode() {
        start(3);
        setLinksTo("n1", Link.SILENT);
        run(100);

        assertThat(evicted).isEmpty();
    }

    @Test
    void keepsNodeThatRefusesOneObserverAtATime() {
        start(3);
        for (String observer : List.of("n0", "n2")) {
            links = (from, to) -> from.equals(observer) && to.equals("n1") ? Link.REFUSING : Link.UP;
            run(10);
            setLinksTo("n1", Link.UP);
            run(FailureDetector.SUSPICION_TICKS);
        }

        assertThat(evicted).isEmpty();
    }

    @Test
    void keepsNodeThatWasNeverReachable() {
        setLinksTo("n1", Link.REFUSING);
        start(3);
        run(100);

        assertThat(evicted).isEmpty();
    }

    @Test
    void keepsDrainedNodeDuringShutdown() {
        start(3);
        nodes.put("n1", node("n1", 0));
        publishView();
        detectors.remove("n1");
        run(10);

        assertThat(evicted).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 10})
    void evictsFlappingNodeOncePerMinute(int size) {
        start(size);
        for (long tick = 0; tick < 3 * FailureDetector.EVICTION_INTERVAL_TICKS; tick += 8) {
            setLinksTo("n1", Link.REFUSING);
            run(4);
            setLinksTo("n1", Link.UP);
            if (!nodes.containsKey("n1")) {
                join("n1");
            }
            run(4);
        }

        assertThat(evicted).containsExactly("n1", "n1", "n1");
    }

    @Test
    void sharesOnePingBetweenWaiters() {
        start(10);
        pings = 0;
        List<CompletableFuture<Void>> waiters = List.of(await("n7"), await("n7"));
        assertThat(waiters).noneMatch(CompletableFuture::isDone);
        deliver();

        assertThat(waiters).allMatch(CompletableFuture::isDone);
        assertThat(pings).isEqualTo(1);
    }

    @Test
    void waitsForKilledNodeUntilItIsEvicted() {
        start(10);
        detectors.remove("n7");
        CompletableFuture<Void> waiter = await("n7");
        run(1);
        assertThat(waiter).isNotDone();
        run(1);
        assertThat(waiter).isDone();
    }

    @Test
    void waitsOnlyOnceForUnreachableNodeThatKeepsItsSession() {
        start(10);
        setLinksTo("n7", Link.SILENT);
        CompletableFuture<Void> waiter = await("n7");
        run(MAX_WAIT_TICKS - 1);
        assertThat(waiter).isNotDone();
        run(1);
        assertThat(waiter).isDone();
        assertThat(await("n7")).isDone();

        setLinksTo("n7", Link.UP);
        run(MAX_WAIT_TICKS);
        assertThat(await("n7")).as("after the node was reachable again").isNotDone();
    }

    @Test
    void releasesWaitersOnSessionLoss() {
        start(3);
        CompletableFuture<Void> waiter = await("n1");
        detector("n0").onSessionLost();

        assertThat(waiter).isDone();
    }

    private CompletableFuture<Void> await(String node) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        detector("n0").awaitResponse(node, () -> done.complete(null));
        return done;
    }

    private FailureDetector detector(String node) {
        return Objects.requireNonNull(detectors.get(node));
    }

    private void setLinksTo(String node, Link state) {
        links = (from, to) -> to.equals(node) ? state : Link.UP;
    }

    private void start(int size) {
        for (int i = 0; i < size; i++) {
            join("n" + i);
        }
        run(1);
    }

    private void join(String id) {
        detectors.put(
                id, new FailureDetector(id, MAX_WAIT_TICKS * FailureDetector.TICK_MILLIS, new SimulatedTransport(id)));
        nodes.put(id, node(id, 1));
        incarnations.put(id, random.nextLong());
        publishView();
    }

    private void publishView() {
        ClusterView view = new ClusterView(1, nodes, Map.of(), incarnations, PartitionAssignment.NONE);
        detectors.values().forEach(detector -> detector.onViewChanged(view));
    }

    private void run(long ticks) {
        for (long i = 0; i < ticks; i++) {
            detectors.values().forEach(FailureDetector::tick);
            deliver();
        }
    }

    private void deliver() {
        while (!inFlight.isEmpty()) {
            inFlight.remove(random.nextInt(inFlight.size())).run();
        }
    }

    private final class SimulatedTransport implements FailureDetector.Transport {
        private final String self;

        SimulatedTransport(String self) {
            this.self = self;
        }

        private Link linkTo(String node) {
            return detectors.containsKey(node) ? links.apply(self, node) : Link.REFUSING;
        }

        @Override
        public void ping(String node, Runnable onResponse) {
            pings++;
            if (linkTo(node) == Link.UP) {
                inFlight.add(onResponse);
            }
        }

        @Override
        public void probe(NodeInfo node, Consumer<Boolean> onResult) {
            inFlight.add(() -> onResult.accept(linkTo(node.id()) == Link.REFUSING));
        }

        @Override
        public void sendSuspicion(String observer, String node, long incarnation) {
            if (linkTo(observer) == Link.UP) {
                inFlight.add(() -> detector(observer).onSuspicion(node, incarnation));
            }
        }

        @Override
        public void evict(String node, long incarnation) {
            inFlight.add(() -> {
                if (incarnations.remove(node, incarnation)) {
                    nodes.remove(node);
                    evicted.add(node);
                    publishView();
                }
            });
        }
    }
}
