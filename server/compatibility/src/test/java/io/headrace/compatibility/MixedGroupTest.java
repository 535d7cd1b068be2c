/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.pravega.client.stream.EventStreamReader;
import io.pravega.client.stream.EventStreamWriter;
import io.pravega.client.stream.ReaderGroup;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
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

    private final List<String> published = new ArrayList<>();

    /** Events received and acknowledged over the WebSocket. */
    private final List<String> acknowledged = new ArrayList<>();

    /** Polls the Pravega and WebSocket readers. The reactive reader runs in a separate process. */
    private final class Reading {
        private final Client client;
        private final EventStreamReader<String> reader;
        private final GroupPeerProcess reactive;

        Reading(Client client, EventStreamReader<String> reader, GroupPeerProcess reactive) {
            this.client = client;
            this.reader = reader;
            this.reactive = reactive;
        }

        int count() {
            return published.size() + reactive.values().size() + acknowledged.size();
        }

        void until(@Nullable SocketMember member, BooleanSupplier reached) {
            long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(90);
            while (!reached.getAsBoolean()) {
                assertThat(System.nanoTime())
                        .as("waiting for the condition, %s events read", count())
                        .isLessThan(deadline);
                readPublished();
                if (member != null) {
                    acknowledgeAll(member);
                }
            }
        }

        private void acknowledgeAll(SocketMember member) {
            for (SocketMember.Read event = member.poll(); event != null; event = member.poll()) {
                acknowledged.add(event.value());
                member.acknowledge(event);
            }
        }

        /** Drops the connection after receiving an event, without acknowledging it. */
        void lose(SocketMember member) {
            while (member.poll() == null) {
                readPublished();
            }
            member.flush(client.scope() + "/" + STREAM);
            member.close();
        }

        private void readPublished() {
            String event = reader.readNextEvent(20).getEvent();
            if (event != null) {
                published.add(event);
            }
        }
    }

    @Test
    void eachEventIsDealtWithOnce(Client client) throws Exception {
        assumeThat(Server.isHeadrace()).as("requires WebSocket support").isTrue();
        client.stream(STREAM, 6);
        ReaderGroup group = client.checkpointedGroup("g", STREAM);
        GroupPeerProcess reactive = GroupPeerProcess.start(client, STREAM);
        reactive.run("read", "g", "reactive");
        Reading reading = new Reading(client, client.reader("published", "g"), reactive);
        SocketMember first = SocketMember.join(client, "g", "socket");
        reading.until(first, () -> haveAll(group));
        EventStreamWriter<String> writer = client.writer(STREAM);
        ReactiveGroupTest.write(writer, 0, 200);
        reading.until(first, () -> reading.count() == 200);
        assertThat(published).isNotEmpty();
        assertThat(acknowledged).isNotEmpty();
        assertThat(reactive.values()).isNotEmpty();

        // Scale the stream while all readers are active.
        Future<?> writing = client.inBackground(() -> ReactiveGroupTest.write(writer, 200, 200));
        assertThat(SegmentIds.scale(client, STREAM, List.of(0L, 1L, 2L), 0.0, 0.1, 0.2, 0.3, 0.4, 0.5))
                .isTrue();
        reading.until(first, () -> reading.count() == 400);
        writing.get(60, TimeUnit.SECONDS);
        reading.until(first, () -> shares(group).getOrDefault("socket", 0) > 0);

        // Drop the connection with unacknowledged events, then reconnect.
        writing = client.inBackground(() -> ReactiveGroupTest.write(writer, 400, 200));
        reading.lose(first);
        SocketMember second = SocketMember.join(client, "g", "socket");
        reading.until(second, () -> reading.count() == 600);
        writing.get(60, TimeUnit.SECONDS);
        ReactiveGroupTest.assertEach(600, published, reactive.values(), acknowledged);

        // Drop the connection again, this time permanently.
        reading.until(second, () -> shares(group).getOrDefault("socket", 0) > 0);
        writing = client.inBackground(() -> ReactiveGroupTest.write(writer, 600, 100));
        reading.lose(second);
        reading.until(null, () -> reading.count() == 700);
        writing.get(60, TimeUnit.SECONDS);
        ReactiveGroupTest.assertEach(700, published, reactive.values(), acknowledged);
        assertThat(group.getOnlineReaders()).containsExactlyInAnyOrder("published", "reactive");
    }

    /** Returns whether all three readers own at least one segment. */
    private static boolean haveAll(ReaderGroup group) {
        return shares(group).size() == 3 && !shares(group).containsValue(0);
    }

    private static Map<String, Integer> shares(ReaderGroup group) {
        return group.getReaderSegmentDistribution().getReaderSegmentDistribution();
    }
}
