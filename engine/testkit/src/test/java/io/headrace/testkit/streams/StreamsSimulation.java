/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.streams;

import io.headrace.codecs.name.Slots;
import io.headrace.engine.streams.StreamsView;
import io.headrace.engine.streams.WatchedRows;
import io.headrace.engine.streams.api.RetentionPolicy;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.testkit.sim.Faults;
import io.headrace.testkit.sim.Misfortune;
import io.headrace.testkit.sim.SimulatedPartition;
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
    private static final long LEASES_MICROS = 700_000_000L;

    final Simulation simulation;
    final StreamsWorld world;
    private final RandomGenerator random;
    private final List<StreamCast> casts = new ArrayList<>();
    private final List<GroupDirector> groups = new ArrayList<>();
    private final List<Actor> actors = new ArrayList<>();
    private final List<Misfortune> misfortunes = new ArrayList<>();

    StreamsSimulation(long seed) {
        this(seed, Mutation.NONE);
    }

    StreamsSimulation(long seed, Mutation mutation) {
        simulation = new Simulation(seed);
        random = simulation.random();
        world = new StreamsWorld(simulation, 1 + random.nextInt(2), 2 + random.nextInt(2), mutation);
        world.setRoom(false);
        int pace = 50_000 + random.nextInt(2_000_000);
        for (SimulatedPartition<?, ?> partition : world.partitions()) {
            misfortunes.add(new Misfortune(simulation, partition, pace, this::changeFaults));
        }
        int streams = 1 + random.nextInt(3);
        for (int i = 0; i < streams; i++) {
            cast(new StreamName(scope(random.nextInt(world.streams.size())), "stream" + i));
        }
        for (int i = random.nextInt(3); i > 0; i--) {
            GroupDirector group = new GroupDirector(world, scope(random.nextInt(world.streams.size())), "g" + i, casts);
            groups.add(group);
            actors.add(group);
        }
        if (random.nextBoolean()) {
            int partition = random.nextInt(world.streams.size());
            actors.add(new ScopeDirector(world, scope(partition) + "x", casts.get(0).name));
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

    private void cast(StreamName name) {
        boolean retains = random.nextInt(3) == 0;
        boolean truncates = !retains && random.nextBoolean();
        StreamCast cast = new StreamCast(name, retains ? retention() : null);
        casts.add(cast);
        double ends = random.nextInt(3) == 0 ? 0.02 : 0;
        int pace = 5_000 + random.nextInt(60_000);
        actors.add(new StreamDirector(world, cast, ends, truncates || retains));
        for (int i = random.nextInt(3); i > 0; i--) {
            actors.add(new StreamWriter(world, cast, pace));
        }
        for (int i = random.nextInt(4); i > 0; i--) {
            actors.add(new StreamTransactor(world, cast, pace, random.nextInt(30)));
        }
        for (int i = random.nextInt(2) * random.nextInt(3); i > 0; i--) {
            actors.add(new StreamJob(world, cast, pace));
        }
        if (random.nextInt(4) > 0) {
            actors.add(new StreamScaler(world, cast, 50_000 + random.nextInt(1_000_000)));
        }
        for (int i = retains ? random.nextInt(3) : 0; i > 0; i--) {
            actors.add(new StreamSubscriber(world, cast, 20_000 + random.nextInt(200_000)));
        }
        for (int i = random.nextInt(2) * random.nextInt(4); i > 0; i--) {
            actors.add(new StreamNoter(world, cast, 10_000 + random.nextInt(100_000)));
        }
        actors.add(new StreamReader(world, cast, pace, truncates ? 0.02 : 0));
        if (random.nextBoolean()) {
            actors.add(new StreamReader(world, cast, pace, 0));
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
        misfortunes.forEach(Misfortune::start);
        actors.forEach(Actor::start);
        long end = simulation.micros() + 1_000_000 + random.nextInt(10_000_000);
        simulation.after(end - simulation.micros(), () -> {});
        until(() -> simulation.micros() >= end, "fault injection phase ends");
        List<? extends SimulatedPartition<?, ?>.Owner> last = heal();
        world.finish();
        StreamsAudit audit = new StreamsAudit(world);
        until(() -> serves(last) && actors.stream().allMatch(Actor::isDone), "clients finish");
        until(() -> serves(last) && !isBusy(), "workflows complete");
        world.partitions().forEach(partition -> partition.tickSlowly(200));
        simulation.runFor(LEASES_MICROS);
        until(() -> serves(last) && !isBusy(), "aborts complete");
        world.partitions().forEach(partition -> partition.tickSlowly(1));
        audit.begin();
        until(() -> serves(last) && audit.isComplete(), "audit completes");
        judge(audit);
        world.partitions().forEach(SimulatedPartition::crashAll);
        simulation.runUntilIdle(MAX_STEPS);
        world.partitions().forEach(SimulatedPartition::checkAnswered);
    }

    private void until(BooleanSupplier goal, String what) {
        simulation.runUntil(
                () -> {
                    if (simulation.steps() % 16 == 0) {
                        world.partitions().forEach(SimulatedPartition::checkRecoverable);
                    }
                    return goal.getAsBoolean();
                },
                MAX_STEPS,
                what);
    }

    private void changeFaults() {
        world.logs.faults(Faults.swarm(random));
        world.checkpoints.faults(Faults.swarm(random));
        world.network.faults(Network.Faults.swarm(random));
    }

    /** Stops all faults and starts a final owner for each partition. These owners must not fail. */
    private List<? extends SimulatedPartition<?, ?>.Owner> heal() {
        misfortunes.forEach(Misfortune::end);
        world.logs.faults(Faults.NONE);
        world.checkpoints.faults(Faults.NONE);
        world.network.faults(Network.Faults.NONE);
        // Let in-progress failovers finish so that they cannot fence the final owners.
        world.partitions().forEach(partition -> partition.tickSlowly(20));
        simulation.runFor(SETTLE_MICROS);
        world.partitions().forEach(partition -> partition.tickSlowly(1));
        world.setRoom(true);
        List<SimulatedPartition<?, ?>.Owner> last = new ArrayList<>();
        world.partitions().forEach(partition -> last.add(partition.start()));
        return last;
    }

    private boolean serves(List<? extends SimulatedPartition<?, ?>.Owner> last) {
        boolean all = true;
        for (SimulatedPartition<?, ?>.Owner owner : last) {
            if (owner.isGone()) {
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

    private List<StreamsView> views() {
        return views(world);
    }

    /** Returns the state of each {@code streams} partition, obtained by replaying its log. */
    static List<StreamsView> views(StreamsWorld world) {
        List<StreamsView> views = new ArrayList<>();
        for (var partition : world.streams) {
            WatchedRows rows = WatchedRows.over(new NothingMachine(), world.simulation::violation);
            partition.replayInto(rows);
            views.add(rows.view());
        }
        return views;
    }

    private void judge(StreamsAudit audit) {
        List<StreamsView> views = views();
        for (StreamsView view : views) {
            if (!view.unfinished().isEmpty()) {
                throw simulation.violation("unfinished workflows: " + view.unfinished());
            }
            world.told.add(view.signs());
            view.streams().forEach(stream -> {
                if (!stream.transactions().isEmpty()) {
                    throw simulation.violation(
                            stream.name() + " has unfinished transactions: " + stream.transactions());
                }
            });
        }
        audit.checkSegments(views);
        groups.forEach(group -> group.check(views));
        for (StreamCast cast : casts) {
            StreamLife life = cast.life;
            StreamsView.Stream stream = find(views, cast.name);
            if (life == null || life.deleted != (stream == null)) {
                throw simulation.violation(
                        "stream " + cast.name + " should " + (stream == null ? "" : "not ") + "exist");
            }
            if (stream != null) {
                audit.checkEvents(life, stream);
            }
        }
        if (world.told.answers == 0 || world.history.answers == 0) {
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
