/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.testkit.runner.HangLimit.HANG_MILLIS;
import static io.headrace.testkit.runner.HangLimit.HANG_NANOS;
import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.pravega.client.stream.EventRead;
import io.pravega.client.stream.EventStreamReader;
import io.pravega.client.stream.EventStreamWriter;
import io.pravega.client.stream.ReaderGroup;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Tests a reader group shared by the Pravega client, the reactive client and a WebSocket client. */
@DisplayName("Reader groups with Pravega, reactive and WebSocket readers")
class MixedGroupTest {
    private static final String STREAM = "a";

    private final List<String> pravegaEvents = new ArrayList<>();

    /** Events received and acknowledged over the WebSocket. */
    private final List<String> acknowledged = new ArrayList<>();

    /** Polls the Pravega and WebSocket readers. The reactive reader runs in a separate process. */
    private final class ReaderPoller {
        private final Client client;
        private final EventStreamReader<String> reader;
        private final GroupPeerProcess reactive;

        ReaderPoller(Client client, EventStreamReader<String> reader, GroupPeerProcess reactive) {
            this.client = client;
            this.reader = reader;
            this.reactive = reactive;
        }

        int count() {
            return pravegaEvents.size() + reactive.values().size() + acknowledged.size();
        }

        void pollUntil(@Nullable WebSocketGroupMember member, BooleanSupplier condition) {
            long deadline = System.nanoTime() + HANG_NANOS;
            while (!condition.getAsBoolean()) {
                assertThat(System.nanoTime())
                        .as("waiting for the condition, %s events read", count())
                        .isLessThan(deadline);
                pollPravegaReader();
                if (member != null) {
                    acknowledgeAll(member);
                }
            }
        }

        private void acknowledgeAll(WebSocketGroupMember member) {
            for (WebSocketGroupMember.ReceivedEvent event = member.poll(); event != null; event = member.poll()) {
                acknowledged.add(event.value());
                member.acknowledge(event);
            }
        }

        /** Drops the connection after receiving an event, without acknowledging it. */
        void dropConnection(WebSocketGroupMember member) {
            while (member.poll() == null) {
                pollPravegaReader();
            }
            member.flush(client.scope() + "/" + STREAM);
            member.close();
        }

        private void pollPravegaReader() {
            String event = reader.readNextEvent(20).getEvent();
            if (event != null) {
                pravegaEvents.add(event);
            }
        }
    }

    @Test
    void processesEachEventExactlyOnce(Client client) throws Exception {
        assumeThat(Server.isHeadrace()).as("requires WebSocket support").isTrue();
        client.createStream(STREAM, 6);
        ReaderGroup group = client.createCheckpointedGroup("g", STREAM);
        GroupPeerProcess reactive = GroupPeerProcess.start(client, STREAM);
        reactive.run("read", "g", "reactive");
        ReaderPoller poller = new ReaderPoller(client, client.reader("published", "g"), reactive);
        WebSocketGroupMember first = WebSocketGroupMember.join(client, "g", "socket");
        poller.pollUntil(first, () -> allReadersHaveSegments(group));
        EventStreamWriter<String> writer = client.writer(STREAM);
        ReactiveGroupTest.write(writer, 0, 200);
        poller.pollUntil(first, () -> poller.count() == 200);
        assertThat(pravegaEvents).isNotEmpty();
        assertThat(acknowledged).isNotEmpty();
        assertThat(reactive.values()).isNotEmpty();

        // Scale the stream while all readers are active.
        Future<?> writing = client.runAsync(() -> ReactiveGroupTest.write(writer, 200, 200));
        assertThat(SegmentIds.scale(client, STREAM, List.of(0L, 1L, 2L), 0.0, 0.1, 0.2, 0.3, 0.4, 0.5))
                .isTrue();
        poller.pollUntil(first, () -> poller.count() == 400);
        writing.get(HANG_SECONDS, TimeUnit.SECONDS);
        poller.pollUntil(first, () -> socketHasSegments(group));

        // Drop the connection with unacknowledged events, then reconnect.
        writing = client.runAsync(() -> ReactiveGroupTest.write(writer, 400, 200));
        poller.dropConnection(first);
        WebSocketGroupMember second = WebSocketGroupMember.join(client, "g", "socket");
        poller.pollUntil(second, () -> poller.count() == 600);
        writing.get(HANG_SECONDS, TimeUnit.SECONDS);
        ReactiveGroupTest.assertReadOnceInOrder(600, pravegaEvents, reactive.values(), acknowledged);

        // Drop the connection again, this time permanently.
        poller.pollUntil(second, () -> socketHasSegments(group));
        writing = client.runAsync(() -> ReactiveGroupTest.write(writer, 600, 100));
        poller.dropConnection(second);
        poller.pollUntil(null, () -> poller.count() == 700);
        writing.get(HANG_SECONDS, TimeUnit.SECONDS);
        ReactiveGroupTest.assertReadOnceInOrder(700, pravegaEvents, reactive.values(), acknowledged);
        assertThat(ReactiveGroupTest.segmentsByName(group)).containsOnlyKeys("published", "reactive");
    }

    /** The failed attempt is stored in a commit, and the reset copies it into a snapshot. */
    @Test
    void readsGroupWhoseStateContainsFailedAttempts(Client client) throws Exception {
        assumeThat(Server.isHeadrace()).as("requires WebSocket support").isTrue();
        client.createStream(STREAM, 1);
        client.createCheckpointedGroup("g", STREAM);
        client.write(STREAM, "first", "second");
        WebSocketGroupMember member = WebSocketGroupMember.join(client, "g", "socket");
        member.acknowledge(member.take());
        member.rejectAndLeave(member.take());
        HttpRequest reset = HttpRequest.newBuilder(
                        client.http().resolve("/v1/scopes/" + client.scope() + "/readergroups/g/reset"))
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString("{\"to\":\"current\"}"))
                .build();
        assertThat(HttpClient.newHttpClient()
                        .send(reset, HttpResponse.BodyHandlers.discarding())
                        .statusCode())
                .isEqualTo(200);

        EventStreamReader<String> reader = client.reader("published", "g");
        EventRead<String> read = reader.readNextEvent(HANG_MILLIS);
        while (read.isCheckpoint()) {
            read = reader.readNextEvent(HANG_MILLIS);
        }
        assertThat(read.getEvent()).isEqualTo("second");
    }

    private static boolean socketHasSegments(ReaderGroup group) {
        return ReactiveGroupTest.segmentsByName(group).entrySet().stream()
                .anyMatch(reader -> reader.getKey().startsWith("workers-") && reader.getValue() > 0);
    }

    /** Returns whether all three readers own at least one segment. */
    private static boolean allReadersHaveSegments(ReaderGroup group) {
        return ReactiveGroupTest.segmentsByName(group).size() == 3
                && !ReactiveGroupTest.segmentsByName(group).containsValue(0);
    }
}
