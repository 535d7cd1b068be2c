/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.record.RecordTrailer;
import io.headrace.codecs.wire.EventFrames;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Appends to several segments, with resends and invalid events, while owners fail. Their combined segment must equal them. */
final class CombinedStreamSimulationTest {
    private static final String COMBINED = "s/all/0";
    private static final int SOURCES = 5;

    private long connections;

    @Test
    @Seeded
    void copiesEachStoredEventOnceAndInOrder() {
        AtomicInteger copies = new AtomicInteger();
        Seeds seeds = Seeds.run(3, 30, seed -> {
            Simulation simulation = new Simulation(seed);
            SimulatedTier tier = new SimulatedTier(simulation);
            PartitionSimulation<SegmentCommand, SegmentReply> cluster =
                    new PartitionSimulation<>(simulation, tier::machine, faults -> tier.storage.faults(faults.get()));
            List<Client> sources = IntStream.range(0, SOURCES)
                    .mapToObj(i -> new Client(simulation, cluster, "s/e" + i + "/0"))
                    .toList();
            Client combined = new Client(simulation, cluster, COMBINED);
            combined.create(null, () -> sources.forEach(source -> source.create(COMBINED, source::setUp)));
            cluster.runWithFaults(500_000);
            cluster.heal(() -> sources.stream().allMatch(source -> source.isRead));
            combined.read();
            cluster.heal(() -> combined.isRead);

            List<String> originals = new ArrayList<>();
            sources.forEach(source -> originals.addAll(source.events()));
            List<String> copied = new ArrayList<>(combined.events());
            // The sort is stable.
            copied.sort(Comparator.comparing(event -> event.substring(0, event.indexOf(':'))));
            assertThat(copied).isEqualTo(originals);
            copies.addAndGet(copied.size());
        });
        seeds.assertCoverage(() -> assertThat(copies).hasPositiveValue());
    }

    private final class Client {
        boolean isRead;

        private final Simulation simulation;
        private final PartitionSimulation<SegmentCommand, SegmentReply> cluster;
        private final String segment;
        private final UUID writer = new UUID(1, 1);
        private final ByteBuf contents = Unpooled.buffer();

        Client(Simulation simulation, PartitionSimulation<SegmentCommand, SegmentReply> cluster, String segment) {
            this.simulation = simulation;
            this.cluster = cluster;
            this.segment = segment;
        }

        void create(@Nullable String target, Runnable next) {
            send(
                    new SegmentCommand.CreateCombined(new SegmentCommand.Create(segment, 0, 0, 0), target),
                    created -> next.run());
        }

        void setUp() {
            long connection = ++connections;
            send(
                    new SegmentCommand.SetupAppend(segment, writer, connection),
                    ready -> append(connection, Math.max(0, ((SegmentReply.AppendReady) ready).lastEventNumber()) + 1));
        }

        private void append(long connection, long number) {
            if (cluster.isHealing()) {
                read();
                return;
            }
            ByteBuf events = Unpooled.buffer();
            for (int i = simulation.random().nextInt(3); i >= 0; i--) {
                EventFrames.write(events, (number + "." + i).getBytes(StandardCharsets.UTF_8));
            }
            boolean isWhole = simulation.random().nextInt(10) > 0;
            events.writerIndex(events.writerIndex() - (isWhole ? 0 : 1));
            long expectedLength = simulation.random().nextInt(10) > 0 ? SegmentCommand.UNCONDITIONAL : 0;
            send(new SegmentCommand.Append(segment, writer, connection, number, 1, expectedLength, events), reply -> {
                if (reply instanceof SegmentReply.Appended) {
                    assertThat(isWhole).isTrue();
                    // Sometimes repeats the append.
                    append(connection, number + Math.min(1, simulation.random().nextInt(10)));
                } else {
                    send(new SegmentCommand.GetInfo(segment), info -> setUp());
                }
            });
        }

        /** A new writer setup fences the appends that are still in flight. */
        void read() {
            send(
                    new SegmentCommand.SetupAppend(segment, writer, ++connections),
                    fenced -> send(
                            new SegmentCommand.GetInfo(segment),
                            info -> readUpTo(((SegmentReply.Info) info).length())));
        }

        private void readUpTo(long length) {
            isRead = contents.writerIndex() == length;
            if (!isRead) {
                send(new SegmentCommand.Read(segment, contents.writerIndex(), 1 << 20, 1), reply -> {
                    ByteBuf data = ((SegmentReply.Data) reply).data();
                    contents.writeBytes(data);
                    data.release();
                    readUpTo(length);
                });
            }
        }

        /** Returns the address of each original, and its value. */
        List<String> events() {
            List<String> events = new ArrayList<>();
            while (contents.isReadable()) {
                int offset = contents.readerIndex();
                ByteBuffer payload = Objects.requireNonNull(EventFrames.read(contents, 1 << 20))
                        .nioBuffer();
                RecordTrailer.Decoded copy = RecordTrailer.decode(payload);
                events.add(
                        copy == null
                                ? segment + ":" + offset + "-" + (contents.readerIndex() - offset) + "=" + text(payload)
                                : text(Objects.requireNonNull(
                                                copy.trailer().headers().get(0).value()))
                                        + "=" + text(copy.value()));
            }
            return events;
        }

        private static String text(ByteBuffer bytes) {
            return StandardCharsets.UTF_8.decode(bytes).toString();
        }

        private void send(SegmentCommand command, Consumer<SegmentReply> onReply) {
            cluster.send(command, 500, onReply);
        }
    }
}
