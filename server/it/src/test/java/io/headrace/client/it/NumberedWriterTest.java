/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.ClientOptions;
import io.headrace.client.ClosedException;
import io.headrace.client.ConflictException;
import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyRange;
import io.headrace.client.NotFoundException;
import io.headrace.client.NumberedWriter;
import io.headrace.client.OutOfSequenceException;
import io.headrace.client.SealedException;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.StreamSegment;
import io.headrace.client.UnavailableException;
import io.headrace.client.WriterOptions;
import io.headrace.codecs.name.RoutingKeyHash;
import io.headrace.codecs.name.SegmentName;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests deduplication by sequence number across writers. */
@Tag("long")
final class NumberedWriterTest extends ClientTest {
    private static final int KEYS = 7;

    private NumberedWriter<String> writer(StreamName stream, String producer) {
        return writer(stream, producer, Duration.ofMinutes(1));
    }

    private NumberedWriter<String> writer(StreamName stream, String producer, Duration deadline) {
        return client.numberedWriter(
                stream, producer, Serializers.utf8(), WriterOptions.defaults().withDeadline(deadline));
    }

    /** Writes events and simulates a crash before the writer records its progress. */
    private void writeAndCrash(StreamName stream, String producer, int from, int to) {
        write(writer(stream, producer, Duration.ofHours(1)), from, to);
    }

    private static String event(long sequence) {
        return (sequence - 1) % KEYS + "/" + (sequence - 1);
    }

    private static Single<Boolean> write(NumberedWriter<String> writer, long sequence) {
        return writer.write(sequence, event(sequence).substring(0, 1), event(sequence))
                .map(result -> !result.isDuplicate());
    }

    /** Writes an inclusive range of sequence numbers and returns whether each event was new. */
    private static List<Boolean> write(NumberedWriter<String> writer, int from, int to) {
        return Flowable.rangeLong(from, to - from + 1)
                .concatMapEager(sequence -> write(writer, sequence).toFlowable(), to, 1)
                .toList()
                .blockingGet();
    }

    private void split(StreamName stream) {
        List<StreamSegment> current = admin.currentSegments(stream).blockingGet();
        Set<Long> ids = current.stream().map(StreamSegment::id).collect(Collectors.toSet());
        int parts = current.size() == 4 ? 2 : current.size() + 1;
        List<KeyRange> ranges = IntStream.range(0, parts)
                .mapToObj(i -> new KeyRange((double) i / parts, (double) (i + 1) / parts))
                .toList();
        admin.scale(stream, ids, ranges).blockingAwait();
    }

    @Test
    void deduplicatesResentEvents() {
        StreamName stream = stream("a", 3);
        assertThat(write(writer(stream, "p"), 1, 50)).hasSize(50).doesNotContain(false);
        NumberedWriter<String> second = writer(stream, "p");
        assertThat(second.last().blockingGet()).isEqualTo(50);
        assertThat(write(second, 31, 50)).doesNotContain(true);
        assertThat(write(second, 41, 70).subList(10, 30)).doesNotContain(false);
        // Sequence numbers are tracked per producer.
        assertThat(writer(stream, "q").write(1, "k", "other").blockingGet().isDuplicate())
                .isFalse();
        List<String> all = new ArrayList<>(readAll(stream));
        assertThat(all.remove("other")).isTrue();
        assertOrder(all, KEYS, 70);
    }

    @Test
    void keepsSequenceOfEphemeralProducerThroughFirstScaling() {
        for (boolean isSameWriter : new boolean[] {true, false}) {
            StreamName stream = stream("a-" + isSameWriter, 1);
            NumberedWriter<String> first = writer(stream, "_p");
            write(first, 1, 10);
            NumberedWriter<String> second = writer(stream, "_p");
            assertThat(write(second, 9, 12)).containsExactly(false, false, true, true);

            split(stream);
            assertThat(write(isSameWriter ? second : writer(stream, "_p"), 12, 14))
                    .containsExactly(false, true, true);

            assertThat(writer(stream, "_p").last().blockingGet()).isEqualTo(14);
            assertOrder(readAll(stream), KEYS, 14);
        }
    }

    /** Writers with a deferred entry do not fence each other. The other client stands for a gateway that was abandoned. */
    @Test
    void doesNotRepeatEventsThatAnotherEphemeralWriterHasStored() {
        for (boolean isScaled : new boolean[] {false, true}) {
            StreamName stream = stream("a-" + isScaled, 1);
            NumberedWriter<String> late = writer(stream, "_p");
            assertThat(late.last().blockingGet()).isZero();
            try (HeadraceClient other = HeadraceClient.connect(server.controller())) {
                NumberedWriter<String> current =
                        other.numberedWriter(stream, "_p", Serializers.utf8(), WriterOptions.defaults());
                if (isScaled) {
                    split(stream);
                }
                write(current, 1, 3);

                List<StreamRecord<String>> batch = LongStream.rangeClosed(1, 5)
                        .mapToObj(sequence -> StreamRecord.of(event(sequence)))
                        .toList();
                assertThatThrownBy(late.writeBatch(1, batch)::blockingGet).isInstanceOf(UnavailableException.class);

                assertThat(write(current, 4, 6)).doesNotContain(false);
            }
            assertOrder(readAll(stream), KEYS, 6);
        }
    }

    @Test
    void deduplicatesAcrossConcurrentEphemeralWritersDuringScaling() {
        StreamName stream = stream("a", 1);
        var writing = Flowable.range(0, 4)
                .flatMapCompletable(number -> Completable.using(
                        () -> HeadraceClient.connect(server.controller()),
                        own -> {
                            NumberedWriter<String> writer =
                                    own.numberedWriter(stream, "_p", Serializers.utf8(), WriterOptions.defaults());
                            return Flowable.rangeLong(1, 400)
                                    .concatMapEager(
                                            sequence -> write(writer, sequence).toFlowable(), 3 + number, 1)
                                    .ignoreElements()
                                    .onErrorComplete();
                        },
                        HeadraceClient::close))
                .test();
        eventually(() -> !readAll(stream).isEmpty());
        split(stream);
        writing.awaitDone(HANG_SECONDS, TimeUnit.SECONDS).assertComplete();

        write(writer(stream, "_p"), 1, 400);

        assertOrder(readAll(stream), KEYS, 400);
    }

    @Test
    void rejectsOutOfSequenceEvents() {
        StreamName stream = stream("a", 2);
        NumberedWriter<String> writer = writer(stream, "p");
        assertThat(writer.last().blockingGet()).isZero();
        assertThatThrownBy(() -> write(writer, 2).blockingGet())
                .isInstanceOfSatisfying(
                        OutOfSequenceException.class,
                        gap -> assertThat(gap.last()).isZero())
                .hasMessageContaining("expected sequence number 1");
        write(writer, 1, 3);
        assertThatThrownBy(() -> write(writer, 5).blockingGet())
                .isInstanceOfSatisfying(
                        OutOfSequenceException.class,
                        gap -> assertThat(gap.last()).isEqualTo(3));
        assertThat(write(writer, 4).blockingGet()).isTrue();
        for (long wrong : new long[] {0, -1, Long.MAX_VALUE, NumberedWriter.MAX_SEQUENCE + 1}) {
            assertThatThrownBy(() -> writer.write(wrong, "x").blockingGet())
                    .isInstanceOf(IllegalArgumentException.class);
        }
        assertThatThrownBy(() -> writer(stream, "not a name")).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(
                        () -> writer(new StreamName(scope, "none"), "p").last().blockingGet())
                .isInstanceOf(NotFoundException.class);
    }

    @Test
    void fencesOlderWriter() {
        StreamName stream = stream("a", 3);
        NumberedWriter<String> first = writer(stream, "p");
        write(first, 1, 10);
        NumberedWriter<String> second = writer(stream, "p");
        assertThat(write(second, 11, 11)).containsExactly(true);
        assertThatThrownBy(() -> write(first, 1, 40)).isInstanceOf(ConflictException.class);
        assertThatThrownBy(() -> write(first, 12).blockingGet()).isInstanceOf(ConflictException.class);
        assertThat(write(second, 12, 30)).doesNotContain(false);
        assertOrder(readAll(stream), KEYS, 30);
    }

    @Test
    void fencesOlderWriterDuringInitialization() {
        StreamName stream = stream("a", 2);
        writeAndCrash(stream, "p", 1, 10);
        try (FaultyControllerProxy slow =
                        FaultyControllerProxy.droppingResponses(server.controller(), "getRetainedEpoch");
                HeadraceClient other = HeadraceClient.connect(slow.address())) {
            NumberedWriter<String> earlier =
                    other.numberedWriter(stream, "p", Serializers.utf8(), WriterOptions.defaults());
            var initialization = earlier.last().test();
            eventually(() -> slow.droppedResponses() > 0);
            NumberedWriter<String> later = writer(stream, "p");
            assertThat(later.last().blockingGet()).isEqualTo(10);
            slow.heal();
            initialization.awaitDone(HANG_SECONDS, TimeUnit.SECONDS).assertError(ConflictException.class);
            assertThatThrownBy(() -> earlier.write(11, "k", "earlier").blockingGet())
                    .isInstanceOf(ConflictException.class);
            assertThat(later.write(11, "k", "later").blockingGet().isDuplicate())
                    .isFalse();
        }
        assertThat(readAll(stream)).hasSize(11).contains("later");
    }

    @Test
    void rejectsWritesOnceCloseStarts() {
        StreamName stream = stream("a", 1);
        NumberedWriter<String> writer = writer(stream, "p");
        var before = Flowable.rangeLong(1, 50)
                .flatMapSingle(sequence -> write(writer, sequence), false, 50)
                .test();
        var closing = writer.close().test();
        write(writer, 51).test().awaitDone(HANG_SECONDS, TimeUnit.SECONDS).assertError(ClosedException.class);
        closing.awaitDone(HANG_SECONDS, TimeUnit.SECONDS).assertComplete();
        before.awaitDone(HANG_SECONDS, TimeUnit.SECONDS).assertValueCount(50);
        assertOrder(readAll(stream), KEYS, 50);
        assertThat(writer(stream, "p").last().blockingGet()).isEqualTo(50);
    }

    @Test
    void deduplicatesAcrossConcurrentWriters() {
        StreamName stream = stream("a", 4);
        Flowable.range(0, 8)
                .flatMapCompletable(number -> {
                    NumberedWriter<String> writer = writer(stream, "p");
                    // Each writer continues until it is fenced.
                    return Flowable.rangeLong(1, 200)
                            .concatMapEager(sequence -> write(writer, sequence).toFlowable(), 50, 1)
                            .ignoreElements()
                            .onErrorComplete();
                })
                .blockingAwait();
        write(writer(stream, "p"), 1, 200);
        assertOrder(readAll(stream), KEYS, 200);
    }

    @Test
    void preservesSequenceAcrossScaling() {
        StreamName stream = stream("a", 2);
        NumberedWriter<String> writer = writer(stream, "p");
        for (int round = 0; round < 4; round++) {
            int first = round * 100 + 1;
            var writing = Flowable.rangeLong(first, 100)
                    .concatMapEager(sequence -> write(writer, sequence).toFlowable(), 100, 1)
                    .toList()
                    .cache();
            var unused = writing.subscribe();
            split(stream);
            assertThat(writing.blockingGet()).hasSize(100).doesNotContain(false);
        }
        split(stream);
        // A new writer must recover the sequence number from sealed segments.
        assertThat(write(writer(stream, "p"), 301, 410).subList(0, 100)).doesNotContain(true);
        assertOrder(readAll(stream), KEYS, 410);
    }

    @Test
    void recoversSequenceAfterTruncation() {
        StreamName stream = stream("a", 2);
        NumberedWriter<String> writer = writer(stream, "p");
        write(writer, 1, 20);
        writer.close().blockingAwait();
        assertThatThrownBy(() -> write(writer, 21).blockingGet()).isInstanceOf(ClosedException.class);
        writeAndCrash(stream, "q", 1, 20);
        split(stream);
        admin.truncate(admin.tail(stream).blockingGet()).blockingAwait();
        NumberedWriter<String> next = writer(stream, "p");
        assertThat(next.last().blockingGet()).isEqualTo(20);
        assertThat(write(next, 20, 21)).containsExactly(false, true);
        assertThat(writer(stream, "q").last().blockingGet()).isEqualTo(20);
    }

    /** Returns a routing key that hashes to the upper or lower half of the key space. */
    private static String key(boolean isUpper) {
        return IntStream.iterate(0, i -> i + 1)
                .mapToObj(Integer::toString)
                .filter(key -> RoutingKeyHash.position(key) > 0.5 == isUpper)
                .findFirst()
                .orElseThrow();
    }

    /** Splits the upper of the two segments. */
    private void splitUpper(StreamName stream) {
        admin.scale(stream, Set.of(1L), List.of(new KeyRange(0.5, 0.75), new KeyRange(0.75, 1)))
                .blockingAwait();
    }

    /** Splits the upper segment and truncates the stream at its tail. */
    private void deleteUpper(StreamName stream) {
        splitUpper(stream);
        admin.truncate(admin.tail(stream).blockingGet()).blockingAwait();
    }

    @Test
    void recoversSequenceFromEarlierEpoch() {
        StreamName stream = stream("a", 2);
        splitUpper(stream);
        NumberedWriter<String> abandoned = writer(stream, "p");
        assertThat(abandoned.write(1, key(true), "1").blockingGet().isDuplicate())
                .isFalse();
        assertThat(abandoned.write(2, key(false), "2").blockingGet().isDuplicate())
                .isFalse();
        assertThat(writer(stream, "p").last().blockingGet()).isEqualTo(2);
        admin.scale(stream, Set.of(SegmentName.id(1, 2)), List.of(new KeyRange(0.5, 0.6), new KeyRange(0.6, 0.75)))
                .blockingAwait();
        assertThat(writer(stream, "p").last().blockingGet()).isEqualTo(2);
    }

    @Test
    void reroutesWhenSegmentIsDeletedBeforeFirstEvent() {
        StreamName stream = stream("a", 2);
        NumberedWriter<String> writer = writer(stream, "p");
        assertThat(writer.write(1, key(false), "1").blockingGet().isDuplicate()).isFalse();
        deleteUpper(stream);
        assertThat(writer.write(2, key(true), "2").blockingGet().isDuplicate()).isFalse();
        assertThat(readAll(stream)).containsExactly("2");
        assertThat(writer(stream, "p").last().blockingGet()).isEqualTo(2);
    }

    @Test
    void reroutesWhenSegmentIsDeletedBetweenEvents() {
        StreamName stream = stream("a", 2);
        NumberedWriter<String> writer = writer(stream, "p");
        assertThat(writer.write(1, key(true), "1").blockingGet().isDuplicate()).isFalse();
        deleteUpper(stream);
        assertThat(writer.write(2, key(true), "2").blockingGet().isDuplicate()).isFalse();
        assertThat(readAll(stream)).containsExactly("2");
        assertThat(writer(stream, "p").last().blockingGet()).isEqualTo(2);
    }

    @Test
    void recoversActiveWriterSequenceAfterSegmentDeletion() {
        StreamName stream = stream("a", 2);
        Duration deadline = Duration.ofSeconds(5);
        NumberedWriter<String> writer = writer(stream, "p", deadline);
        long last = 0;
        assertThat(writer.write(++last, key(false), "x").blockingGet().isDuplicate())
                .isFalse();
        deleteUpper(stream);
        long endNanos = System.nanoTime() + 2 * deadline.toNanos();
        while (System.nanoTime() < endNanos) {
            assertThat(writer.write(++last, key(false), "x").blockingGet().isDuplicate())
                    .isFalse();
        }
        // The previous writer was not closed, which simulates a crash.
        assertThat(writer(stream, "p").last().blockingGet()).isEqualTo(last);
    }

    @Test
    void recoversIdleWriterSequenceAfterSegmentDeletion() {
        StreamName stream = stream("a", 2);
        Flowable.range(0, 100)
                .flatMapSingle(
                        i -> writer(stream, "p" + i, Duration.ofSeconds(5)).write(1, key(true), "x"), false, 10)
                .ignoreElements()
                .blockingAwait();
        deleteUpper(stream);
        // Query each producer only once: last() fences the previous writer, which then stops recording its progress.
        AtomicInteger nextProducer = new AtomicInteger();
        eventually(() -> writer(stream, "p" + nextProducer.getAndIncrement())
                        .last()
                        .onErrorReturnItem(-1L)
                        .blockingGet()
                == 1);
    }

    /** Both writers share a connection, so the segment store cannot distinguish them by connection. */
    @Test
    void fencesWriterOnSameEventLoop() {
        StreamName stream = stream("a", 1);
        try (HeadraceClient single =
                HeadraceClient.connect(ClientOptions.of(server.controller()).withLoops(1))) {
            NumberedWriter<String> first =
                    single.numberedWriter(stream, "p", Serializers.utf8(), WriterOptions.defaults());
            write(first, 1, 10);
            NumberedWriter<String> second =
                    single.numberedWriter(stream, "p", Serializers.utf8(), WriterOptions.defaults());
            assertThat(second.last().blockingGet()).isEqualTo(10);
            assertThatThrownBy(() -> write(first, 11).blockingGet()).isInstanceOf(ConflictException.class);
            assertThat(write(second, 11, 20)).doesNotContain(false);
        }
        assertOrder(readAll(stream), KEYS, 20);
    }

    @Test
    void rejectsWritesToSealedStream() {
        StreamName stream = stream("a", 2);
        write(writer(stream, "p"), 1, 5);
        admin.sealStream(stream).blockingAwait();
        NumberedWriter<String> writer = writer(stream, "p");
        assertThat(write(writer, 5).blockingGet()).isFalse();
        assertThatThrownBy(() -> write(writer, 6).blockingGet()).isInstanceOf(SealedException.class);
        assertThatThrownBy(() -> writer.close().blockingAwait()).isInstanceOf(SealedException.class);
    }
}
