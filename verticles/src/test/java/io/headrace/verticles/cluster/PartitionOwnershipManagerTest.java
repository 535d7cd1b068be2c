/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import static io.headrace.verticles.cluster.NodeInfoFixtures.node;
import static io.headrace.verticles.cluster.NodeInfoFixtures.partitions;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.partition.Loop;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Simulates several nodes with an in-memory registry. Each event is one step, and the seed determines the order of
 * steps.
 */
final class PartitionOwnershipManagerTest {
    private static final int STEPS = 400;
    private static final List<String> SEGMENTS = partitions("segments", 7);
    private static final List<String> STREAMS = partitions("streams", 2);

    @Test
    @Seeded
    void convergesWithSingleLiveOwnerUnderRandomFaults() {
        Seeds.run(6, 60, seed -> {
            ClusterSimulation cluster = new ClusterSimulation(seed);
            for (int step = 0; step < STEPS; step++) {
                cluster.injectRandomEvent();
                cluster.step();
                cluster.checkInvariants();
            }
            cluster.settle();
        });
    }

    @Test
    @Tag("long")
    void growsFromThreeToOneHundredNodesAndSurvivesFailures() {
        ClusterSimulation cluster = new ClusterSimulation(1, partitions("segments", 256), partitions("streams", 16));
        for (int size : List.of(3, 6, 30, 100)) {
            while (cluster.members.size() < size) {
                cluster.startNode("node-" + cluster.members.size());
            }
            cluster.settle();
            assertThat(cluster.members.values())
                    .allSatisfy(member -> assertThat(member.open.keySet())
                            .filteredOn(partition -> partition.startsWith("segments"))
                            .hasSizeBetween(256 / size, 256 / size + 1));
        }
        cluster.members.values().stream().limit(5).forEach(cluster::expire);
        cluster.settle();
    }

    @Test
    @Seeded
    void resumesAllPartitionsAfterZooKeeperOutage() {
        Seeds.run(6, 60, seed -> {
            ClusterSimulation cluster = ClusterSimulation.ofThreeNodes(seed);
            cluster.members.values().forEach(member -> member.openings = 0);
            cluster.graceTimers = new ArrayList<>();

            cluster.members.values().forEach(member -> cluster.endSession(member, () -> {}));
            cluster.run();
            assertThat(cluster.members.values()).allMatch(member -> member.open.isEmpty());
            for (String id : List.of("c", "a", "b")) {
                cluster.startNode(id);
                cluster.run();
            }
            cluster.graceTimers.forEach(Runnable::run);

            cluster.settle();
            assertThat(cluster.members.values()).allMatch(member -> member.openings == 0);
        });
    }

    @Test
    void takesOverFromNodeThatDoesNotReturnAfterZooKeeperOutage() {
        ClusterSimulation cluster = ClusterSimulation.ofThreeNodes(1);
        cluster.members.values().forEach(member -> cluster.endSession(member, () -> {}));
        cluster.run();
        Member a = cluster.startNode("a");
        cluster.run();
        assertThat(a.open).hasSize(SEGMENTS.size() + STREAMS.size());

        cluster.startNode("b");
        cluster.startNode("c");
        cluster.settle();
    }

    @Test
    void assignsNothingToUnreachableNodeAndReturnsItsShare() {
        ClusterSimulation cluster = ClusterSimulation.ofThreeNodes(1);
        Member b = cluster.members.get("b");
        int share = b.open.size();
        cluster.reportUnreachable("b");
        cluster.expire(b);
        cluster.run();
        assertThat(b.open).isEmpty();
        assertThat(b.suspended).isEmpty();
        assertThat(cluster.owners).hasSize(SEGMENTS.size() + STREAMS.size());

        cluster.settle();
        assertThat(b.open).hasSizeBetween(share - 1, share + 1);
    }

    @Test
    void releasesAllPartitionsOnShutdown() {
        ClusterSimulation cluster = new ClusterSimulation(1);
        Member a = cluster.startNode("a");
        cluster.settle();
        assertThat(a.open).hasSize(SEGMENTS.size() + STREAMS.size());
        a.failures = Integer.MAX_VALUE;
        a.manager.shutdown();
        cluster.run();
        assertThat(a.open).isEmpty();
        assertThat(cluster.owners).isEmpty();
    }

    @Test
    void limitsConcurrentHandovers() {
        ClusterSimulation cluster = new ClusterSimulation(1);
        Member a = cluster.startNode("a");
        cluster.settle();
        cluster.startNode("b");
        int before = a.open.size();
        a.closing = new ArrayList<>();
        cluster.run();
        assertThat(a.closing).hasSize(ClusterSimulation.MOVES);
        assertThat(a.open).hasSize(before);
        List<Runnable> held = a.closing;
        a.closing = null;
        held.forEach(Runnable::run);
        cluster.settle();
    }

    @Test
    void pausesHandoversUntilTheNextOwnerHasClaimed() {
        ClusterSimulation cluster = new ClusterSimulation(1);
        Member a = cluster.startNode("a");
        cluster.settle();
        int before = a.open.size();
        cluster.nodes.put("slow", node("slow", 1));
        cluster.publishView();
        cluster.run();
        assertThat(a.open).hasSize(before - ClusterSimulation.MOVES);
        cluster.startNode("slow");
        cluster.settle();
    }

    @Test
    void keepsServingUntilHandoverSucceeds() {
        ClusterSimulation cluster = new ClusterSimulation(1);
        Member a = cluster.startNode("a");
        cluster.settle();
        int before = a.open.size();
        a.failures = Integer.MAX_VALUE;
        cluster.startNode("b");
        for (int i = 0; i < 1_000; i++) {
            cluster.step();
            cluster.checkInvariants();
        }
        assertThat(a.open).hasSize(before);
        a.failures = 0;
        cluster.settle();
    }

    @Test
    void reassignsPartitionOnDiskFailureAndRetriesIfAllNodesFail() {
        ClusterSimulation cluster = new ClusterSimulation(1);
        Member a = cluster.startNode("a");
        Member b = cluster.startNode("b");
        cluster.settle();
        Set<String> others = new TreeSet<>(a.open.keySet());
        String broken = others.iterator().next();
        others.remove(broken);

        cluster.checkDiskFailures(a, Set.of(broken));
        for (int i = 0; i < 1_000; i++) {
            cluster.checkDiskFailures(a, Set.of());
        }
        assertThat(b.open).containsKey(broken);
        assertThat(a.open.keySet()).isEqualTo(others);

        cluster.checkDiskFailures(b, Set.of(broken));
        assertThat(a.open).containsKey(broken);
        cluster.checkDiskFailures(a, Set.of());
        int checks = 0;
        while (a.open.containsKey(broken) && checks < 1_000) {
            cluster.checkDiskFailures(a, Set.of(broken));
            cluster.checkDiskFailures(b, Set.of());
            checks++;
        }
        assertThat(checks).as("checks until the other node retries").isBetween(100, 999);
        assertThat(b.open).containsKey(broken);
    }

    @Test
    void keepsPartitionAfterSuccessfulRetry() {
        ClusterSimulation cluster = new ClusterSimulation(1);
        Member a = cluster.startNode("a");
        Member b = cluster.startNode("b");
        cluster.settle();
        String broken = a.open.keySet().iterator().next();
        cluster.checkDiskFailures(a, Set.of(broken));
        cluster.checkDiskFailures(b, Set.of(broken));
        cluster.checkDiskFailures(a, Set.of(broken));
        for (int i = 0; i < 1_000; i++) {
            cluster.checkDiskFailures(a, Set.of());
            cluster.checkDiskFailures(b, Set.of());
            assertThat(a.open).containsKey(broken);
        }
    }

    @ParameterizedTest
    @EnumSource(NodeFault.class)
    void evacuatesFaultyNodeWithoutCheckpointsAndReturnsItsPartitions(NodeFault fault) {
        ClusterSimulation cluster = ClusterSimulation.ofThreeNodes(1);
        Map<String, Session> before = Map.copyOf(cluster.owners);
        Member a = cluster.members.get("a");
        a.failures = Integer.MAX_VALUE;

        for (int wait : List.of(EvacuationPolicy.INITIAL_WAIT_SECONDS, 2 * EvacuationPolicy.INITIAL_WAIT_SECONDS)) {
            cluster.runWithFault(fault.graceSeconds(), fault, "a");
            assertThat(cluster.owners).isEqualTo(before);
            cluster.runWithFault(1, fault, "a");
            cluster.runWithFault(wait, fault);
            assertThat(a.open).isEmpty();
            assertThat(cluster.owners).hasSameSizeAs(before);
            cluster.runWithFault(1, fault);
            assertThat(cluster.owners).isEqualTo(before);
        }
    }

    @ParameterizedTest
    @EnumSource(NodeFault.class)
    void movesNothingIfNodesDetectSharedFaultAtDifferentTimes(NodeFault fault) {
        ClusterSimulation cluster = ClusterSimulation.ofThreeNodes(1);
        Map<String, Session> before = Map.copyOf(cluster.owners);

        for (String faulty : List.of("a", "a b c", "a b c", "b c", "")) {
            cluster.runWithFault(fault.graceSeconds() - 1, fault, faulty.split(" ", -1));
            assertThat(cluster.owners).isEqualTo(before);
        }
    }

    @Test
    @Seeded
    void returnsPartitionsToTheirLocalStateDuringStorageOutage() {
        Seeds.run(4, 20, seed -> {
            ClusterSimulation cluster = ClusterSimulation.ofThreeNodes(seed);
            Map<Member, Set<String>> local = new HashMap<>();
            cluster.members.values().forEach(member -> local.put(member, Set.copyOf(member.open.keySet())));

            cluster.members.values().forEach(cluster::expire);
            cluster.run();
            local.forEach((member, state) ->
                    member.manager.check(new NodeCondition(Set.of(NodeFault.STORAGE), Set.of(), state)));
            cluster.run();
            local.forEach((member, state) -> assertThat(member.open.keySet()).isEqualTo(state));
        });
    }

    /** The first node to return after all sessions were lost holds every partition, and its handovers hang. */
    @Test
    void releasesUnavailablePartitionsWhileHandoversWaitForStorage() {
        ClusterSimulation cluster = new ClusterSimulation(1);
        Member first = cluster.startNode("a");
        cluster.settle();
        first.isStorageHung = true;
        Member second = cluster.startNode("b");
        cluster.run();
        Set<String> foreign = new TreeSet<>(first.open.keySet());
        foreign.removeAll(first.hungDrains);

        first.manager.check(new NodeCondition(Set.of(NodeFault.STORAGE), Set.of(), first.hungDrains));
        second.manager.check(new NodeCondition(Set.of(NodeFault.STORAGE), Set.of(), foreign));
        cluster.run();

        assertThat(first.hungDrains).hasSize(ClusterSimulation.MOVES);
        assertThat(second.open.keySet()).isEqualTo(foreign);
    }

    /** The simulated nodes, registry and in-flight messages. */
    private static final class ClusterSimulation {
        static final int MOVES = 2;

        final Random random;
        final Map<String, Member> members = new TreeMap<>();
        final Map<String, NodeInfo> nodes = new TreeMap<>();
        /** The owning session of each partition. */
        final Map<String, Session> owners = new HashMap<>();

        long sessions;

        /** The held ends of grace periods; null if they are not held. */
        @Nullable
        List<Runnable> graceTimers;

        final ClusterPartitions partitions;
        PartitionAssignment assignment = PartitionAssignment.NONE;
        long nowMillis;

        ClusterSimulation(long seed) {
            this(seed, SEGMENTS, STREAMS);
        }

        ClusterSimulation(long seed, List<String> segments, List<String> streams) {
            partitions = new ClusterPartitions(segments, streams);
            random = new Random(seed);
        }

        static ClusterSimulation ofThreeNodes(long seed) {
            ClusterSimulation cluster = new ClusterSimulation(seed);
            List.of("a", "b", "c").forEach(cluster::startNode);
            cluster.settle();
            return cluster;
        }

        void runWithFault(int seconds, NodeFault fault, String... faulty) {
            for (int second = 0; second < seconds; second++) {
                members.forEach((id, member) -> member.check(List.of(faulty).contains(id) ? Set.of(fault) : Set.of()));
                run();
            }
        }

        Member startNode(String id) {
            Member member = members.computeIfAbsent(id, name -> new Member(this, name));
            member.session = new Session(member);
            nodes.put(id, node(id, 1));
            publishView();
            return member;
        }

        /** Expires a node's session. The node may be notified much later. */
        void expire(Member member) {
            endSession(member, () -> startNode(member.id));
        }

        void reportUnreachable(String victim) {
            nodes.replaceAll((id, node) -> node.withUnreachable(id.equals(victim) ? Set.of() : Set.of(victim)));
            publishView();
        }

        void endSession(Member member, Runnable onNotified) {
            Session session = member.session;
            if (session == null) {
                return;
            }
            member.session = null;
            session.alive = false;
            nodes.remove(member.id);
            owners.values().removeIf(owner -> owner == session);
            publishView();
            member.post(() -> {
                member.gate.onSessionLost();
                onNotified.run();
            });
        }

        void publishView() {
            Map<String, String> ownerIds = new HashMap<>();
            owners.forEach((partition, session) -> ownerIds.put(partition, session.member.id));
            ClusterView view = new ClusterView(0, nodes, ownerIds);
            members.values().stream().filter(member -> member.session != null).forEach(member -> {
                Session session = member.session;
                ClusterView sessionView =
                        new ClusterView(session.number, view.nodes(), view.owners(), Map.of(), assignment);
                long viewNumber = ++member.viewCount;
                member.post(() -> {
                    // Like the real registry, skip some of the views that are already outdated.
                    if (session == member.session
                            && (member.viewCount == viewNumber || random.nextInt(members.size()) < 3)) {
                        member.gate.onViewChanged(sessionView);
                    }
                });
            });
        }

        /** Applies a compare-and-set, unless the request is lost. */
        void store(PartitionAssignment update) {
            if (update.version() == assignment.version() && random.nextInt(10) > 0) {
                assignment = PartitionAssignment.fromJson(update.version() + 1, update.toJson());
                publishView();
            }
        }

        /** Runs a balancing round in which a partition's load grows with its number. */
        void balance() {
            nowMillis += 60_000;
            for (Member reporter : members.values()) {
                Map<String, Double> costs = new HashMap<>();
                reporter.open.keySet().forEach(name -> costs.put(name, Math.pow(2, SEGMENTS.indexOf(name))));
                members.values().forEach(member -> member.coordinator.onLoad(new NodeLoad(reporter.id, 1, costs)));
            }
            members.values().forEach(member -> member.coordinator.balance());
        }

        void injectRandomEvent() {
            List<Member> all = new ArrayList<>(members.values());
            switch (random.nextInt(30)) {
                case 0 -> {
                    if (members.size() < 4) {
                        startNode("node-" + members.size());
                    }
                }
                case 1 -> {
                    if (!all.isEmpty()) {
                        expire(all.get(random.nextInt(all.size())));
                    }
                }
                case 2 -> {
                    if (!all.isEmpty()) {
                        Member member = all.get(random.nextInt(all.size()));
                        if (member.session != null) {
                            nodes.put(member.id, node(member.id, random.nextInt(3)));
                            publishView();
                        }
                    }
                }
                case 3 -> all.forEach(member -> member.fence(random));
                case 4 -> all.forEach(member -> member.failures = random.nextInt(4));
                case 5 -> all.forEach(member -> member.checkDiskFailures(random));
                case 6, 7, 8 -> balance();
                case 9, 10 ->
                    all.stream()
                            .filter(member -> random.nextInt(3) == 0)
                            .forEach(member ->
                                    IntStream.range(0, 8).forEach(second -> member.check(Set.of(NodeFault.BOOKIES))));
                case 11 -> {
                    // A wrong verdict, with or without the eviction.
                    if (!all.isEmpty()) {
                        Member victim = all.get(random.nextInt(all.size()));
                        reportUnreachable(victim.id);
                        if (random.nextBoolean()) {
                            expire(victim);
                        }
                    }
                }
                default -> {}
            }
        }

        /** Reports disk failures on a node and runs the simulation until it is idle. */
        void checkDiskFailures(Member member, Set<String> failing) {
            member.manager.check(new NodeCondition(Set.of(), failing, Set.of()));
            run();
        }

        /** Runs one pending task on a random node. */
        boolean step() {
            List<Member> busy =
                    members.values().stream().filter(m -> !m.inbox.isEmpty()).toList();
            if (busy.isEmpty()) {
                return false;
            }
            Member next = busy.get(random.nextInt(busy.size()));
            next.inbox.remove(0).run();
            return true;
        }

        void run() {
            for (int i = 0; i < 1_000_000; i++) {
                if (!step()) {
                    return;
                }
                checkInvariants();
            }
            throw new AssertionError("simulation did not converge");
        }

        /**
         * Asserts that each partition is open only on its registered owner, ignoring nodes not yet notified of session
         * expiry.
         */
        void checkInvariants() {
            for (Member member : members.values()) {
                for (Map.Entry<String, Session> open : member.open.entrySet()) {
                    Session session = open.getValue();
                    if (session.alive && owners.get(open.getKey()) != session) {
                        throw new AssertionError(
                                open.getKey() + " is open on " + member.id + ", which does not own it");
                    }
                }
            }
        }

        void settle() {
            nodes.replaceAll((id, node) -> node(id, 1));
            publishView();
            run();
            if (nodes.isEmpty()) {
                return;
            }
            Map<String, String> expected =
                    AssignmentPlanner.targets(partitions, new ClusterView(0, nodes, Map.of(), Map.of(), assignment));
            assertThat(expected.keySet()).containsAll(partitions.all().toList());
            Map<String, String> found = new TreeMap<>();
            members.values()
                    .forEach(member -> member.open.keySet().forEach(name -> {
                        assertThat(found.put(name, member.id)).as(name).isNull();
                    }));
            assertThat(found).isEqualTo(expected);
            assertThat(members.values()).allMatch(member -> member.suspended.isEmpty());
        }
    }

    private static final class Session {
        final Member member;
        final long number;
        boolean alive = true;

        Session(Member member) {
            this.member = member;
            number = ++member.cluster.sessions;
        }

        Session markExpired() {
            alive = false;
            return this;
        }
    }

    /** A simulated node with its ownership manager, partitions and registry client. */
    private static final class Member
            implements ClusterRegistry, ClusterRegistry.Listener, PartitionOwnershipManager.Lifecycle, Loop {
        final ClusterSimulation cluster;
        final String id;
        final List<Runnable> inbox = new ArrayList<>();
        final Map<String, Session> open = new TreeMap<>();
        final PartitionOwnershipManager manager;
        final AssignmentCoordinator coordinator;
        final RejoinGate gate;
        final Set<String> suspended = new TreeSet<>();
        long viewCount;
        int openings;

        @Nullable
        Session session;

        /** Number of upcoming drain attempts that will fail. */
        int failures;

        boolean isStorageHung;
        final Set<String> hungDrains = new TreeSet<>();

        /** Deferred close operations; null if closes are not deferred. */
        @Nullable
        List<Runnable> closing;

        Member(ClusterSimulation cluster, String id) {
            this.cluster = cluster;
            this.id = id;
            coordinator = new AssignmentCoordinator(
                    id, cluster.partitions, 0.5, () -> cluster.nowMillis, update -> post(() -> cluster.store(update)));
            manager = new PartitionOwnershipManager(id, cluster.partitions, this, this, this, ClusterSimulation.MOVES);
            gate = new RejoinGate(
                    id, this, (millis, task) -> (cluster.graceTimers == null ? inbox : cluster.graceTimers).add(task));
        }

        @Override
        public void onViewChanged(ClusterView view) {
            coordinator.onViewChanged(view);
            manager.onViewChanged(view);
        }

        @Override
        public void onSessionLost() {
            manager.onSessionLost();
            coordinator.onSessionLost();
        }

        void post(Runnable task) {
            inbox.add(task);
        }

        void fence(Random random) {
            List<String> hosted = new ArrayList<>(open.keySet());
            hosted.addAll(suspended);
            if (!hosted.isEmpty() && random.nextInt(3) == 0) {
                manager.onFenced(hosted.get(random.nextInt(hosted.size())));
            }
        }

        void check(Set<NodeFault> faults) {
            manager.check(new NodeCondition(faults, Set.of(), Set.copyOf(open.keySet())));
        }

        void checkDiskFailures(Random random) {
            Set<String> failing = new TreeSet<>(open.keySet());
            failing.removeIf(partition -> random.nextInt(3) > 0);
            manager.check(new NodeCondition(Set.of(), failing, Set.of()));
        }

        @Override
        public void execute(Runnable task) {
            post(task);
        }

        @Override
        public boolean inLoop() {
            return true;
        }

        @Override
        public void open(String partition) {
            assertThat(suspended).doesNotContain(partition);
            openings++;
            serve(partition);
        }

        @Override
        public void suspend(String partition) {
            assertThat(open.remove(partition)).isNotNull();
            suspended.add(partition);
        }

        @Override
        public void resume(String partition) {
            assertThat(suspended.remove(partition)).isTrue();
            serve(partition);
        }

        private void serve(String partition) {
            assertThat(open).doesNotContainKey(partition);
            Session owner = cluster.owners.get(partition);
            open.put(partition, owner != null && owner.member == this ? owner : new Session(this).markExpired());
        }

        @Override
        public void drain(String partition, boolean mayStayOpen, Consumer<Boolean> drained) {
            if (isStorageHung) {
                hungDrains.add(partition);
                return;
            }
            boolean fails = failures > 0;
            if (fails) {
                failures--;
            }
            post(() -> drained.accept(!fails));
        }

        @Override
        public void close(String partition, Runnable closed) {
            assertThat(open).containsKey(partition);
            Runnable end = () -> {
                open.remove(partition);
                closed.run();
            };
            if (closing != null) {
                closing.add(end);
            } else {
                post(end);
            }
        }

        @Override
        public void abandon(String partition, String reason, Runnable closed) {
            open.remove(partition);
            suspended.remove(partition);
            post(closed);
        }

        @Override
        public void schedule(long millis, Runnable task) {
            post(task);
        }

        @Override
        public void listen(Listener listener) {}

        @Override
        public void register(NodeInfo node) {}

        @Override
        public void reject(Set<String> partitions, Set<String> faults) {
            NodeInfo node = cluster.nodes.get(id);
            if (node != null
                    && (!node.rejected().equals(partitions) || !node.faults().equals(faults))) {
                cluster.nodes.put(id, node.withRejected(partitions).withFaults(faults));
                cluster.publishView();
            }
        }

        @Override
        public void claim(long number, String partition, ClaimCallback claimed) {
            Session current = session;
            if (current == null || current.number != number || cluster.owners.containsKey(partition)) {
                post(() -> claimed.onComplete(false));
                return;
            }
            cluster.owners.put(partition, current);
            cluster.publishView();
            post(() -> claimed.onComplete(current == session));
        }

        @Override
        public void release(long number, String partition, Runnable released) {
            Session current = session;
            if (current != null && current.number == number && cluster.owners.get(partition) == current) {
                cluster.owners.remove(partition);
                cluster.publishView();
            }
            post(released);
        }
    }
}
