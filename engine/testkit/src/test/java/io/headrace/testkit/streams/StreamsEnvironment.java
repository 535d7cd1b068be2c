/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.streams;

import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.name.Slots;
import io.headrace.engine.partition.Loop;
import io.headrace.engine.partition.PartitionOptions;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.StateMachine;
import io.headrace.engine.segments.LoadOptions;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentMemoryLimits;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.segments.SegmentsMachine;
import io.headrace.engine.segments.tier.TierContext;
import io.headrace.engine.streams.RowCheckingMachine;
import io.headrace.engine.streams.StreamsMachine;
import io.headrace.engine.streams.api.InternalCommand;
import io.headrace.engine.streams.api.InternalCommand.ReportLoad;
import io.headrace.engine.streams.api.ScaleLimits;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamsBudgets;
import io.headrace.engine.streams.api.StreamsOptions;
import io.headrace.testkit.sim.SegmentHistory;
import io.headrace.testkit.sim.SegmentsHistory;
import io.headrace.testkit.sim.SimulatedCheckpointStore;
import io.headrace.testkit.sim.SimulatedLogStore;
import io.headrace.testkit.sim.SimulatedPartition;
import io.headrace.testkit.sim.SimulatedTier;
import io.headrace.testkit.sim.Simulation;
import io.netty.buffer.PooledByteBufAllocator;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** A simulated cluster of {@code streams} and {@code segments} partitions, with request routing and long-term storage. */
final class StreamsEnvironment {
    /** Timeouts are kept short so that they actually expire during a run. */
    private static final long WAIT_MILLIS = 5_000;

    private static final long CALL_MILLIS = 1_000;

    private static final long RETENTION_MILLIS = 700;
    private static final long WATERMARK_MILLIS = 300;

    /** Speeds up auto-scaling so that one minute takes 100 ms. */
    private static final int SCALING_SPEEDUP = LoadOptions.MAX_PACE;

    /** Probability that a message is routed to a previous owner, if there is one. */
    private static final double STALE_OWNER_PROBABILITY = 0.1;

    final Simulation simulation;
    final RandomGenerator random;
    final SimulatedLogStore logs;
    final SimulatedCheckpointStore checkpoints;
    final List<SimulatedPartition<StreamCommand, StreamReply>> streams = new ArrayList<>();
    final List<SimulatedPartition<SegmentCommand, SegmentReply>> segments = new ArrayList<>();

    /** The long-term storage of each {@code segments} partition. */
    final List<SimulatedTier> tiers = new ArrayList<>();

    /** The network between partitions. */
    final UnreliableNetwork network;

    final SegmentsHistory history;
    final StreamsHistory streamsHistory;
    private final Mutation mutation;
    /** The workflow concurrency limit. Sometimes 1, to expose workflows that stall by blocking others. */
    private final int maxRuns;

    /** Fits at most three idle streams. */
    private final long cacheBytes;

    private long connections;
    private int writers;
    private boolean finishing;
    private boolean ampleCapacity = true;

    StreamsEnvironment(Simulation simulation, int streamsCount, int segmentsCount, Mutation mutation) {
        this.simulation = simulation;
        this.random = simulation.random();
        this.mutation = mutation;
        this.maxRuns = random.nextInt(4) == 0 ? 1 : 512;
        this.cacheBytes = 1 + 2_000L * random.nextInt(4);
        this.network = new UnreliableNetwork(simulation);
        this.history = new SegmentsHistory(simulation);
        this.streamsHistory = new StreamsHistory(simulation);
        this.logs = new SimulatedLogStore(simulation, PooledByteBufAllocator.DEFAULT);
        this.checkpoints = new SimulatedCheckpointStore(simulation, PooledByteBufAllocator.DEFAULT);
        for (int i = 0; i < streamsCount; i++) {
            int number = i;
            streams.add(new SimulatedPartition<>(
                    simulation,
                    "streams-" + i,
                    logs,
                    checkpoints,
                    (Loop loop, Consumer<StreamCommand> self) -> streamsMachine(number, streamsCount, self),
                    options()));
        }
        for (int i = 0; i < segmentsCount; i++) {
            String name = "segments-" + i;
            SimulatedTier tier = new SimulatedTier(simulation);
            tier.storage.checkOriginsAgainst(logs);
            tiers.add(tier);
            segments.add(new SimulatedPartition<>(
                    simulation,
                    name,
                    logs,
                    checkpoints,
                    (Loop loop, Consumer<SegmentCommand> self) ->
                            mutation.segments(segmentsMachine(tier.context(name, loop, self))),
                    options()));
        }
    }

    private SegmentsMachine segmentsMachine(TierContext tier) {
        SegmentsMachine machine = new SegmentsMachine(
                PooledByteBufAllocator.DEFAULT,
                LoadOptions.atPace(SCALING_SPEEDUP),
                (segment, load) -> ReportLoad.of(segment, load).ifPresent(this::report),
                tier,
                SegmentMemoryLimits.ofIdle(4));
        machine.setWriteListener(
                StreamsOptions.writeReportMillis(RETENTION_MILLIS),
                segment -> InternalCommand.ReportWrite.of(segment).ifPresent(this::report));
        return machine;
    }

    private PartitionOptions options() {
        int frames = 1 + random.nextInt(1 + random.nextInt(200));
        return new PartitionOptions(1 + random.nextInt(6), 8L << 20, 2L << 20, 2_000_000, frames);
    }

    private StateMachine<StreamCommand, StreamReply> streamsMachine(
            int number, int count, Consumer<StreamCommand> self) {
        StreamsOptions options = new StreamsOptions(
                number,
                count,
                WAIT_MILLIS,
                CALL_MILLIS,
                maxRuns,
                RETENTION_MILLIS,
                WATERMARK_MILLIS,
                86_400_000,
                600_000,
                86_400_000,
                ScaleLimits.atPace(SCALING_SPEEDUP),
                ampleCapacity || random.nextInt(3) > 0 ? 1 << 30 : 1 + random.nextInt(40_000));
        StreamsMachine machine = new StreamsMachine(
                options,
                StreamsBudgets.of(options.heapBytes(), cacheBytes),
                mutation.segmentCalls(this::callSegment),
                mutation.streamCalls(this::callStream),
                self);
        return RowCheckingMachine.wrap(mutation.streams(machine), simulation::violation);
    }

    /** Sets whether all new owners have ample capacity. If false, some reject commands that would grow the state. */
    void setAmpleCapacity(boolean enabled) {
        ampleCapacity = enabled;
    }

    /** Signals clients to complete their current work and stop. */
    void finish() {
        finishing = true;
    }

    boolean isFinishing() {
        return finishing;
    }

    SimulatedPartition<StreamCommand, StreamReply> streamsOf(String scope) {
        return streams.get(Slots.ofScope(scope) * streams.size() / Slots.COUNT);
    }

    SimulatedPartition<SegmentCommand, SegmentReply> segmentsOf(String segment) {
        return segments.get(Slots.of(segment) * segments.size() / Slots.COUNT);
    }

    /** Returns a serving owner, usually the newest, or null if there is none. */
    <C, R> SimulatedPartition<C, R>.@Nullable Owner ownerOf(SimulatedPartition<C, R> partition) {
        SimulatedPartition<C, R>.Owner newest = null;
        for (int i = partition.owners().size() - 1; i >= 0; i--) {
            SimulatedPartition<C, R>.Owner owner = partition.owners().get(i);
            if (owner.isServing()) {
                boolean skipped = !finishing && simulation.chance(STALE_OWNER_PROBABILITY);
                if (!skipped) {
                    return owner;
                }
                newest = newest == null ? owner : newest;
            }
        }
        return newest;
    }

    String nameOf(StreamName stream, long segmentId) {
        return SegmentName.of(stream.scope(), stream.stream(), segmentId).qualified();
    }

    /** Returns a unique writer number. */
    int nextWriter() {
        return ++writers;
    }

    long nextConnection() {
        return ++connections;
    }

    /** Routes a workflow's call to a segment. */
    private void callSegment(SegmentCommand call, ReplyTo<SegmentReply> replyTo) {
        SegmentCommand command = call instanceof SegmentCommand.WorkflowCall called ? called.command() : call;
        history.recordCommand(command);
        network.send(() -> {
            var owner = ownerOf(segmentsOf(command.segment()));
            if (owner == null) {
                network.send(() -> replyTo.lost("no owner"));
                return;
            }
            SegmentHistory.StateLowerBound floor = history.of(command.segment()).floor(owner.epoch());
            owner.submit(call, new ReplyTo<SegmentReply>() {
                @Override
                public void reply(SegmentReply reply) {
                    if (!(reply instanceof SegmentReply.Outdated)) {
                        history.checkReply(command, reply, floor);
                    }
                    network.send(() -> replyTo.reply(reply));
                }

                @Override
                public void lost(String reason) {
                    network.send(() -> replyTo.lost(reason));
                }
            });
        });
    }

    /** Routes a segment's report to the owner of its stream. */
    private void report(StreamCommand report) {
        network.send(() -> {
            var owner = ownerOf(streamsOf(report.scope()));
            if (owner != null) {
                owner.submit(report, ReplyTo.none());
            }
        });
    }

    /** Routes a workflow's call to a {@code streams} partition. */
    private void callStream(StreamCommand command, ReplyTo<StreamReply> replyTo) {
        network.send(() -> {
            var owner = ownerOf(streamsOf(command.scope()));
            if (owner == null) {
                network.send(() -> replyTo.lost("no owner"));
                return;
            }
            owner.submit(command, new ReplyTo<StreamReply>() {
                @Override
                public void reply(StreamReply reply) {
                    network.send(() -> replyTo.reply(reply));
                }

                @Override
                public void lost(String reason) {
                    network.send(() -> replyTo.lost(reason));
                }
            });
        });
    }

    /** Sends a client command and retries until a final reply arrives. */
    void request(StreamCommand command, Consumer<StreamReply> onReply) {
        new RetryingStreamRequest(this, command, onReply).attempt();
    }

    /** Returns all partitions of both types. */
    List<SimulatedPartition<?, ?>> partitions() {
        List<SimulatedPartition<?, ?>> all = new ArrayList<>(streams);
        all.addAll(segments);
        return all;
    }
}
