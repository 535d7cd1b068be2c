/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ConsumerOptions;
import io.headrace.client.Delivery;
import io.headrace.client.Event;
import io.headrace.client.GroupReader;
import io.headrace.client.KeyRange;
import io.headrace.client.NotFoundException;
import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration.Bounds;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.TruncatedException;
import io.headrace.client.admin.StreamLag;
import io.headrace.client.admin.StreamLag.Deleted;
import io.headrace.server.SubscriberAwaiter;
import io.reactivex.rxjava3.subscribers.TestSubscriber;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that reader groups recover when unread data is deleted, and that the reported lag matches the data that the
 * next reader receives.
 */
final class GroupDeletionTest extends GroupTestBase {

    private static StreamLag lag(ReaderGroup group, StreamName stream) {
        return Objects.requireNonNull(group.lag().blockingGet().get(stream.toString()));
    }

    private static Throwable readUntilFailure(ReaderGroup group) {
        return Objects.requireNonNull(group.reader("r", Serializers.utf8())
                .deliveries()
                .doOnNext(Delivery::ack)
                .map(Delivery::event)
                .ignoreElements()
                .timeout(HANG_SECONDS, TimeUnit.SECONDS)
                .materialize()
                .blockingGet()
                .getError());
    }

    /** Reads the next events with a reader that then leaves the group. */
    private static List<String> readNext(ReaderGroup group, int count) {
        List<String> events = group.reader("r", Serializers.utf8())
                .deliveries()
                .doOnNext(Delivery::ack)
                .map(Delivery::event)
                .map(Event::value)
                .take(count)
                .timeout(HANG_SECONDS, TimeUnit.SECONDS)
                .toList()
                .blockingGet();
        await(group.readers(), readers -> readers.isEmpty());
        return events;
    }

    private static List<String> readToEnd(ReaderGroup group) {
        return readNext(group, Integer.MAX_VALUE);
    }

    private void delete(StreamName stream) {
        admin.sealStream(stream).blockingAwait();
        admin.deleteStream(stream).ignoreElement().blockingAwait();
    }

    private long length(StreamName stream) {
        return client.reader(stream, Serializers.utf8()).ranges().toList().blockingGet().stream()
                .mapToLong(range -> range.length())
                .sum();
    }

    @Test
    void reportsMultipleDeletedSegmentsOnce() {
        StreamName stream = stream("a", 2);
        ReaderGroup group = createCheckpointingGroup("g", stream);
        write(stream, 0, 20);
        scale(stream, new KeyRange(0, 0.3), new KeyRange(0.3, 0.6), new KeyRange(0.6, 1));
        write(stream, 20, 20);
        scale(stream, new KeyRange(0, 0.5), new KeyRange(0.5, 1));
        write(stream, 40, 20);
        scale(stream, new KeyRange(0, 0.2), new KeyRange(0.2, 1));
        write(stream, 60, 20);
        admin.truncate(admin.tail(stream).blockingGet()).blockingAwait();
        write(stream, 80, 5);
        assertThat(lag(group, stream).deleted()).isEqualTo(Deleted.EVENTS);
        assertThat(lag(group, stream).bytes()).isEqualTo(length(stream)).isPositive();
        assertThat(readUntilFailure(group))
                .isInstanceOf(TruncatedException.class)
                .hasMessageContaining(stream.toString());
        assertThat(lag(group, stream).deleted()).isEqualTo(Deleted.NOTHING);
        assertThat(lag(group, stream).bytes()).isEqualTo(length(stream));
        assertThat(readNext(group, 5)).containsExactlyInAnyOrder(event(80), event(81), event(82), event(83), event(84));
        assertThat(lag(group, stream).bytes()).isZero();
    }

    @Test
    void readsRecreatedStreamFromStart() {
        StreamName stream = stream("a", 2);
        ReaderGroup group = createCheckpointingGroup("g", stream);
        write(stream, 0, 20);
        assertThat(readNext(group, 3)).hasSize(3);
        delete(stream);
        stream("a", 1);
        write(stream, 20, 2);
        assertThat(lag(group, stream).deleted()).isEqualTo(Deleted.FORMER_STREAM);
        assertThat(lag(group, stream).bytes()).isEqualTo(length(stream)).isPositive();
        assertThat(readUntilFailure(group)).hasMessageContaining(stream + " was deleted and recreated");
        assertThat(readNext(group, 2)).containsExactly(event(20), event(21));
    }

    /** No error is expected, because the group read all events of the previous stream. */
    @Test
    void resumesWithoutErrorWhenFullyReadStreamIsRecreated() {
        StreamName stream = stream("a", 1);
        ReaderGroup group = createCheckpointingGroup("g", stream);
        write(stream, 0, 3);
        TestSubscriber<String> subscriber = read(group, "r");
        admin.sealStream(stream).blockingAwait();
        subscriber.awaitDone(HANG_SECONDS, TimeUnit.SECONDS).assertValueCount(3).assertComplete();
        assertThat(lag(group, stream)).isEqualTo(new StreamLag(List.of(), Deleted.NOTHING, Optional.empty()));
        admin.deleteStream(stream).ignoreElement().blockingAwait();
        stream("a", 1);
        write(stream, 3, 2);
        assertThat(lag(group, stream).bytes()).isEqualTo(length(stream)).isPositive();
        assertThat(readNext(group, 2)).containsExactly(event(3), event(4));
    }

    @Test
    @Tag("long")
    void discoversRecreatedStreamWhileReadingAnother() {
        StreamName stream = stream("a", 1);
        createGroup("g", fastConfig(stream).withStream(stream("b", 1), Bounds.NONE));
        ReaderGroup group = groups.group("g");
        write(stream, 0, 1);
        TestSubscriber<String> subscriber = SubscriberAwaiter.await(read(group, "r"), 1);
        admin.sealStream(stream).blockingAwait();
        await(segmentCounts(group), counts -> counts.equals(Map.of("r", 1)));

        admin.deleteStream(stream).ignoreElement().blockingAwait();
        write(stream("a", 2), 1, 1);

        SubscriberAwaiter.await(subscriber, 2)
                .assertValuesOnly(event(0), event(1))
                .cancel();
    }

    @Test
    void readsRecreatedSealedStreamOnce() {
        StreamName stream = stream("a", 1);
        ReaderGroup group = createCheckpointingGroup("g", stream);
        write(stream, 0, 3);
        admin.sealStream(stream).blockingAwait();
        assertThat(readToEnd(group)).hasSize(3);
        assertThat(readToEnd(group)).isEmpty();
        admin.deleteStream(stream).ignoreElement().blockingAwait();
        stream("a", 2);
        write(stream, 3, 2);
        admin.sealStream(stream).blockingAwait();
        StreamLag before = lag(group, stream);
        assertThat(readToEnd(group)).containsExactlyInAnyOrder(event(3), event(4));
        assertThat(before.bytes()).isEqualTo(length(stream));
        assertThat(readToEnd(group)).isEmpty();
        assertThat(lag(group, stream).bytes()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"false, false", "true, false", "false, true"})
    void continuesSilentlyAfterDeletionOfStreamThatItHasRead(boolean isScaled, boolean isRecreated) {
        StreamName stream = stream("a", 1);
        StreamName other = stream("b", 1);
        createGroup("g", fastConfig(stream).withStream(other, Bounds.NONE));
        ReaderGroup group = groups.group("g");
        write(other, 0, 3);
        assertThat(readNext(group, 3)).hasSize(3);
        await(group.readers(), Set::isEmpty);
        if (isScaled) {
            admin.scale(other, Set.of(0L), List.of(new KeyRange(0, 0.5), new KeyRange(0.5, 1)))
                    .blockingAwait();
        }
        delete(other);
        write(isRecreated ? stream("b", 1) : stream, 3, 1);
        admin.sealStream(stream).blockingAwait();
        if (isRecreated) {
            admin.sealStream(other).blockingAwait();
        }

        assertThat(readToEnd(group)).containsExactly(event(3));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void reportsLastEventOfDeletedStream(boolean isInSuccessor) {
        StreamName stream = stream("a", 1);
        StreamName other = stream("b", 1);
        createGroup("g", fastConfig(stream).withStream(other, Bounds.NONE));
        ReaderGroup group = groups.group("g");
        write(other, 0, 3);
        assertThat(readNext(group, 3)).hasSize(3);
        await(group.readers(), Set::isEmpty);
        if (isInSuccessor) {
            admin.scale(other, Set.of(0L), List.of(new KeyRange(0, 1))).blockingAwait();
        }
        write(other, 3, 1);
        delete(other);

        assertThat(readUntilFailure(group)).hasMessageContaining(other + " was deleted");
    }

    @Test
    void continuesWithRemainingStreamsAfterDeletion() {
        StreamName stream = stream("a", 1);
        StreamName other = stream("b", 2);
        createGroup("g", fastConfig(stream).withStream(other, Bounds.NONE));
        ReaderGroup group = groups.group("g");
        write(other, 0, 1);
        delete(other);
        assertThat(lag(group, other)).isEqualTo(new StreamLag(List.of(), Deleted.STREAM, Optional.empty()));
        assertThat(readUntilFailure(group))
                .isInstanceOf(TruncatedException.class)
                .hasMessageContaining(other + " was deleted");
        write(stream, 0, 2);
        assertThat(lag(group, stream).bytes()).isEqualTo(length(stream)).isPositive();
        assertThat(readNext(group, 2)).containsExactly(event(0), event(1));
        delete(stream);
        for (int i = 0; i < 3; i++) {
            assertThat(readUntilFailure(group))
                    .as("fails permanently once all streams are deleted")
                    .isInstanceOf(NotFoundException.class)
                    .hasMessageContaining(stream + ", " + other + " were deleted");
        }
    }

    @Test
    void reportsTruncationAfterAnotherStreamIsDeleted() {
        StreamName stream = stream("a", 1);
        StreamName other = stream("b", 1);
        createGroup("g", fastConfig(stream).withStream(other, Bounds.NONE));
        ReaderGroup group = groups.group("g");
        write(other, 0, 1);
        delete(other);
        assertThat(readUntilFailure(group)).hasMessageContaining(other + " was deleted");
        write(stream, 0, 2);
        admin.truncate(admin.tail(stream).blockingGet()).blockingAwait();
        write(stream, 2, 1);
        assertThat(readUntilFailure(group))
                .hasMessageContaining("events in " + stream + " were deleted before they were read");
        assertThat(readNext(group, 1)).containsExactly(event(2));
    }

    @Test
    void treatsUnacknowledgedEventsAsUnreadAfterReaderLeaves() {
        StreamName stream = stream("a", 1);
        createGroup("g", fastConfig(stream));
        ReaderGroup group = groups.group("g");
        write(stream, 0, 4);
        long all = length(stream);
        GroupReader<String> reader = group.reader("r", Serializers.utf8());
        TestSubscriber<Delivery<String>> subscriber = reader.with(
                        ConsumerOptions.defaults().withKeyOrder(false))
                .deliveries()
                .test();
        SubscriberAwaiter.await(subscriber, 4);
        subscriber.values().get(0).ack();
        subscriber.cancel();
        await(group.readers(), readers -> readers.isEmpty());
        assertThat(lag(group, stream).bytes()).isEqualTo(all * 3 / 4);
        assertThat(group.unreadBytes().blockingGet())
                .as("unread bytes after the last checkpoint")
                .isEqualTo(all * 3 / 4);
        assertThat(group.describe().blockingGet().confirmedCuts())
                .isEqualTo(group.describe().blockingGet().lastKnownCuts());
        assertThat(readNext(group, 3)).containsExactly(event(1), event(2), event(3));
    }

    /** Otherwise, a consumer that only ever runs briefly would block retention indefinitely. */
    @Test
    void checkpointsWhenLastReaderLeaves() {
        StreamName stream = stream("a", 1);
        createGroup("g", fastConfig(stream).withCheckpointInterval(Duration.ofMinutes(5)));
        ReaderGroup group = groups.group("g");
        write(stream, 0, 4);
        assertThat(readNext(group, 2)).hasSize(2);
        assertThat(group.unreadBytes().blockingGet()).isEqualTo(length(stream) / 2);
    }
}
