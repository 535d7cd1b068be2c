/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.Position.SegmentPosition;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.internal.SegmentOperations;
import io.headrace.client.internal.group.GroupRecord.AcquireSegment;
import io.headrace.client.internal.group.GroupRecord.AddReader;
import io.headrace.client.internal.group.GroupRecord.CompleteSegment;
import io.headrace.client.internal.group.GroupRecord.ReleaseSegment;
import io.headrace.client.internal.group.GroupRecord.Start;
import io.headrace.client.spi.GeneratedStream;
import io.headrace.client.spi.GeneratedStream.Cut;
import io.headrace.client.spi.ReadFrontier;
import io.headrace.client.spi.SegmentStatus;
import io.headrace.codecs.name.SegmentName;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads generated histories through a group's state, which is repeatedly reset to its own checkpoints. */
final class GroupSuccessorResolverTest {
    private static final StreamName STREAM = StreamName.of("sc/st");
    private static final GroupConfig CONFIG = new GroupConfig(ReaderGroupConfiguration.of(STREAM), new UUID(1, 2), 0);
    private static final String READER = "r";

    private static final class Group {
        private final GeneratedStream stream;
        private final GroupSuccessorResolver resolver;
        private GroupState state;

        Group(GeneratedStream stream, Map<String, Long> offsets, Map<String, Long> ends) {
            this.stream = stream;
            this.resolver = new GroupSuccessorResolver((name, segment) -> stream.successors(segment));
            Map<String, SegmentPosition> starts = new TreeMap<>();
            offsets.forEach((segment, offset) -> starts.put(segment, new SegmentPosition(offset, Optional.empty())));
            this.state = GroupState.of(new Start(CONFIG, starts, ends)).apply(new AddReader(READER));
        }

        /** A checkpoint contains neither finished segments nor their waiting successors. */
        Group resetToCheckpoint() {
            stream.dropResponses();
            Map<String, Long> offsets = new TreeMap<>(state.unassigned());
            offsets.putAll(state.segmentsOf(READER));
            return new Group(stream, offsets, state.ends());
        }

        void step(Random random) {
            List<String> unassigned = List.copyOf(state.unassigned().keySet());
            if (unassigned.isEmpty() || random.nextBoolean()) {
                stream.respond();
                return;
            }
            String segment = unassigned.get(random.nextInt(unassigned.size()));
            long id = SegmentName.parse(segment).orElseThrow().id();
            long offset = Objects.requireNonNull(state.unassigned().get(segment));
            SegmentStatus status = offset >= state.ends().getOrDefault(segment, Long.MAX_VALUE)
                    ? new SegmentStatus.End()
                    : ReadFrontier.inspect(offset, stream.bounds(id));
            if (status instanceof SegmentStatus.Ready) {
                stream.read(id, offset);
                state = state.apply(new AcquireSegment(READER, segment))
                        .apply(new ReleaseSegment(READER, segment, offset + 1));
            } else if (status instanceof SegmentStatus.End) {
                state = state.apply(new AcquireSegment(READER, segment));
                resolver.resolve(segment, state)
                        .onSuccess(next ->
                                state = state.apply(new CompleteSegment(READER, segment, Optional.empty(), next)));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Seeded
    void readsEveryEventOnceInKeyOrder(boolean isBounded) {
        Seeds.run(30, 300, seed -> run(new Random(seed), isBounded));
    }

    private static void run(Random random, boolean isBounded) {
        GeneratedStream stream = new GeneratedStream(random);
        for (int changes = random.nextInt(60); changes > 0; changes--) {
            stream.change();
        }
        List<Cut> cuts = stream.cuts();
        int first = random.nextInt(cuts.size());
        Cut end = cuts.get(first + random.nextInt(cuts.size() - first));
        stream.expectReadFrom(cuts.get(first));
        Group group = new Group(stream, byName(cuts.get(first)), isBounded ? byName(end) : Map.of());
        for (int step = 0; step < 300; step++) {
            int choice = random.nextInt(100);
            if (choice < 15) {
                stream.change();
            } else if (choice < 19) {
                group = group.resetToCheckpoint();
            } else {
                group.step(random);
            }
        }
        stream.seal();
        for (int step = 0; step < 100_000 && !group.state.isAtEnd(); step++) {
            group.step(random);
        }
        assertThat(group.state.isAtEnd()).isTrue();
        stream.assertReadUpTo(isBounded ? end : stream.tail());
    }

    private static Map<String, Long> byName(Cut cut) {
        Map<String, Long> offsets = new TreeMap<>();
        cut.offsets().forEach((id, offset) -> offsets.put(SegmentOperations.nameOf(STREAM, id), offset));
        return offsets;
    }
}
