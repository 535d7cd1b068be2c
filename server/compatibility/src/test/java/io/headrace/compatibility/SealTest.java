/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.compatibility.Client.assertNothingToRead;
import static io.headrace.compatibility.Client.next;
import static io.headrace.compatibility.FailureAssertions.assertStatus;
import static io.headrace.compatibility.FailureAssertions.awaitFailure;
import static io.headrace.compatibility.SegmentIds.id;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.grpc.Status;
import io.pravega.client.segment.impl.NoSuchSegmentException;
import io.pravega.client.segment.impl.Segment;
import io.pravega.client.stream.EventStreamReader;
import io.pravega.client.stream.EventStreamWriter;
import io.pravega.client.stream.InvalidStreamException;
import io.pravega.client.stream.ReaderGroup;
import io.pravega.client.stream.ReaderGroupConfig;
import io.pravega.client.stream.TruncatedDataException;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@DisplayName("Streams: sealing, deletion and recreation")
class SealTest {
    @Case("SEA-01")
    void sealsIdempotently(Client client) {
        client.createStream("a", 2);
        assertThat(client.streams().sealStream(client.scope(), "a")).isTrue();
        assertThat(client.streams().sealStream(client.scope(), "a")).isTrue();
    }

    @Case("SEA-02")
    void failsToSealMissingStream(Client client) {
        client.createScope();
        assertThatThrownBy(() -> client.streams().sealStream(client.scope(), "a"))
                .isInstanceOf(InvalidStreamException.class);
    }

    @Case("SEA-03")
    void rejectsWritesToSealedStream(Client client) {
        client.createStream("a", 1);
        EventStreamWriter<String> writer = client.writer("a");
        writer.writeEvent("k", "1").join();
        assertThat(client.streams().sealStream(client.scope(), "a")).isTrue();
        assertThat(awaitFailure(writer.writeEvent("k", "2"))).isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(() -> FailureAssertions.failOnReturn(writer.writeEvent("k", "3")))
                .isInstanceOf(IllegalStateException.class);
    }

    @Case("SEA-04")
    void rejectsWriterForSealedStream(Client client) {
        client.createStream("a", 1);
        assertThat(client.streams().sealStream(client.scope(), "a")).isTrue();
        assertThatThrownBy(() -> client.writer("a")).isInstanceOf(IllegalStateException.class);
    }

    @Case("SEA-05")
    void readsSealedStreamToEnd(Client client) {
        client.createStream("a", 1);
        client.write("a", "1", "2", "3");
        assertThat(client.streams().sealStream(client.scope(), "a")).isTrue();
        client.createGroup("g", "a");
        EventStreamReader<String> reader = client.reader("r", "g");
        assertThat(next(reader, 3)).containsExactly("1", "2", "3");
        assertNothingToRead(reader);
        assertNothingToRead(reader);
    }

    @Case("SEA-06")
    void notifiesListenerAtEndOfData(Client client) {
        client.createStream("a", 2);
        client.write("a", "1");
        assertThat(client.streams().sealStream(client.scope(), "a")).isTrue();
        ReaderGroup group = client.createGroup(
                "g",
                ReaderGroupConfig.builder().automaticCheckpointIntervalMillis(500).groupRefreshTimeMillis(200).stream(
                                client.scopedStream("a"))
                        .build());
        CountDownLatch notified = new CountDownLatch(1);
        group.getEndOfDataNotifier(client.executor()).registerListener(end -> notified.countDown());
        EventStreamReader<String> reader = client.reader("r", "g");
        assertThat(next(reader)).isEqualTo("1");
        // After a pause as long as the checkpoint interval, the reader would return the next checkpoint instead of
        // reading.
        eventually(() -> {
            assertThat(reader.readNextEvent(100).getEvent()).isNull();
            return notified.getCount() == 0;
        });
    }

    @Case("SEA-07")
    void rejectsDeletingUnsealedStream(Client client) {
        client.createStream("a", 1);
        assertThatThrownBy(() -> client.streams().deleteStream(client.scope(), "a"))
                .isInstanceOf(IllegalArgumentException.class);
        client.write("a", "still here");
        assertThat(client.readAll(1, "a")).containsExactly("still here");
    }

    @Case("SEA-08")
    void returnsFalseForRepeatedDelete(Client client) {
        client.createStream("a", 3);
        delete(client, "a");
        assertThat(client.streams().deleteStream(client.scope(), "a")).isFalse();
        assertThat(client.streams().checkStreamExists(client.scope(), "a")).isFalse();
    }

    @Case("SEA-09")
    void failsWriterAfterDeletion(Client client) {
        client.createStream("a", 1);
        EventStreamWriter<String> writer = client.writer("a");
        writer.writeEvent("k", "1").join();
        delete(client, "a");
        assertThat(awaitFailure(writer.writeEvent("k", "2"))).isInstanceOf(NoSuchSegmentException.class);
        assertStatus(Status.Code.NOT_FOUND, () -> FailureAssertions.failOnReturn(writer.writeEvent("k", "3")));
    }

    @Case("SEA-10")
    void failsReaderAfterDeletion(Client client) {
        client.createStream("a", 1);
        String[] events = new String[60];
        for (int i = 0; i < events.length; i++) {
            events[i] = Client.sizedEvent(i + ".", 100_000);
        }
        client.write("a", events);
        client.createGroup("g", "a");
        EventStreamReader<String> reader = client.reader("r", "g");
        assertThat(next(reader)).isEqualTo(events[0]);
        delete(client, "a");
        assertThatThrownBy(() -> {
                    for (int i = 0; i < events.length; i++) {
                        assertThat(reader.readNextEvent(2000)).isNotNull();
                    }
                })
                .isInstanceOf(TruncatedDataException.class);
    }

    @Case("SEA-11")
    void rejectsReaderForDeletedStream(Client client) {
        client.createStream("a", 1);
        client.createGroup("g", "a");
        delete(client, "a");
        assertThatThrownBy(() -> client.reader("r", "g")).isInstanceOf(InvalidStreamException.class);
        assertThatThrownBy(() -> client.createGroup("h", "a")).isInstanceOf(InvalidStreamException.class);
    }

    @Tag(Server.CLUSTER)
    @Case("SEA-12")
    void recreatesStreamRepeatedly(Client client) {
        for (int i = 0; i < 6; i++) {
            client.createStream("a", i + 1);
            String[] events = {"life " + i + " first", "life " + i + " second"};
            client.write("a", events);
            assertThat(client.readAll(2, "a")).containsExactly(events);
            assertThat(client.streams().sealStream(client.scope(), "a")).isTrue();
            assertThat(client.streams()
                            .fetchStreamInfo(client.scope(), "a")
                            .join()
                            .isSealed())
                    .isTrue();
            assertThat(client.streams().deleteStream(client.scope(), "a")).isTrue();
        }
    }

    @Case("SEA-13")
    void readsOnlyNewDataAfterRecreation(Client client) {
        client.createStream("a", 1);
        client.write("a", "old1", "old2");
        ReaderGroup group = client.createGroup("g", "a");
        try (EventStreamReader<String> reader = client.reader("r", "g")) {
            assertThat(next(reader)).isEqualTo("old1");
        }
        delete(client, "a");
        client.createStream("a", 1);
        client.write("a", "new1", "new2");
        group.resetReaderGroup(
                ReaderGroupConfig.builder().disableAutomaticCheckpoints().stream(client.scopedStream("a"))
                        .build());
        EventStreamReader<String> newReader = client.reader("r2", "g");
        assertThat(next(newReader, 2)).containsExactly("new1", "new2");
        assertNothingToRead(newReader);
    }

    /**
     * With Pravega, such a group silently stops reading because it mistakes the new stream for the end of the old one.
     */
    @Test
    void requiresGroupResetAfterRecreation(Client client) {
        assumeThat(Server.isHeadrace()).isTrue();
        client.createStream("a", 1);
        client.write("a", "old");
        ReaderGroup group = client.createCheckpointedGroup("g", "a");
        delete(client, "a");
        client.createStream("a", 1);
        client.write("a", "new");
        EventStreamReader<String> reader = client.reader("r", "g");
        assertThatThrownBy(() -> next(reader)).isInstanceOf(TruncatedDataException.class);
        for (int i = 0; i < 3; i++) {
            assertThatThrownBy(() -> next(reader)).hasStackTraceContaining("was recreated");
        }
        assertThatThrownBy(() -> group.getMetrics().unreadBytes()).hasStackTraceContaining("was recreated");
        reader.close();
        group.resetReaderGroup(
                ReaderGroupConfig.builder().stream(client.scopedStream("a")).build());
        assertThat(group.getMetrics().unreadBytes()).isPositive();
        assertThat(next(client.reader("r", "g"))).isEqualTo("new");
    }

    @Case("SEA-14")
    void continuesSegmentNumbersAfterRecreation(Client client) {
        client.createStream("a", 11);
        delete(client, "a");
        client.createStream("a", 2);
        assertThat(SegmentIds.current(client, "a")).containsExactly(id(11, 0), id(12, 0));
        client.write("a", "works");
        assertThat(client.readAll(1, "a")).containsExactly("works");
    }

    @Case("SEA-15")
    void keepsScalingHistoryAfterSeal(Client client) {
        client.createStream("a", 1);
        assertThat(SegmentIds.scale(client, "a", List.of(0L), 0.0, 0.5, 1.0)).isTrue();
        assertThat(client.streams().sealStream(client.scope(), "a")).isTrue();
        assertThat(SegmentIds.current(client, "a")).isEmpty();
        assertThat(client.controller()
                        .getSegmentsAtTime(client.scopedStream("a"), 0)
                        .join())
                .containsOnlyKeys(new Segment(client.scope(), "a", 0));
        assertThat(SegmentIds.successors(client, "a", 0)).containsExactly(id(1, 1), id(2, 1));
    }

    @Case("SEA-16")
    void sealsStreamDuringScaling(Client client) {
        client.createStream("a", 1);
        client.write("a", "1");
        assertThat(SegmentIds.startScale(client, "a", List.of(0L), 0.0, 0.5, 1.0)
                        .join())
                .isTrue();
        assertThat(client.streams().sealStream(client.scope(), "a")).isTrue();
        assertThat(SegmentIds.current(client, "a")).isEmpty();
        assertThat(SegmentIds.successors(client, "a", 0)).containsExactly(id(1, 1), id(2, 1));
        for (long segment : List.of(0L, id(1, 1), id(2, 1))) {
            assertThat(client.segment("a", segment).getSegmentInfo().join().isSealed())
                    .isTrue();
        }
        assertThat(client.readAll(1, "a")).containsExactly("1");
    }

    private static void delete(Client client, String stream) {
        assertThat(client.streams().sealStream(client.scope(), stream)).isTrue();
        assertThat(client.streams().deleteStream(client.scope(), stream)).isTrue();
    }
}
