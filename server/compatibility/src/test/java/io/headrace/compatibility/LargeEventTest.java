/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.compatibility.Client.next;
import static io.headrace.compatibility.FailureAssertions.awaitFailure;
import static io.headrace.compatibility.SegmentIds.id;
import static io.headrace.testkit.runner.HangLimit.HANG_NANOS;
import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pravega.client.segment.impl.SegmentSealedException;
import io.pravega.client.stream.EventStreamWriter;
import io.pravega.client.stream.EventWriterConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;

@DisplayName("Events larger than 8 MiB")
class LargeEventTest {
    private static final int MEBIBYTE = 1 << 20;

    @Tag(Server.CLUSTER)
    @Case("LRG-01")
    void writesAndReadsLargeEvent(Client client) {
        client.createStream("a", 1);
        String event = largeEvent("1", 20);
        writer(client).writeEvent("k", event).join();
        assertEventsEqual(client.readAll(1, "a"), List.of(event));
    }

    @Case("LRG-02")
    void preservesOrderOfSmallAndLargeEvents(Client client) {
        client.createStream("a", 2);
        EventStreamWriter<String> writer = writer(client);
        List<String> expected =
                List.of("1", largeEvent("2", 9), "3", "4", largeEvent("5", 12), largeEvent("6", 9), "7");
        List<CompletableFuture<Void>> writes = new ArrayList<>();
        for (String event : expected) {
            writes.add(writer.writeEvent("k", event));
            writes.add(writer.writeEvent("another key", "other"));
        }
        writes.forEach(CompletableFuture::join);
        List<String> read = new ArrayList<>(client.readAll(2 * expected.size(), "a"));
        assertThat(read.removeIf("other"::equals)).isTrue();
        assertEventsEqual(read, expected);
    }

    @Case(value = "LRG-03", durable = true)
    void writesExactlyOnceAcrossRestart(Server server) throws Exception {
        try (Client client = new Client(server)) {
            client.createStream("a", 1);
            EventStreamWriter<String> writer = writer(client);
            writer.writeEvent("k", "before").join();
            String event = largeEvent("1", 64);
            long stored = server.storedBytes();
            Future<?> writing =
                    client.runAsync(() -> writer.writeEvent("k", event).join());
            long deadline = System.nanoTime() + HANG_NANOS;
            while (server.storedBytes() < stored + 8 * MEBIBYTE) {
                assertThat(System.nanoTime())
                        .as("waiting for data to reach the server")
                        .isLessThan(deadline);
            }
            assertThat(writing).isNotDone();
            server.kill();
            server.restart();
            writing.get(HANG_SECONDS, TimeUnit.SECONDS);
            writer.writeEvent("k", "after").join();
            assertEventsEqual(client.readAll(3, "a"), List.of("before", event, "after"));
        }
    }

    @Case("LRG-04")
    void failsWriteToSealedStream(Client client) {
        client.createStream("a", 1);
        EventStreamWriter<String> writer = writer(client);
        writer.writeEvent("k", "before").join();
        assertThat(client.streams().sealStream(client.scope(), "a")).isTrue();
        assertThat(awaitFailure(writer.writeEvent("k", largeEvent("1", 9)))).isInstanceOf(SegmentSealedException.class);
        assertEventsEqual(client.readAll(1, "a"), List.of("before"));
    }

    @Case("LRG-05")
    void completesWriteDuringScaling(Client client) throws Exception {
        client.createStream("a", 1);
        EventStreamWriter<String> writer = writer(client);
        writer.writeEvent("k", "before").join();
        String event = largeEvent("1", 64);
        Future<?> writing = client.runAsync(() -> writer.writeEvent("k", event).join());
        SegmentIds.scaleQuickly(client, "a", List.of(0L), Set.of(id(1, 1), id(2, 1)), 0.0, 0.5, 1.0);
        writing.get(HANG_SECONDS, TimeUnit.SECONDS);
        writer.writeEvent("k", "after").join();
        client.createCheckpointedGroup("g", "a");
        assertEventsEqual(next(client.reader("r", "g"), 3), List.of("before", event, "after"));
    }

    @Case("LRG-06")
    void rejectsLargeEventsUnlessEnabled(Client client) {
        client.createStream("a", 1);
        EventStreamWriter<String> writer = client.writer("a");
        assertThatThrownBy(() -> FailureAssertions.failOnReturn(writer.writeEvent("k", largeEvent("1", 9))))
                .isInstanceOf(IllegalArgumentException.class);
    }

    private static EventStreamWriter<String> writer(Client client) {
        return client.writer(
                "a", EventWriterConfig.builder().enableLargeEvents(true).build());
    }

    private static String largeEvent(String prefix, int mebibytes) {
        return Client.sizedEvent(prefix, mebibytes * MEBIBYTE);
    }

    /** Like {@code isEqualTo}, but does not print the events on failure. */
    private static void assertEventsEqual(List<String> read, List<String> expected) {
        assertThat(read.stream().map(String::length).toList())
                .isEqualTo(expected.stream().map(String::length).toList());
        assertThat(read.equals(expected)).as("event contents are equal").isTrue();
    }
}
