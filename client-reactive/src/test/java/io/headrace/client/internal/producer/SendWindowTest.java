/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.producer;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.StreamRecord;
import io.headrace.client.StreamSegment;
import io.headrace.client.internal.producer.EventSequence.NumberedEvent;
import io.headrace.client.internal.write.KeyRangeMap;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Runs the sending and deduplication logic against a model of a stream whose segments make progress independently. */
final class SendWindowTest {
    private static final int KEYS = 100;

    private static final class StreamModel {
        final List<Long> log = new ArrayList<>();
        final Map<StreamSegment, Long> lastBySegment = new HashMap<>();
        final Map<StreamSegment, Deque<Long>> network = new HashMap<>();
        List<StreamSegment> segments = List.of();
        EventSequence events = new EventSequence(Long.MAX_VALUE);
        SendWindow<StreamSegment> window = new SendWindow<>(events);
        long nextId;

        void scale(int count) {
            segments.forEach(segment -> window.onSealed(segment, lastBySegment.getOrDefault(segment, 0L)));
            network.clear();
            window.rewind();
            segments = IntStream.range(0, count)
                    .mapToObj(i -> new StreamSegment(nextId++, (double) i / count, (i + 1.0) / count))
                    .toList();
        }

        void crash() {
            RecoveredSequence recovered = new RecoveredSequence(events.acknowledged(), Map.copyOf(lastBySegment));
            network.clear();
            events = new EventSequence(Long.MAX_VALUE);
            events.beginAfter(recovered);
            window = new SendWindow<>(events);
        }

        /** Many of the keys lie exactly on a segment boundary. */
        void offer(long first, int count, boolean isBatched) {
            List<NumberedEvent> batch = IntStream.range(0, count)
                    .mapToObj(i -> new NumberedEvent(
                            StreamRecord.of(new byte[0]), (double) ((first + i) * 37 % KEYS) / KEYS, isBatched))
                    .toList();
            assertThat(events.accept(first, batch).failed()).isFalse();
        }

        void send() {
            window.fill(
                    KeyRangeMap.of(segments, segment -> segment)::ownerAt,
                    true,
                    (segment, event) -> network.computeIfAbsent(segment, first -> new ArrayDeque<>())
                            .add(event.sequence()));
        }

        void store(StreamSegment segment, int count, boolean isReplyDelivered) {
            Deque<Long> queue = network.getOrDefault(segment, new ArrayDeque<>());
            for (int i = 0; i < count && !queue.isEmpty(); i++) {
                long sequence = queue.remove();
                assertThat(sequence).isGreaterThan(lastBySegment.getOrDefault(segment, 0L));
                lastBySegment.put(segment, sequence);
                log.add(sequence);
            }
            if (isReplyDelivered) {
                window.onStored(segment, lastBySegment.getOrDefault(segment, 0L));
            }
        }

        /** Stores all accepted events, and returns the number of sequential append round trips. */
        int drain() {
            int rounds = 0;
            for (; events.stored() < events.accepted(); rounds++) {
                assertThat((long) rounds).isLessThanOrEqualTo(events.accepted());
                send();
                segments.forEach(segment -> store(segment, Integer.MAX_VALUE, true));
            }
            return rounds;
        }
    }

    private static int roundTrips(int segments, boolean isBatched) {
        StreamModel model = new StreamModel();
        model.scale(segments);
        model.offer(1, 3_000, isBatched);
        return model.drain();
    }

    @Test
    void sendsBatchInOneRoundTripRegardlessOfSegments() {
        assertThat(IntStream.of(1, 8, 64).map(segments -> roundTrips(segments, true)))
                .containsOnly(1);
    }

    @Test
    void waitsAtEachChangeOfSegmentForSingleEvents() {
        assertThat(roundTrips(1, false)).isEqualTo(1);
        assertThat(roundTrips(8, false)).isEqualTo(3_000);
    }

    @Test
    @Seeded
    void storesEachEventOnceAndInKeyOrderDespiteFaults() {
        Seeds.run(20, 300, seed -> {
            Random random = new Random(seed);
            StreamModel model = new StreamModel();
            model.scale(4);
            for (int step = 0; step < 300; step++) {
                step(model, random);
            }
            model.offer(1, (int) Collections.max(model.log).longValue(), true);
            model.drain();

            assertThat(model.log).hasSize((int) model.events.accepted());
            Map<Long, Long> lastByKey = new HashMap<>();
            assertThat(model.log).allMatch(sequence -> {
                Long previous = lastByKey.put(sequence % KEYS, sequence);
                return previous == null ? sequence <= KEYS : sequence == previous + KEYS;
            });
        });
    }

    private static void step(StreamModel model, Random random) {
        switch (random.nextInt(20)) {
            case 0 -> model.crash();
            case 1 -> model.scale(1 + random.nextInt(8));
            case 2, 3 -> model.events.acknowledge(model.events.stored());
            case 4, 5, 6, 7 ->
                model.offer(
                        Math.max(1, model.events.accepted() + 1 - random.nextInt(5)),
                        1 + random.nextInt(60),
                        random.nextInt(20) > 0);
            default ->
                model.store(
                        model.segments.get(random.nextInt(model.segments.size())),
                        random.nextInt(40),
                        random.nextBoolean());
        }
        model.send();
    }
}
