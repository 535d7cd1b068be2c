/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class BatchEndSelectorTest {
    private static final long DAY = 86_400;

    @Test
    @Seeded
    void endsAtOnePointInTimeAtAnyIndexResolution() {
        Seeds.run(10, 150, seed -> readRandomHistory(new Random(seed)));
    }

    private static void readRandomHistory(Random random) {
        List<Long> resolutions = List.of(1L, 60L, 3600L, DAY).subList(0, 1 + random.nextInt(4));
        List<ModelStream> streams = IntStream.rangeClosed(0, random.nextInt(3))
                .mapToObj(i -> new ModelStream("s" + i, random, resolutions))
                .toList();
        List<ModelStreamReader> readers =
                streams.stream().map(ModelStreamReader::new).toList();
        long second = 1000 * DAY;
        for (int step = 0; step < 100; step++) {
            second += random.nextLong(3 + Collections.max(resolutions) / 8);
            ModelStream stream = streams.get(random.nextInt(streams.size()));
            if (random.nextInt(8) == 0) {
                stream.scaleAtRandom(second);
            } else {
                stream.appendAtRandom(second);
            }
        }
        readAll(streams, readers, 1 + random.nextInt(30));
    }

    @Test
    void fillsLimitIfIndexIsExact() {
        assertThat(batchSizesOfThreeMinutes(1)).containsExactly(100L, 100L, 100L, 60L);
    }

    @Test
    void exceedsLimitByOneIndexEntryAtMost() {
        assertThat(batchSizesOfThreeMinutes(60)).containsExactly(120L, 120L, 120L);
    }

    private static List<Long> batchSizesOfThreeMinutes(long resolution) {
        ModelStream stream = new ModelStream("a", new Random(0), List.of(resolution));
        ModelStreamReader reader = new ModelStreamReader(stream);
        LongStream.range(DAY, DAY + 180).forEach(stream::appendToAll);
        return readAll(List.of(stream), List.of(reader), 100);
    }

    @Test
    void endsAtScalingOfAllSegmentsWithinOneSecond() {
        ModelStream stream = new ModelStream("a", new Random(0), List.of(DAY));
        ModelStreamReader reader = new ModelStreamReader(stream);
        stream.appendToAll(DAY);
        stream.scale(DAY, 0, 3, 6, 8);
        stream.appendToAll(DAY);

        assertThat(readAll(List.of(stream), List.of(reader), 1)).containsExactly(2L, 3L);
    }

    /** Returns the size of each batch, and checks that none leaves older events behind. */
    private static List<Long> readAll(List<ModelStream> streams, List<ModelStreamReader> readers, long maxBytes) {
        List<Long> sizes = new ArrayList<>();
        while (readers.stream()
                .flatMap(ModelStreamReader::unreadSeconds)
                .findAny()
                .isPresent()) {
            List<StreamBacklog> backlogs = IntStream.range(0, streams.size())
                    .mapToObj(i -> readers.get(i).backlogUntil(streams.get(i).tail()))
                    .toList();
            MicroBatch batch = new BatchEndSelector(
                            backlogs, ModelStream.indexOf(streams), candidate -> candidate.bytes() <= maxBytes)
                    .select();
            IntStream.range(0, streams.size())
                    .forEach(i -> readers.get(i).read(batch.slices().get(i)));

            assertThat(batch.bytes()).isPositive();
            long newest = Collections.max(
                    readers.stream().flatMap(ModelStreamReader::readSeconds).toList());
            assertThat(readers.stream().flatMap(ModelStreamReader::unreadSeconds))
                    .allMatch(second -> second >= newest);
            sizes.add(batch.bytes());
        }
        return sizes;
    }
}
