/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.StreamCut;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class StreamBacklogTest {
    private final ModelStream stream = new ModelStream("a", new Random(0), List.of(1L));

    @Test
    @Seeded
    void readsExactlyOnceInOrderWhereverBatchesEnd() {
        Seeds.run(50, 1_000, seed -> readRandomPrefixes(new Random(seed)));
    }

    private static void readRandomPrefixes(Random random) {
        ModelStream model = new ModelStream("a", random, List.of(1L));
        ModelStreamReader reader = new ModelStreamReader(model);
        for (int step = 0; step < 60; step++) {
            switch (random.nextInt(5)) {
                case 0 -> model.scaleAtRandom(0);
                case 1 ->
                    reader.read(
                            reader.backlogUntil(model.tail()).prefix(range -> range.fromOffset() + random.nextInt(3)));
                default -> model.appendAtRandom(0);
            }
        }
        StreamCut target = model.tail();
        model.scaleAtRandom(1);
        model.appendAtRandom(1);

        StreamSlice rest = reader.backlogUntil(target).all();
        reader.read(rest);

        assertThat(rest.end()).isEqualTo(target);
        assertThat(reader.unreadSeconds()).containsExactly(1L);
    }

    @Test
    void readsSuccessorsOfFinishedSegmentInParallel() {
        stream.appendToAll(0);
        StreamCut start = stream.tail();
        stream.scale(0, 0, 3, 6, 8);
        stream.appendToAll(0);

        assertThat(new StreamBacklog(start, stream.tail(), stream).all().tasks())
                .hasSize(3);
    }

    /** Other clients' checkpoints may omit a fully read predecessor of a merged segment. */
    @Test
    void acceptsStartThatOmitsFinishedPredecessor() {
        stream.appendToAll(0);
        stream.scale(0, 0, 8);
        stream.appendToAll(0);
        StreamCut tail = stream.tail();

        StreamSlice slice = new StreamBacklog(new StreamCut(tail.stream(), Map.of(1L, 0L)), tail, stream).all();

        assertThat(slice.bytes()).isEqualTo(2);
        assertThat(slice.end()).isEqualTo(tail);
    }

    /** Version 0.3.0 ended a batch at the end of a sealed segment, and kept that segment in its checkpoint. */
    @Test
    void replaysBatchThatEndedBeforeSuccessors() {
        StreamCut start = stream.tail();
        stream.appendToAll(0);
        StreamCut end = stream.tail();
        stream.scale(0, 0, 2, 4);
        stream.appendToAll(0);

        assertThat(new StreamBacklog(start, end, stream).all().bytes()).isEqualTo(2);
        assertThat(new StreamBacklog(end, stream.tail(), stream).all().bytes()).isEqualTo(3);
    }

    @Test
    void staysAtStartThatIsPastTarget() {
        StreamCut target = stream.tail();
        stream.scale(0, 0, 2, 4);
        StreamCut start = stream.tail();
        stream.appendToAll(0);

        assertThat(new StreamBacklog(start, target, stream).all().end()).isEqualTo(start);
    }
}
