/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static io.headrace.engine.streams.epochs.EpochExamples.cut;
import static io.headrace.engine.streams.epochs.EpochExamples.id;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.streams.RetentionCutSelector.SubscriberBound;
import io.headrace.engine.streams.RetentionCutSelector.Tail;
import io.headrace.engine.streams.Row.SampleRow;
import io.headrace.engine.streams.api.RetentionPolicy;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.epochs.Epoch;
import io.headrace.engine.streams.epochs.EpochExamples;
import io.headrace.engine.streams.epochs.EpochGraph;
import io.headrace.engine.streams.epochs.LowerBound;
import io.headrace.engine.streams.epochs.RandomStreamHistory;
import io.headrace.engine.streams.epochs.StreamCuts;
import io.headrace.engine.streams.epochs.StreamCuts.Order;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import java.util.ArrayList;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RetentionCutSelectorTest {
    private static final long NO_MAX = Long.MAX_VALUE;

    /** A stream with two segments. */
    private final EpochGraph twoSegments = new EpochGraph();

    RetentionCutSelectorTest() {
        twoSegments.add(new Epoch(0, 0, 1, List.of(new SegmentRange(0, 0, 0.5), new SegmentRange(1, 0.5, 1))));
    }

    private static SampleRow sample(long at, StreamCut cut) {
        long size = cut.offsets().values().stream().mapToLong(Long::longValue).sum();
        return new SampleRow(new StreamName("s", "a"), at, cut, size);
    }

    private static SubscriberBound subscriberBound(StreamCut cut) {
        return new SubscriberBound(
                cut, cut.offsets().values().stream().mapToLong(Long::longValue).sum());
    }

    /**
     * Selects a cut from samples of 100, 200, 300 and 400 bytes at times 10, 20, 30 and 40, split evenly between the
     * segments. The tail is 500 bytes at time 50.
     */
    private @Nullable String choose(RetentionPolicy.Type type, long min, long max, @Nullable StreamCut bound) {
        List<SampleRow> samples = new ArrayList<>();
        for (long i = 1; i <= 4; i++) {
            samples.add(sample(10 * i, cut(0, 50 * i, 1, 50 * i)));
        }
        StreamCut chosen = RetentionCutSelector.cut(
                twoSegments,
                new RetentionPolicy(type, min, max),
                samples,
                new Tail(50, 500),
                bound == null ? null : subscriberBound(bound));
        return chosen == null
                ? ""
                : chosen.offsets().get(0L) + "/" + chosen.offsets().get(1L);
    }

    @ParameterizedTest
    @CsvSource({
        // Selects the latest sample that retains the minimum.
        "SIZE, 100, 200/200",
        "SIZE, 101, 150/150",
        "SIZE, 0, 200/200",
        "SIZE, 400, 50/50",
        "SIZE, 401, ''",
        "TIME, 10, 200/200",
        "TIME, 11, 150/150",
        "TIME, 40, 50/50",
        "TIME, 41, ''",
    })
    void retainsMinimumWithoutSubscribers(RetentionPolicy.Type type, long min, String chosen) {
        assertThat(choose(type, min, NO_MAX, null)).isEqualTo(chosen);
        assertThat(choose(type, min, min, null)).as("the maximum is ignored").isEqualTo(chosen);
    }

    @ParameterizedTest
    @CsvSource({
        // Less than the minimum is unread. The minimum sample precedes the subscribers and is selected.
        "100, 10000, 240, 240, 200/200",
        "150, 10000, 220, 220, 150/150",
        // ... the minimum sample overlaps the subscriber bound: select an earlier sample, if any.
        "100, 10000, 190, 240, 150/150",
        "100, 10000, 240, 190, 150/150",
        "100, 10000, 160, 250, 150/150",
        "50, 10000, 249, 240, 200/200",
        "350, 10000, 40, 249, ''",
        // ... no sample retains the minimum: do not truncate.
        "450, 10000, 240, 240, ''",
        // The unread size is between the minimum and the maximum: select the subscriber bound.
        "100, 10000, 190, 190, 190/190",
        "100, 10000, 0, 0, 0/0",
        "100, 10000, 200, 200, 200/200",
        "450, 10000, 10, 10, 10/10",
        // The maximum is reached: select the oldest sample within the limits if it retains less than the subscriber
        // bound.
        "100, 300, 0, 0, 100/100",
        "100, 250, 10, 100, 150/150",
        "100, 390, 50, 50, 100/100",
        "100, 400, 49, 50, 50/50",
        // ... no sample is within the limits: select the minimum sample or the subscriber bound.
        "110, 190, 80, 80, 150/150",
        "310, 390, 30, 30, 50/50",
        "310, 390, 52, 52, 52/52",
        "450, 460, 10, 10, 10/10",
    })
    void selectsCutBySizeWithSubscribers(long min, long max, long first, long second, String chosen) {
        assertThat(choose(RetentionPolicy.Type.SIZE, min, max, cut(0, first, 1, second)))
                .isEqualTo(chosen);
    }

    @ParameterizedTest
    @CsvSource({
        // No sample is old enough.
        "41, 100, 10, 10, ''",
        "41, 41, 10, 10, ''",
        // The minimum sample precedes the subscriber bound.
        "15, 1000, 160, 160, 150/150",
        "15, 30, 150, 151, 150/150",
        // ... it overlaps the bound: select the latest sample at or before the bound, if any.
        "15, 1000, 149, 160, 100/100",
        "15, 25, 149, 160, 100/100",
        "15, 1000, 160, 60, 50/50",
        "15, 1000, 160, 40, ''",
        // ... it is at or after the bound, and no sample has expired: select the bound.
        "15, 1000, 150, 150, 150/150",
        "15, 1000, 30, 40, 30/40",
        // ... a sample has expired, and the bound is at or after it: select the bound.
        "15, 30, 120, 130, 120/130",
        "15, 30, 100, 100, 100/100",
        // ... the bound is earlier: select the latest expired sample, since the next one has unexpired events.
        "15, 30, 90, 90, 100/100",
        "15, 29, 90, 90, 100/100",
        "15, 40, 50, 49, 50/50",
        "25, 29, 90, 90, 100/100",
        // ... the bound overlaps the expired sample: select the expired sample.
        "15, 30, 90, 110, 100/100",
        "15, 35, 40, 110, 50/50",
    })
    void selectsCutByTimeWithSubscribers(long min, long max, long first, long second, String chosen) {
        assertThat(choose(RetentionPolicy.Type.TIME, min, max, cut(0, first, 1, second)))
                .isEqualTo(chosen);
    }

    @Test
    void selectsCutAcrossEpochs() {
        EpochGraph graph = EpochExamples.example();
        StreamCut epoch0 = cut(id(0, 0), 10, id(1, 0), 10);
        StreamCut epoch1 = cut(id(2, 1), 5, id(3, 1), 5, id(1, 0), 20);
        StreamCut epoch2 = cut(id(4, 2), 5, id(5, 2), 5);
        List<SampleRow> samples = List.of(
                new SampleRow(new StreamName("s", "a"), 1, epoch0, 20),
                new SampleRow(new StreamName("s", "a"), 2, epoch1, 40),
                new SampleRow(new StreamName("s", "a"), 3, epoch2, 60));
        RetentionPolicy policy = new RetentionPolicy(RetentionPolicy.Type.SIZE, 10, 1_000);
        StreamCut behind = cut(id(0, 0), 20, id(1, 0), 30);
        assertThat(RetentionCutSelector.cut(graph, policy, samples, new Tail(4, 100), new SubscriberBound(behind, 50)))
                .isEqualTo(behind);
        assertThat(RetentionCutSelector.cut(graph, policy, samples, new Tail(4, 56), new SubscriberBound(behind, 50)))
                .as("epoch 1 overlaps the subscriber bound")
                .isEqualTo(epoch0);
    }

    /** For random histories, the minimum is always retained, and unread data is deleted only above the maximum. */
    @Test
    @Seeded
    void neverTruncatesRequiredData() {
        IntSummaryStatistics chosen = new IntSummaryStatistics();
        Seeds seeds = Seeds.run(200, 4_000, seed -> {
            RandomStreamHistory histories = new RandomStreamHistory(seed);
            Random random = new Random(seed);
            Map<Long, Long> sizes = histories.sealedSizes();
            List<SampleRow> samples = new ArrayList<>();
            StreamCut beginning = StreamCuts.beginning(histories.graph());
            List<StreamCut> steps = histories.walk(120);
            long at = 0;
            for (int i = random.nextInt(30); i < 100; i += 1 + random.nextInt(30)) {
                StreamCut cut = steps.get(i);
                at += 1 + random.nextInt(20);
                samples.add(new SampleRow(
                        new StreamName("s", "a"), at, cut, StreamCuts.size(histories.graph(), sizes, beginning, cut)));
            }
            StreamCut end = steps.get(119);
            Tail tail = new Tail(at + random.nextInt(20), StreamCuts.size(histories.graph(), sizes, beginning, end));
            boolean bySize = random.nextBoolean();
            long scale = bySize ? tail.size() : tail.atMillis();
            long min = (long) (scale * random.nextDouble());
            long max = random.nextInt(4) == 0 ? NO_MAX : min + (long) (scale * random.nextDouble());
            RetentionPolicy policy =
                    new RetentionPolicy(bySize ? RetentionPolicy.Type.SIZE : RetentionPolicy.Type.TIME, min, max);
            List<StreamCut> subscribers = new ArrayList<>();
            for (int i = random.nextInt(3); i > 0; i--) {
                subscribers.add(histories.readUpTo(random.nextInt(110)));
            }
            StreamCut bound = LowerBound.of(histories.graph(), subscribers);
            StreamCut cut = RetentionCutSelector.cut(
                    histories.graph(),
                    policy,
                    samples,
                    tail,
                    bound == null
                            ? null
                            : new SubscriberBound(bound, StreamCuts.size(histories.graph(), sizes, beginning, bound)));
            chosen.accept(cut == null ? 0 : 1);
            if (cut == null) {
                return;
            }
            long kept = tail.size() - StreamCuts.size(histories.graph(), sizes, beginning, cut);
            assertThat(bySize && kept < min).isFalse();
            boolean isSample = samples.stream().anyMatch(s -> s.cut().equals(cut));
            assertThat(isSample || cut.equals(bound)).isTrue();
            if (bound != null && StreamCuts.compare(histories.graph(), bound, cut) != Order.EQUAL_OR_AFTER) {
                long behind = bySize
                        ? tail.size() - StreamCuts.size(histories.graph(), sizes, beginning, bound)
                        : tail.atMillis() - samples.get(0).atMillis();
                assertThat(behind).isGreaterThanOrEqualTo(max);
            }
            if (!bySize) {
                boolean oldEnough = samples.stream()
                        .filter(s -> tail.atMillis() - s.atMillis() >= min)
                        .anyMatch(s -> StreamCuts.compare(histories.graph(), s.cut(), cut) == Order.EQUAL_OR_AFTER);
                assertThat(oldEnough)
                        .as("truncated data must have reached the minimum age")
                        .isTrue();
            }
        });
        seeds.assertCoverage(() -> assertThat(chosen.getAverage()).isGreaterThan(0.25));
    }
}
