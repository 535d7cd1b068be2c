/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import static io.headrace.verticles.cluster.NodeInfoFixtures.node;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.platform.ConnectErrorMessages;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import io.headrace.testkit.runner.TestTier;
import io.headrace.verticles.host.FeatureLevel;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Simulates the detectors of a cluster on a network that reorders messages. Each node starts with one partition. */
final class FailureDetectorTest {
    private static final int MAX_WAIT_TICKS = 32;

    /** One missed ping, followed by a connection attempt that times out. */
    private static final long DETECTION_TICKS = 2 + FailureDetector.FAILING_TICKS;

    private enum Link {
        UP,
        /** The kernel accepts connections for a paused process. */
        PAUSED,
        /** Only established connections work. */
        FILTERED,
        SILENT,
        REFUSING
    }

    private final Random random = new Random(1);
    private final Map<String, FailureDetector> detectors = new TreeMap<>();
    private final Map<String, NodeInfo> nodes = new HashMap<>();
    private final Map<String, String> owners = new HashMap<>();
    private final Map<String, Long> incarnations = new HashMap<>();
    private final List<Runnable> inFlight = new ArrayList<>();
    private final Map<Long, List<Runnable>> timers = new HashMap<>();
    private final List<String> evicted = new ArrayList<>();
    private BiFunction<String, String, Link> links = (from, to) -> Link.UP;
    private boolean hasQuorum = true;
    private long now;
    private int pings;

    static IntStream clusterSizes() {
        return IntStream.of(3, 4, TestTier.size(12, 30, 30));
    }

    @ParameterizedTest
    @MethodSource("clusterSizes")
    @Tag("scaled")
    void evictsKilledNodeAfterOneMissedPing(int size) {
        start(size);
        for (String victim : List.copyOf(detectors.keySet())) {
            detectors.remove(victim);
            run(2 + (size - 2) / FailureDetector.MAX_PINGS_PER_TICK);
            assertThat(evicted).containsExactly(victim);
            evicted.clear();
            join(victim);
            run(1);
            assertThat(view().unreachable()).isEmpty();
        }
    }

    @Test
    void evictsTwoOfFiveNodes() {
        start(5);
        detectors.remove("n1");
        detectors.remove("n2");
        run(2);

        assertThat(evicted).containsExactlyInAnyOrder("n1", "n2");
    }

    @Test
    void evictsVanishedNodeOnceConnectionAttemptsTimeOut() {
        start(3);
        links = (from, to) -> from.equals("n1") || to.equals("n1") ? Link.SILENT : Link.UP;
        run(FailureDetector.FAILING_TICKS);
        assertThat(evicted).isEmpty();
        run(DETECTION_TICKS - FailureDetector.FAILING_TICKS);
        assertThat(evicted).containsExactly("n1");
    }

    @Test
    void evictsAfterElection() {
        start(3);
        hasQuorum = false;
        detectors.remove("n1");
        run(20);
        hasQuorum = true;
        run(1);

        assertThat(evicted).containsExactly("n1");
    }

    @ParameterizedTest
    @EnumSource(names = {"FILTERED", "SILENT", "REFUSING"})
    void excludesRejoinedNodeUntilItIsReached(Link fault) {
        start(3);
        setLinksTo("n1", fault);
        run(FailureDetector.PINGS_PER_PROBE + DETECTION_TICKS);
        assertThat(evicted).containsExactly("n1");

        register("n1");
        for (long tick = 0; tick < 2 * FailureDetector.RETENTION_TICKS; tick++) {
            assertThat(AssignmentPlanner.eligible(view()))
                    .extracting(NodeInfo::id)
                    .containsExactly("n0", "n2");
            run(1);
        }
        assertThat(evicted).containsExactly("n1");
        setLinksTo("n1", Link.UP);
        run(FailureDetector.PINGS_PER_PROBE + DETECTION_TICKS);
        assertThat(AssignmentPlanner.eligible(view())).hasSize(3);
    }

    @Test
    void forgetsDepartedNode() {
        start(3);
        detectors.remove("n1");
        run(FailureDetector.RETENTION_TICKS + 5);

        assertThat(nodes.values()).allMatch(node -> node.unreachable().isEmpty());
    }

    @Test
    void sendsBoundedNumberOfPingsPerNode() {
        start(40);

        assertThat(pings).isLessThanOrEqualTo(40 * FailureDetector.MAX_PINGS_PER_TICK);
    }

    @Test
    void keepsPausedNode() {
        start(3);
        setLinksTo("n1", Link.PAUSED);
        run(100);

        assertThat(evicted).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"SILENT", "REFUSING"})
    void keepsBothEndsOfBrokenLink(Link fault) {
        start(3);
        links = (from, to) -> !from.equals("n2") && !to.equals("n2") ? fault : Link.UP;
        run(100);

        assertThat(detector("n0").failures()).containsOnlyKeys("n1");
        assertThat(evicted).isEmpty();
        assertThat(view().unreachable()).isEmpty();
    }

    @Test
    void routesAroundLinkWhileItIsBrokenInEitherDirection() {
        start(3);
        links = (from, to) -> from.equals("n0") && to.equals("n1") ? Link.SILENT : Link.UP;
        run(100);
        assertThat(view().nextHop("n0", "n1")).isEqualTo("n2");
        assertThat(view().nextHop("n1", "n0")).isEqualTo("n2");
        assertThat(view().nextHop("n2", "n1")).isEqualTo("n1");

        assertThat(detectors.keySet())
                .filteredOn(id -> detector(id).hasBrokenLink())
                .containsExactly("n0");

        links = (from, to) -> Link.UP;
        run(100);
        assertThat(view().nextHop("n0", "n1")).isEqualTo("n1");
        assertThat(detector("n0").hasBrokenLink()).isFalse();
    }

    /** Both sides of the split reach ZooKeeper. */
    @Test
    @Seeded
    void neverEvictsMajority() {
        Seeds.run(10, 100, seed -> {
            FailureDetectorTest cluster = new FailureDetectorTest();
            cluster.random.setSeed(seed);
            int size = 2 + cluster.random.nextInt(7);
            cluster.start(size);
            Set<String> minority = new HashSet<>();
            IntStream.range(0, size / 2).forEach(i -> minority.add("n" + cluster.random.nextInt(size)));
            Link fault = cluster.random.nextBoolean() ? Link.SILENT : Link.REFUSING;
            cluster.links = (from, to) -> minority.contains(from) == minority.contains(to) ? Link.UP : fault;
            cluster.run(3 * DETECTION_TICKS);

            assertThat(cluster.evicted)
                    .containsExactlyInAnyOrderElementsOf(2 * minority.size() < size ? minority : Set.of());
        });
    }

    @Test
    void excludesNoNodeIfAllAreUnreachable() {
        start(3);
        links = (from, to) -> Link.SILENT;
        run(100);

        assertThat(evicted).isEmpty();
        assertThat(view().unreachable()).isEmpty();
    }

    /** The attempts to connect to one node were sent just before the network returned. */
    @Test
    void keepsNodeThatIsReachedLastAfterSharedFault() {
        start(3);
        links = (from, to) -> Link.REFUSING;
        run(10);
        links = (from, to) -> to.equals("n2") ? Link.SILENT : Link.REFUSING;
        run(1);
        links = (from, to) -> Link.UP;
        run(3 * DETECTION_TICKS);

        assertThat(evicted).isEmpty();
    }

    @Test
    void hasNoVerdictDuringUpgrade() {
        start(3);
        nodes.put("n1", NodeInfo.fromJson(node("n1", 1).toJson().put("level", FeatureLevel.PREVIOUS.number())));
        publishView();
        setLinksTo("n1", Link.REFUSING);
        run(10);

        assertThat(evicted).isEmpty();
    }

    @Test
    void doesNotReportDrainedNodeDuringShutdown() {
        start(3);
        nodes.put("n1", node("n1", 0));
        owners.remove("n1");
        publishView();
        detectors.remove("n1");
        run(FailureDetector.FAILING_TICKS - 1);

        assertThat(detector("n0").failures()).isEmpty();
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
    void waitsForVanishedNodeUntilItIsEvicted() {
        start(3);
        setLinksTo("n1", Link.SILENT);
        CompletableFuture<Void> waiter = await("n1");
        run(FailureDetector.FAILING_TICKS - 1);
        assertThat(waiter).isNotDone();
        run(DETECTION_TICKS);
        assertThat(waiter).isDone();
    }

    @Test
    void waitsOnlyOnceForSilentNodeThatKeepsItsSession() {
        start(10);
        setLinksTo("n7", Link.PAUSED);
        CompletableFuture<Void> waiter = await("n7");
        run(MAX_WAIT_TICKS - 1);
        assertThat(waiter).isNotDone();
        run(1);
        assertThat(waiter).isDone();
        assertThat(await("n7")).isDone();

        setLinksTo("n7", Link.UP);
        run(MAX_WAIT_TICKS);
        assertThat(await("n7")).as("after the node has responded again").isNotDone();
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
        register(id);
        deliver();
        owners.put(id, id);
        publishView();
    }

    private void register(String id) {
        nodes.put(id, node(id, 1));
        incarnations.put(id, random.nextLong());
        publishView();
    }

    private ClusterView view() {
        return new ClusterView(1, nodes, owners, incarnations, PartitionAssignment.NONE);
    }

    private void publishView() {
        ClusterView view = view();
        detectors.values().forEach(detector -> detector.onViewChanged(view));
    }

    private void run(long ticks) {
        for (long i = 0; i < ticks; i++) {
            detectors.values().forEach(FailureDetector::tick);
            deliver();
            inFlight.addAll(timers.getOrDefault(now++, List.of()));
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
            String hop = view().nextHop(self, node);
            if (delivers(hop) && (hop.equals(node) || new SimulatedTransport(hop).delivers(node))) {
                inFlight.add(onResponse);
            }
        }

        private boolean delivers(String node) {
            return linkTo(node) == Link.UP || linkTo(node) == Link.FILTERED;
        }

        @Override
        public void probe(NodeInfo node, Consumer<Optional<String>> onResult) {
            switch (linkTo(node.id())) {
                case UP, PAUSED -> inFlight.add(() -> onResult.accept(Optional.empty()));
                case REFUSING -> inFlight.add(() -> onResult.accept(Optional.of(ConnectErrorMessages.REFUSED)));
                case FILTERED, SILENT ->
                    timers.computeIfAbsent(now + FailureDetector.FAILING_TICKS, tick -> new ArrayList<>())
                            .add(() -> onResult.accept(Optional.of("timed out")));
            }
        }

        @Override
        public void report(Set<String> unreachable) {
            inFlight.add(() -> {
                if (hasQuorum) {
                    nodes.computeIfPresent(self, (id, node) -> node.withUnreachable(unreachable));
                    publishView();
                }
            });
        }

        @Override
        public void evict(String node, long incarnation) {
            inFlight.add(() -> {
                if (hasQuorum && incarnations.remove(node, incarnation)) {
                    nodes.remove(node);
                    owners.remove(node);
                    evicted.add(node);
                    publishView();
                }
            });
        }
    }
}
