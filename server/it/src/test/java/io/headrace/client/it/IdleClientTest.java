/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.Delivery;
import io.headrace.client.Event;
import io.headrace.client.EventReader;
import io.headrace.client.EventWriter;
import io.headrace.client.KeyRange;
import io.headrace.client.NotFoundException;
import io.headrace.client.NumberedWriter;
import io.headrace.client.ReadFrom;
import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.ReaderOptions;
import io.headrace.client.SegmentRange;
import io.headrace.client.Serializers;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.TruncatedException;
import io.headrace.client.WriterOptions;
import io.headrace.client.admin.StreamLag.Deleted;
import io.reactivex.rxjava3.core.Flowable;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests clients that resume after the stream has scaled and their segments were truncated. */
@Tag("long")
final class IdleClientTest extends GroupTestBase {
    private static final KeyRange[] UNEVEN = {new KeyRange(0, 0.3), new KeyRange(0.3, 1)};
    private static final KeyRange[] HALVES = {new KeyRange(0, 0.5), new KeyRange(0.5, 1)};

    @Test
    void resumesReaderThatMissedNothing() {
        StreamName stream = stream("a", 2);
        write(stream, 0, 20);
        StreamCut position = admin.tail(stream).blockingGet();
        scaleTwiceAndTruncate(stream);
        write(stream, 20, 1);

        assertThat(readFrom(position, false)).containsExactly(event(20));
    }

    @Test
    void reportsLossInSuccessorOfFullyReadSegment() {
        StreamName stream = stream("a", 2);
        ReaderGroup group = createCheckpointingGroup("g", stream);
        StreamCut position = admin.tail(stream).blockingGet();
        scale(stream, UNEVEN);
        write(stream, 0, 1);
        scaleTwiceAndTruncate(stream);
        write(stream, 1, 1);

        assertThatThrownBy(() -> readFrom(position, false)).isInstanceOf(TruncatedException.class);
        assertThat(readFrom(position, true)).containsExactly(event(1));
        assertThat(deleted(group, stream)).isEqualTo(Deleted.EVENTS);
    }

    @Test
    void reportsOnlyStreamInWhichGroupMissedEvents() {
        StreamName intact = stream("intact", 2);
        StreamName missed = stream("missed", 1);
        createGroup("g", ReaderGroupConfiguration.of(intact, missed));
        ReaderGroup group = groups.group("g");
        scaleTwiceAndTruncate(intact);
        write(missed, 0, 1);
        scaleTwiceAndTruncate(missed);

        assertThat(deleted(group, intact)).isEqualTo(Deleted.NOTHING);
        assertThatThrownBy(() -> readToEnd(group))
                .hasMessageContaining(missed.toString())
                .hasMessageNotContaining(intact.toString());
    }

    @Test
    void recoversProducerThatWasNotClosed() {
        StreamName stream = stream("a", 1);
        scale(stream, HALVES);
        replaceUpperHalf(stream);
        assertThat(isStored(producer(stream), 1)).isTrue();
        scaleTwiceAndTruncate(stream);

        NumberedWriter<String> next = producer(stream);
        assertThat(isStored(next, 1)).isFalse();
        assertThat(isStored(next, 2)).isTrue();
    }

    @Test
    void reportsExpiredPositionAndContinuesOnRequest() {
        StreamName stream = stream("a", 2);
        ReaderGroup group = createCheckpointingGroup("g", stream);
        StreamCut position = admin.tail(stream).blockingGet();
        write(stream, 0, 20);
        expireUpperHalf(stream);
        write(stream, 0, 20);
        admin.sealStream(stream).blockingAwait();

        assertThatThrownBy(() -> admin.successors(stream, 1).blockingGet())
                .isInstanceOf(TruncatedException.class)
                .hasMessageContaining("expired");
        assertThatThrownBy(() -> readFrom(position, false)).isInstanceOf(TruncatedException.class);
        assertReadOnceInOrder(20, readFrom(position, true));
        EventReader<String> batch = client.reader(stream, Serializers.utf8()).from(ReadFrom.cut(position));
        assertReadOnceInOrder(
                20,
                batch.ranges()
                        .concatMap(batch::events)
                        .map(Event::value)
                        .toList()
                        .blockingGet());

        assertThat(batch.with(ReaderOptions.defaults().withSkipTruncated(true))
                        .events(new SegmentRange(stream, 1, 0, 11))
                        .count()
                        .blockingGet())
                .isZero();

        assertThat(deleted(group, stream)).isEqualTo(Deleted.EVENTS);
        assertThatThrownBy(() -> readToEnd(group))
                .isInstanceOf(TruncatedException.class)
                .hasMessageContaining("has expired");
        await(group.readers(), readers -> readers.isEmpty());
        assertReadOnceInOrder(20, readToEnd(group));
    }

    @Test
    void keepsWritingAfterKnownSegmentsExpired() {
        StreamName stream = stream("a", 2);
        EventWriter<String> writer = client.writer(stream, Serializers.utf8());
        Flowable<String> events = Flowable.range(0, 20).map(GroupTestBase::event);
        writer.writeAll(events, event -> event.substring(0, 1)).blockingAwait();
        NumberedWriter<String> closed = producer(stream);
        isStored(closed, 1);
        closed.close().blockingAwait();
        expireUpperHalf(stream);

        writer.noteTime(Instant.ofEpochSecond(1)).blockingAwait();
        writer.writeAll(events, event -> event.substring(0, 1)).blockingAwait();

        assertReadOnceInOrder(20, readAll(stream));
        assertThat(isStored(producer(stream), 1)).isFalse();
    }

    @Test
    void rejectsResendWhoseOutcomeHasExpired() {
        StreamName stream = stream("a", 2);
        isStored(producer(stream), 1);
        expireUpperHalf(stream);

        assertThatThrownBy(() -> isStored(producer(stream), 1))
                .isInstanceOf(TruncatedException.class)
                .hasMessageContaining("new producer name");
    }

    private void scaleTwiceAndTruncate(StreamName stream) {
        scale(stream, UNEVEN);
        scale(stream, HALVES);
        admin.truncate(admin.tail(stream).blockingGet()).blockingAwait();
    }

    /** Scales daily until the first epochs expire. The segment of the lower half stays open throughout. */
    private void expireUpperHalf(StreamName stream) {
        for (int day = 0; day < 20; day++) {
            replaceUpperHalf(stream);
            server.advanceClock(Duration.ofDays(1));
        }
        admin.truncate(admin.tail(stream).blockingGet()).blockingAwait();
        await(admin.segmentLength(stream, 1).materialize(), length -> length.getError() instanceof NotFoundException);
    }

    private void replaceUpperHalf(StreamName stream) {
        long upper = admin.currentSegments(stream).blockingGet().get(1).id();
        admin.scale(stream, Set.of(upper), List.of(HALVES[1])).blockingAwait();
    }

    /** The long deadline keeps the writer from recording its progress while it is idle, as if it had crashed. */
    private NumberedWriter<String> producer(StreamName stream) {
        return client.numberedWriter(
                stream, "till", Serializers.utf8(), WriterOptions.defaults().withDeadline(Duration.ofHours(1)));
    }

    private static boolean isStored(NumberedWriter<String> producer, long sequence) {
        return !producer.write(sequence, "key", "event").blockingGet().isDuplicate();
    }

    private List<String> readFrom(StreamCut position, boolean skipTruncated) {
        return client.reader(position.stream(), Serializers.utf8())
                .with(ReaderOptions.defaults().withSkipTruncated(skipTruncated))
                .from(ReadFrom.cut(position))
                .until(admin.tail(position.stream()).blockingGet())
                .events()
                .map(Event::value)
                .toList()
                .blockingGet();
    }

    private static List<String> readToEnd(ReaderGroup group) {
        return group.reader("r", Serializers.utf8())
                .deliveries()
                .doOnNext(Delivery::ack)
                .map(delivery -> delivery.event().value())
                .timeout(HANG_SECONDS, TimeUnit.SECONDS)
                .toList()
                .blockingGet();
    }

    private static Deleted deleted(ReaderGroup group, StreamName stream) {
        return Objects.requireNonNull(group.lag().blockingGet().get(stream.toString()))
                .deleted();
    }
}
