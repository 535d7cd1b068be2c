/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.streams;

import io.headrace.codecs.name.Slots;
import io.headrace.engine.streams.RowCheckingMachine;
import io.headrace.engine.streams.StreamsView;
import io.headrace.engine.streams.api.RetentionPolicy;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.testkit.sim.Faults;
import io.headrace.testkit.sim.OwnerFaultInjector;
import io.headrace.testkit.sim.SimulatedPartition;
import io.headrace.testkit.sim.SimulatedTier;
import io.headrace.testkit.sim.Simulation;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Runs stream clients under fault injection, then lets the cluster recover and verifies the result. */
final class StreamsSimulation {
    private static final long MAX_STEPS = 500_000;
    private static final long SETTLE_MICROS = 5_000_000;

    /** Longer than any lease. */
    private static final long LEASE_EXPIRY_MICROS = 700_000_000L;

    final Simulation simulation;
    final StreamsEnvironment world;
    private final RandomGenerator random;
    private final List<SimulatedStreamHandle> handles = new ArrayList<>();
    private final List<ReaderGroupActor> groups = new ArrayList<>();
    private final List<Actor> actors = new ArrayList<>();
    private final List<OwnerFaultInjector> faultInjectors = new ArrayList<>();

    StreamsSimulation(long seed) {
        this(seed, Mutation.NONE);
    }

    StreamsSimulation(long seed, Mutation mutation) {
        simulation = new Simulation(seed);
        random = simulation.random();
        world = new StreamsEnvironment(simulation, 1 + random.nextInt(2), 2 + random.nextInt(2), mutation);
        world.setAmpleCapacity(false);
        int maxIntervalMicros = 50_000 + random.nextInt(2_000_000);
        for (SimulatedPartition<?, ?> partition : world.partitions()) {
            faultInjectors.add(new OwnerFaultInjector(simulation, partition, maxIntervalMicros, this::changeFaults));
        }
        int streams = 1 + random.nextInt(3);
        for (int i = 0; i < streams; i++) {
            addStream(new StreamName(scope(random.nextInt(world.streams.size())), "stream" + i));
        }
        for (int i = random.nextInt(3); i > 0; i--) {
            ReaderGroupActor group =
                    new ReaderGroupActor(world, scope(random.nextInt(world.streams.size())), "g" + i, handles);
            groups.add(group);
            actors.add(group);
        }
        if (!groups.isEmpty()) {
            // The other streams are recreated too rarely to test that subscriptions outlive them.
            for (int partition = 0; partition < world.streams.size(); partition++) {
                SimulatedStreamHandle handle =
                        new SimulatedStreamHandle(new StreamName(scope(partition), "recreated"), null);
                handles.add(handle);
                actors.add(StreamLifecycleActor.recreating(world, handle));
            }
        }
        if (random.nextBoolean()) {
            int partition = random.nextInt(world.streams.size());
            actors.add(new ScopeLifecycleActor(world, scope(partition) + "x", handles.get(0).name));
        }
    }

    /** Returns a scope name that maps to the given partition. */
    private String scope(int partition) {
        for (int i = 0; ; i++) {
            String name = "scope" + i;
            if (Slots.ofScope(name) * world.streams.size() / Slots.COUNT == partition) {
                return name;
            }
        }
    }

    private void addStream(StreamName name) {
        boolean retains = random.nextInt(3) == 0;
        boolean truncates = !retains && random.nextBoolean();
        SimulatedStreamHandle handle = new SimulatedStreamHandle(name, retains ? retention() : null);
        handles.add(handle);
        double sealProbability = random.nextInt(3) == 0 ? 0.02 : 0;
        int maxIntervalMicros = 5_000 + random.nextInt(60_000);
        actors.add(new StreamLifecycleActor(world, handle, sealProbability, truncates || retains));
        for (int i = random.nextInt(3); i > 0; i--) {
            actors.add(new StreamWriter(world, handle, maxIntervalMicros));
        }
        for (int i = random.nextInt(4); i > 0; i--) {
            actors.add(new StreamTransactor(world, handle, maxIntervalMicros, random.nextInt(30)));
        }
        for (int i = random.nextInt(2) * random.nextInt(3); i > 0; i--) {
            actors.add(new CheckpointingJobActor(world, handle, maxIntervalMicros));
        }
        if (random.nextInt(4) > 0) {
            actors.add(new StreamScaler(world, handle, 50_000 + random.nextInt(1_000_000)));
        }
        for (int i = retains ? random.nextInt(3) : 0; i > 0; i--) {
            actors.add(new StreamSubscriber(world, handle, 20_000 + random.nextInt(200_000)));
        }
        for (int i = random.nextInt(2) * random.nextInt(4); i > 0; i--) {
            actors.add(new WriterTimestampActor(world, handle, 10_000 + random.nextInt(100_000)));
        }
        actors.add(new StreamReader(world, handle, maxIntervalMicros, truncates ? 0.02 : 0));
        if (random.nextBoolean()) {
            actors.add(new StreamReader(world, handle, maxIntervalMicros, 0));
        }
    }

    /** Half of the policies have a maximum, beyond which retention ignores subscribers. */
    private RetentionPolicy retention() {
        RetentionPolicy.Type type = random.nextBoolean() ? RetentionPolicy.Type.SIZE : RetentionPolicy.Type.TIME;
        long min = random.nextInt(type == RetentionPolicy.Type.SIZE ? 2_000 : 3_000);
        return new RetentionPolicy(type, min, min % 2 == 0 ? Long.MAX_VALUE : 3 * min);
    }

    void run() {
        changeFaults();
        faultInjectors.forEach(OwnerFaultInjector::start);
        actors.forEach(Actor::start);
        long end = simulation.micros() + 1_000_000 + random.nextInt(10_000_000);
        simulation.after(end - simulation.micros(), () -> {});
        runUntil(() -> simulation.micros() >= end, "fault injection phase ends");
        List<? extends SimulatedPartition<?, ?>.Owner> last = heal();
        world.finish();
        StreamsAuditor audit = new StreamsAuditor(world);
        runUntil(() -> allServing(last) && actors.stream().allMatch(Actor::isDone), "clients finish");
        runUntil(() -> allServing(last) && !isBusy(), "workflows complete");
        world.partitions().forEach(partition -> partition.setTickFactor(200));
        simulation.runFor(LEASE_EXPIRY_MICROS);
        runUntil(() -> allServing(last) && !isBusy(), "aborts complete");
        world.partitions().forEach(partition -> partition.setTickFactor(1));
        runUntil(
                () -> allServing(last) && world.tiers.stream().allMatch(SimulatedTier::hasSettled),
                "all data is flushed and no chunk is orphaned");
        // Retention keeps running, and may delete segments after the audit has read them.
        List<String> audited;
        do {
            runUntil(() -> allServing(last) && !isBusy(), "truncations complete");
            audited = settledSegments();
            audit.begin();
            runUntil(() -> allServing(last) && audit.isComplete(), "audit completes");
        } while (audited == null || !audited.equals(settledSegments()));
        verify(audit);
        world.partitions().forEach(SimulatedPartition::crashAll);
        simulation.runUntilIdle(MAX_STEPS);
        world.partitions().forEach(SimulatedPartition::checkAllCompleted);
    }

    private void runUntil(BooleanSupplier condition, String description) {
        simulation.runUntil(
                () -> {
                    if (simulation.steps() % 16 == 0) {
                        world.partitions().forEach(SimulatedPartition::checkRecoverable);
                    }
                    return condition.getAsBoolean();
                },
                MAX_STEPS,
                description);
    }

    private void changeFaults() {
        world.logs.faults(Faults.swarm(random));
        world.checkpoints.faults(Faults.swarm(random));
        world.tiers.forEach(tier -> tier.storage.faults(Faults.swarm(random)));
        world.network.faults(UnreliableNetwork.Faults.swarm(random));
    }

    /** Stops all faults and starts a final owner for each partition. These owners must not fail. */
    private List<? extends SimulatedPartition<?, ?>.Owner> heal() {
        faultInjectors.forEach(OwnerFaultInjector::stop);
        world.logs.faults(Faults.NONE);
        world.checkpoints.faults(Faults.NONE);
        world.tiers.forEach(tier -> tier.storage.faults(Faults.NONE));
        world.network.faults(UnreliableNetwork.Faults.NONE);
        // Let in-progress failovers finish so that they cannot fence the final owners.
        world.partitions().forEach(partition -> partition.setTickFactor(20));
        simulation.runFor(SETTLE_MICROS);
        world.partitions().forEach(partition -> partition.setTickFactor(1));
        world.setAmpleCapacity(true);
        List<SimulatedPartition<?, ?>.Owner> last = new ArrayList<>();
        world.partitions().forEach(partition -> last.add(partition.start()));
        return last;
    }

    private boolean allServing(List<? extends SimulatedPartition<?, ?>.Owner> last) {
        boolean all = true;
        for (SimulatedPartition<?, ?>.Owner owner : last) {
            if (owner.isStopped()) {
                throw simulation.violation(owner + " failed without an injected fault: " + owner.cause());
            }
            all &= owner.isServing();
        }
        return all;
    }

    private long busyCheckedAt = -1;
    private boolean busy = true;

    /**
     * Returns whether any workflow is unfinished. The result is cached briefly because computing it requires a log
     * replay.
     */
    private boolean isBusy() {
        long now = simulation.micros() / 500_000;
        if (now != busyCheckedAt) {
            busyCheckedAt = now;
            busy = views().stream().anyMatch(view -> !view.unfinished().isEmpty());
        }
        return busy;
    }

    /** Returns the segments that must exist, or null while a workflow is unfinished. */
    private @Nullable List<String> settledSegments() {
        List<StreamsView> views = views();
        return views.stream().allMatch(view -> view.unfinished().isEmpty())
                ? views.stream()
                        .flatMap(view -> view.segments().stream())
                        .sorted()
                        .toList()
                : null;
    }

    private List<StreamsView> views() {
        return views(world);
    }

    /** Returns the state of each {@code streams} partition, obtained by replaying its log. */
    static List<StreamsView> views(StreamsEnvironment world) {
        List<StreamsView> views = new ArrayList<>();
        for (var partition : world.streams) {
            RowCheckingMachine rows = RowCheckingMachine.wrap(new NoOpStateMachine(), world.simulation::violation);
            partition.replayInto(rows);
            views.add(rows.view());
        }
        return views;
    }

    private void verify(StreamsAuditor audit) {
        List<StreamsView> views = views();
        for (StreamsView view : views) {
            if (!view.unfinished().isEmpty()) {
                throw simulation.violation("unfinished workflows: " + view.unfinished());
            }
            world.streamsHistory.add(view.backgroundActivity());
            view.streams().forEach(stream -> {
                if (!stream.transactions().isEmpty()) {
                    throw simulation.violation(
                            stream.name() + " has unfinished transactions: " + stream.transactions());
                }
            });
        }
        audit.checkSegments(views);
        groups.forEach(group -> group.check(views));
        for (SimulatedStreamHandle handle : handles) {
            StreamIncarnation incarnation = handle.incarnation;
            StreamsView.Stream stream = find(views, handle.name);
            if (incarnation == null || incarnation.deleted != (stream == null)) {
                throw simulation.violation(
                        "stream " + handle.name + " should " + (stream == null ? "" : "not ") + "exist");
            }
            if (stream != null) {
                audit.checkEvents(incarnation, stream);
            }
        }
        if (world.streamsHistory.replies == 0 || world.history.replies == 0) {
            throw simulation.violation("the run made no progress");
        }
    }

    private static StreamsView.@Nullable Stream find(List<StreamsView> views, StreamName name) {
        return views.stream()
                .flatMap(view -> view.streams().stream())
                .filter(stream -> stream.name().equals(name))
                .findFirst()
                .orElse(null);
    }
}
