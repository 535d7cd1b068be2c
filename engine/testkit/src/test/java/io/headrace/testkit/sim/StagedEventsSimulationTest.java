/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.record.NestedEventScanner.Search;
import io.headrace.codecs.wire.EventFrames;
import io.headrace.engine.segments.InternalSegmentCommand;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.segments.SegmentReply.EventsWalked.Outcome;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.Arrays;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Stages whole and partial events in pieces while owners fail, and checks that only whole ones reach their parent. */
final class StagedEventsSimulationTest {
    private static final String PARENT = "s/t/0";

    @Test
    @Seeded
    void mergesOnlyWholeEvents() {
        IntSummaryStatistics merged = new IntSummaryStatistics();
        Seeds seeds = Seeds.run(3, 20, seed -> {
            Simulation simulation = new Simulation(seed);
            SimulatedTier tier = new SimulatedTier(simulation);
            PartitionSimulation<SegmentCommand, SegmentReply> cluster =
                    new PartitionSimulation<>(simulation, tier::machine, faults -> tier.storage.faults(faults.get()));
            Stager stager = new Stager(simulation, cluster);
            stager.send(new SegmentCommand.Create(PARENT, 0, 0, 0), created -> stager.stageNext());
            cluster.runWithFaults(500_000);
            cluster.heal(() -> stager.isDone);
            merged.accept(stager.merged);
        });
        seeds.assertCoverage(() -> assertThat(merged.getSum()).isPositive());
    }

    /** Carries on after every failure, so pieces get lost and merges reach owners that have not seen the appends. */
    private static final class Stager {
        private final Simulation simulation;
        private final PartitionSimulation<SegmentCommand, SegmentReply> cluster;
        private int count;
        private int merged;
        private long mergedLength;
        private boolean isDone;

        Stager(Simulation simulation, PartitionSimulation<SegmentCommand, SegmentReply> cluster) {
            this.simulation = simulation;
            this.cluster = cluster;
        }

        void stageNext() {
            if (cluster.isHealing()) {
                walk(0);
                return;
            }
            byte[] value = new byte[1 + simulation.random().nextInt(30)];
            Arrays.fill(value, (byte) 1);
            ByteBuf event = Unpooled.buffer();
            EventFrames.write(event, value);
            event.writerIndex(event.writerIndex() - simulation.random().nextInt(2));
            String source = PARENT + "#transient." + count++;
            send(new SegmentCommand.CreateTransient(source, 1), created -> stage(source, event));
        }

        private void stage(String source, ByteBuf rest) {
            if (rest.isReadable()) {
                UUID writer = new UUID(1, rest.readerIndex());
                ByteBuf piece = rest.readSlice(1 + simulation.random().nextInt(rest.readableBytes()));
                send(
                        new SegmentCommand.SetupAppend(source, writer, 1),
                        ready -> send(
                                new SegmentCommand.Append(source, writer, 1, 1, 1, SegmentCommand.UNCONDITIONAL, piece),
                                appended -> stage(source, rest)));
                return;
            }
            send(
                    new InternalSegmentCommand.MergeEvents(new SegmentCommand.Merge(PARENT, source, List.of()), false),
                    reply -> {
                        if (reply instanceof SegmentReply.Merged result) {
                            merged++;
                            mergedLength = result.lengths().get(0);
                        }
                        stageNext();
                    });
        }

        private void walk(long from) {
            send(new SegmentCommand.WalkEvents(PARENT, from, Long.MAX_VALUE, Search.RECORDS), reply -> {
                SegmentReply.EventsWalked step = (SegmentReply.EventsWalked) reply;
                if (step.outcome() == Outcome.MORE) {
                    walk(step.offset());
                } else if (step.outcome() == Outcome.FINISHED && step.offset() >= mergedLength) {
                    isDone = true;
                } else {
                    throw simulation.violation("the walk ended with " + step + " after merges up to " + mergedLength);
                }
            });
        }

        void send(SegmentCommand command, Consumer<SegmentReply> onReply) {
            cluster.send(command, 100, onReply);
        }
    }
}
