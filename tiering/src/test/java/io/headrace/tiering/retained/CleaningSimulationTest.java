/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.retained;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import io.headrace.testkit.runner.TestTier;
import io.headrace.tiering.retained.CleaningPolicy.Candidate;
import io.headrace.tiering.retained.RetainedFileOptions.Space;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Simulates the cleaning policy with production sizes, and checks its bounds. Sizes are in MiB. */
class CleaningSimulationTest {
    private static final int GIB = 1 << 10;
    private static final int TIB = 1 << 20;
    private static final int FILE = 64;
    private static final int CHUNK = 128;
    private static final int SLACK = 4 * GIB;
    private static final int SEGMENTS = 20;
    private static final int FOREVER = Integer.MAX_VALUE;

    @Test
    @Tag("long")
    void copiesNothingWithEqualRetention() {
        assertThat(amplification(1, TIB, segment -> 100 * GIB, FOREVER)).isEqualTo(1.0);
        assertThat(amplification(1, TIB, segment -> GIB, FOREVER)).isEqualTo(1.0);
    }

    @Test
    @Tag("long")
    void copiesLittleIfOneTenthIsKeptForever() {
        assertThat(amplification(1, TIB, segment -> segment < 2 ? FOREVER : 20 * GIB, FOREVER))
                .isBetween(1.05, 1.2);
    }

    @Test
    void staysWithinBoundsIfAlmostHalfIsKeptForever() {
        assertThat(amplification(1, 200 * GIB, segment -> segment < 9 ? FOREVER : GIB, FOREVER))
                .isBetween(1.25, 1.5);
    }

    @Test
    @Seeded
    void staysWithinBoundsWithRandomRetention() {
        Seeds.runFixed(TestTier.size(1, 10, 10), seed -> {
            int[] exponents = new Random(seed).ints(SEGMENTS, 0, 9).toArray();
            assertThat(amplification(seed, 100 * GIB, segment -> GIB << exponents[segment], FOREVER))
                    .isLessThan(1.5);
        });
    }

    @Test
    void copiesMoreToFitSmallDisk() {
        IntUnaryOperator retention = segment -> segment < 14 ? FOREVER : GIB;

        assertThat(amplification(1, 100 * GIB, retention, FOREVER)).isLessThan(1.01);
        assertThat(amplification(1, 100 * GIB, retention, 76 * GIB)).isBetween(1.4, 1.9);
    }

    /**
     * Writes to random segments, and returns the bytes written to disk per byte.
     *
     * @param retention for each segment, how much is written in total between the end of a chunk and its deletion
     */
    private static double amplification(long seed, int total, IntUnaryOperator retention, int capacity) {
        Random random = new Random(seed);
        ModelDisk disk = new ModelDisk(total / FILE, capacity);
        List<List<Integer>> openChunks = new ArrayList<>();
        IntStream.range(0, SEGMENTS).forEach(segment -> openChunks.add(new ArrayList<>()));
        Map<Long, List<Integer>> expiring = new HashMap<>();
        for (int time = 0; time < total; time++) {
            int segment = random.nextInt(SEGMENTS);
            List<Integer> chunk = openChunks.get(segment);
            chunk.add(time / FILE);
            disk.write(time / FILE);
            if (chunk.size() == CHUNK) {
                expiring.computeIfAbsent((long) time + retention.applyAsInt(segment), key -> new ArrayList<>())
                        .addAll(chunk);
                chunk.clear();
            }
            List<Integer> expired = expiring.remove((long) time);
            if (expired != null) {
                expired.forEach(disk::delete);
            }
            if ((time + 1) % GIB == 0) {
                disk.clean();
            }
        }
        return 1 + disk.copied / (double) total;
    }

    private static final class ModelDisk {
        private final BitSet retained = new BitSet();
        private final int[] live;
        private long free;
        private long copied;

        ModelDisk(int files, int capacity) {
            live = new int[files];
            free = capacity;
        }

        void write(int file) {
            retained.set(file);
            live[file]++;
            free--;
        }

        void delete(int file) {
            live[file]--;
            free += retained.get(file) ? 0 : 1;
        }

        void clean() {
            assertThat(free).as("free space").isPositive();
            for (List<Candidate> plan = plan(); !plan.isEmpty(); plan = plan()) {
                for (Candidate file : plan) {
                    retained.clear((int) file.id());
                    copied += file.liveBytes();
                    free += FILE - file.liveBytes();
                }
            }
            long liveSize = retained.stream().mapToLong(file -> live[file]).sum();
            assertThat((long) retained.cardinality() * FILE)
                    .as("size of the retained files")
                    .isLessThanOrEqualTo(free < SLACK ? liveSize * 10 / 9 : 2 * liveSize + SLACK);
        }

        private List<Candidate> plan() {
            List<Candidate> files = retained.stream()
                    .mapToObj(file -> new Candidate(file, FILE, live[file], false))
                    .toList();
            return CleaningPolicy.plan(files, SLACK, new Space(free < SLACK, free));
        }
    }
}
