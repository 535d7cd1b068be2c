/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.StreamSegment;
import io.headrace.client.spi.Successor;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class BatchEndCalculatorTest {
    private static final int CELLS = 8;

    /** An in-memory stream model whose key space is divided into cells. */
    private static final class ModelStream implements SegmentGraph {
        private record Segment(long id, int low, int high, List<Long> predecessors) {
            boolean overlaps(Segment other) {
                return low < other.high && other.low < high;
            }
        }

        private final Map<Long, Segment> all = new HashMap<>();
        private final Map<Long, Long> lengths = new HashMap<>();
        private final List<Segment> current = new ArrayList<>();
        private int epoch;

        ModelStream() {
            add(0, 4, List.of());
            add(4, CELLS, List.of());
        }

        private void add(int low, int high, List<Long> predecessors) {
            Segment segment = new Segment(((long) epoch << 32) + all.size(), low, high, predecessors);
            all.put(segment.id, segment);
            lengths.put(segment.id, 0L);
            current.add(segment);
        }

        /** Replaces up to three adjacent segments with a random set of successors. */
        void scale(Random random) {
            current.sort((one, two) -> Integer.compare(one.low, two.low));
            int first = random.nextInt(current.size());
            int last = Math.min(current.size(), first + 1 + random.nextInt(3));
            List<Segment> replaced = new ArrayList<>(current.subList(first, last));
            current.removeAll(replaced);
            epoch++;
            int low = replaced.get(0).low;
            int high = replaced.get(replaced.size() - 1).high;
            while (low < high) {
                int end = Math.min(high, low + 1 + random.nextInt(high - low));
                Segment range = new Segment(-1, low, end, List.of());
                add(
                        low,
                        end,
                        replaced.stream()
                                .filter(range::overlaps)
                                .map(Segment::id)
                                .toList());
                low = end;
            }
        }

        void append(Random random) {
            lengths.merge(current.get(random.nextInt(current.size())).id, 1L + random.nextInt(5), Long::sum);
        }

        SortedMap<Long, Long> tail() {
            return current.stream()
                    .collect(Collectors.toMap(
                            Segment::id,
                            segment -> lengths.getOrDefault(segment.id, 0L),
                            (one, two) -> one,
                            TreeMap::new));
        }

        @Override
        public OptionalLong end(long segment) {
            return OptionalLong.of(lengths.getOrDefault(segment, 0L));
        }

        @Override
        public List<Successor> successors(long segment) {
            return all.values().stream()
                    .filter(one -> one.predecessors.contains(segment))
                    .map(one -> new Successor(new StreamSegment(one.id, 0, 1), one.predecessors))
                    .toList();
        }

        Segment segment(long id) {
            return Objects.requireNonNull(all.get(id));
        }
    }

    /** Reads a stream in batches and checks that each byte is read exactly once, in order per key. */
    private static final class VerifyingReader {
        private final ModelStream stream;
        private final Map<Long, Long> read = new HashMap<>();
        private SortedMap<Long, Long> position;

        VerifyingReader(ModelStream stream) {
            this.stream = stream;
            this.position = stream.tail();
        }

        void readBatch(SortedMap<Long, Long> target, Random limit) {
            SortedMap<Long, Long> end = new TreeMap<>(BatchEndCalculator.compute(position, target, stream));
            Map<Long, Long> before = new HashMap<>(read);
            List<ModelStream.Segment> parallel = new ArrayList<>();
            end.replaceAll((id, offset) -> {
                long from = position.getOrDefault(id, 0L);
                assertThat(from).isEqualTo(before.getOrDefault(id, 0L));
                long to = from == offset || limit.nextBoolean() ? offset : from + 1;
                if (from < to) {
                    ModelStream.Segment segment = stream.segment(id);
                    assertThat(parallel).noneMatch(segment::overlaps);
                    parallel.add(segment);
                    assertThat(segment.predecessors())
                            .allMatch(one -> before.getOrDefault(one, 0L).equals(stream.lengths.get(one)));
                    read.put(id, to);
                }
                return to;
            });
            position = end;
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1000, 2000, 3000})
    void readsExactlyOnceInOrder(int firstSeed) {
        for (int seed = firstSeed; seed < firstSeed + 1000; seed++) {
            Random random = new Random(seed);
            ModelStream stream = new ModelStream();
            VerifyingReader reader = new VerifyingReader(stream);
            for (int step = 0; step < 60; step++) {
                switch (random.nextInt(4)) {
                    case 0 -> stream.scale(random);
                    case 1 -> reader.readBatch(stream.tail(), random);
                    default -> stream.append(random);
                }
            }
            SortedMap<Long, Long> tail = stream.tail();
            stream.scale(random);
            stream.append(random);
            for (int left = 1000; !reader.position.equals(tail); left--) {
                assertThat(left).as("batches left, seed %s", seed).isPositive();
                reader.readBatch(tail, random);
            }
            Map<Long, Long> all = new HashMap<>(stream.lengths);
            all.keySet().removeIf(id -> stream.current.stream().anyMatch(one -> one.id == id) && !tail.containsKey(id));
            tail.forEach(all::put);
            all.values().removeIf(length -> length == 0);
            assertThat(reader.read).as("seed %s", seed).isEqualTo(all);
        }
    }

    /** Other clients' checkpoints may omit a fully read predecessor of a merged segment. */
    @Test
    void acceptsStartThatOmitsFinishedPredecessor() {
        ModelStream stream = new ModelStream();
        stream.lengths.put(0L, 7L);
        stream.lengths.put(1L, 7L);
        stream.current.clear();
        stream.epoch++;
        stream.add(0, CELLS, List.of(0L, 1L));
        long merged = stream.current.get(0).id;
        SortedMap<Long, Long> first = BatchEndCalculator.compute(new TreeMap<>(Map.of(1L, 3L)), stream.tail(), stream);
        assertThat(first).isEqualTo(Map.of(1L, 7L));
        assertThat(BatchEndCalculator.compute(first, stream.tail(), stream)).isEqualTo(Map.of(merged, 0L));
    }

    @Test
    void staysAtEndOfSealedStream() {
        ModelStream stream = new ModelStream();
        stream.lengths.put(0L, 7L);
        SortedMap<Long, Long> end =
                BatchEndCalculator.compute(new TreeMap<>(Map.of(0L, 0L, 1L, 0L)), stream.tail(), stream);
        assertThat(end).isEqualTo(Map.of(0L, 7L, 1L, 0L));
        assertThat(BatchEndCalculator.compute(end, new TreeMap<>(), stream)).isEqualTo(end);
    }
}
