/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.spi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.StreamIdentity;
import io.headrace.client.StreamSegment;
import io.headrace.client.UnavailableException;
import io.headrace.client.spi.GeneratedStream.Cut;
import io.headrace.codecs.name.SegmentName;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ReadFrontierTest {

    /** A reader that keeps a position as the client does, and that can be restarted from it. */
    private static final class Reader {
        private final GeneratedStream stream;
        private final Map<Long, Long> ends;
        private final Map<Long, Long> position;
        private final List<Long> reading = new ArrayList<>();
        private final ReadFrontier frontier;
        private boolean isAtEnd;

        Reader(GeneratedStream stream, Map<Long, Long> start, Map<Long, Long> ends) {
            this.stream = stream;
            this.ends = ends;
            this.position = new TreeMap<>(start);
            this.frontier = new ReadFrontier(stream::successors, ends);
            frontier.initialOffsets(start).onSuccess(offsets -> {
                frontier.start(offsets.keySet());
                offsets.forEach(this::open);
            });
        }

        Reader restart() {
            stream.dropResponses();
            return new Reader(stream, position, ends);
        }

        private void open(long segment, long offset) {
            position.put(segment, offset);
            if (offset < 0) {
                finish(segment);
            } else {
                reading.add(segment);
            }
        }

        void step(Random random) {
            if (reading.isEmpty() || random.nextBoolean()) {
                stream.respond();
                return;
            }
            long segment = reading.get(random.nextInt(reading.size()));
            long offset = Objects.requireNonNull(position.get(segment));
            long end = frontier.endOffset(segment);
            SegmentStatus status =
                    offset >= end ? new SegmentStatus.End() : ReadFrontier.inspect(offset, stream.bounds(segment));
            if (status instanceof SegmentStatus.Ready ready) {
                stream.read(segment, ready.from());
                position.put(segment, offset + 1);
            } else if (status instanceof SegmentStatus.DataLost lost) {
                long resume = lost.isSegmentDeleted() ? end : Math.min(end, lost.resumeOffset());
                stream.skip(segment, offset, resume);
                position.put(segment, resume);
            } else if (status instanceof SegmentStatus.End) {
                reading.remove(Long.valueOf(segment));
                finish(segment);
            }
        }

        private void finish(long segment) {
            if (!frontier.endsWithin(segment)) {
                position.put(segment, -1L);
            }
            frontier.finish(segment).onSuccess(progress -> {
                if (progress instanceof ReadProgress.Ready ready) {
                    ready.segments().forEach(next -> open(next.id(), 0));
                }
                frontier.takeRetired().forEach(position::remove);
                isAtEnd |= progress instanceof ReadProgress.End;
            });
        }
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    @Seeded
    void readsEveryEventOnceInKeyOrderOrReportsItLost(boolean isBounded, boolean isTruncated) {
        Seeds.run(40, 500, seed -> run(new Random(seed), isBounded, isTruncated));
    }

    private static void run(Random random, boolean isBounded, boolean isTruncated) {
        GeneratedStream stream = new GeneratedStream(random);
        for (int changes = random.nextInt(60); changes > 0; changes--) {
            stream.change();
        }
        List<Cut> cuts = stream.cuts();
        int first = random.nextInt(cuts.size());
        Cut end = cuts.get(first + random.nextInt(cuts.size() - first));
        stream.expectReadFrom(cuts.get(first));
        Reader reader = new Reader(stream, cuts.get(first).offsets(), isBounded ? end.offsets() : Map.of());
        for (int step = 0; step < 300 && !reader.isAtEnd; step++) {
            int choice = random.nextInt(100);
            if (choice < 15) {
                stream.change();
            } else if (choice < 19) {
                reader = reader.restart();
            } else if (choice < 20 && isTruncated) {
                stream.truncate();
            } else {
                reader.step(random);
            }
        }
        stream.seal();
        for (int step = 0; step < 100_000 && !reader.isAtEnd; step++) {
            reader.step(random);
        }
        assertThat(reader.isAtEnd).isTrue();
        stream.assertReadUpTo(isBounded ? end : stream.tail());
    }

    @Test
    void attributesLowerSegmentNumbersOfAnyEpochToDeletedStream() {
        StreamIdentity identity = new StreamIdentity(Optional.empty(), 5);
        for (long offset : List.of(-1L, 0L, 7L)) {
            assertThat(ReadFrontier.inspect(identity, SegmentName.id(3, 4), offset, Optional.empty()))
                    .isEqualTo(new SegmentStatus.Recreated());
        }
        assertThat(ReadFrontier.inspect(identity, SegmentName.id(0, 5), 0, Optional.empty()))
                .isEqualTo(new SegmentStatus.DataLost(-1));
    }

    @Test
    void blockingFrontierThrowsTheLookupFailure() {
        UnavailableException failure = new UnavailableException("down");
        ReadFrontier frontier = ReadFrontier.blocking(
                segment -> {
                    throw failure;
                },
                Map.of());
        assertThatThrownBy(() -> ReadFrontier.resultOf(frontier.successors(0, List.of(0L))))
                .isSameAs(failure);
    }

    @Test
    void skipsExpiredSegmentsWithoutRewindingOtherKeys() {
        long longLived = SegmentName.id(0, 0);
        long expired = SegmentName.id(2, 3);
        long oldest = SegmentName.id(5, 6);
        long later = SegmentName.id(6, 7);
        List<Long> oldestEpoch = List.of(longLived, oldest);
        ReadFrontier frontier = ReadFrontier.blocking(
                id -> id == longLived
                        ? List.of(new Successor(new StreamSegment(later, 0, 0.5), List.of(id)))
                        : List.of(),
                Map.of());

        for (long retained : List.of(longLived, later)) {
            assertThat(frontier.skipExpired(Map.of(retained, 9L, expired, 4L), oldestEpoch)
                            .result())
                    .isEqualTo(Map.of(retained, 9L, oldest, 0L));
            assertThat(frontier.skipExpired(Map.of(retained, 9L), oldestEpoch).result())
                    .isEqualTo(Map.of(retained, 9L));
        }
    }
}
