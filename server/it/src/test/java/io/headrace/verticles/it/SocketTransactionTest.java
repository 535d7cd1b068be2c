/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static io.headrace.verticles.it.TestWebSocketPeer.message;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests transactions over a WebSocket. */
final class SocketTransactionTest extends GatewayTest {

    private String begin(TestWebSocketPeer peer, int lease) throws Exception {
        JsonObject begun = peer.send(
                        message("begin", "b").put("stream", scope + "/a").put("lease", lease))
                .nextJson();
        assertThat(begun.getString("op")).as(begun.encode()).isEqualTo("begun");
        return begun.getString("transaction");
    }

    private static JsonObject publish(String transaction, int number) {
        return message("publish", "p" + number)
                .put("transaction", transaction)
                .put("key", "key-" + number % 3)
                .put("text", Integer.toString(number));
    }

    private static JsonObject transactionMessage(String op, String transaction) {
        return message(op, "t").put("transaction", transaction);
    }

    private JsonObject messageWithStream(String op, String transaction) {
        return transactionMessage(op, transaction).put("stream", scope + "/a");
    }

    private List<Integer> stored() throws Exception {
        return get(events("a")).getJsonArray("events").stream()
                .map(event -> Integer.parseInt(((JsonObject) event).getString("text")))
                .sorted()
                .toList();
    }

    /** Polls because a commit is acknowledged before its events become visible. */
    private void awaitStored(int count) throws Exception {
        eventually(() -> {
            try {
                return stored().size() == count;
            } catch (Exception e) {
                throw new IllegalStateException(e);
            }
        });
    }

    private String status(TestWebSocketPeer peer, String transaction) {
        try {
            JsonObject status =
                    peer.send(messageWithStream("status", transaction)).nextJson();
            assertThat(status.getString("op")).as(status.encode()).isEqualTo("status");
            return status.getString("status");
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    @Test
    void commitsAndAbortsAtomically() throws Exception {
        createStream("a", 2);
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            String committed = begin(peer, 30);
            String aborted = begin(peer, 30);
            for (int i = 0; i < 20; i++) {
                peer.send(publish(i % 2 == 0 ? committed : aborted, i));
            }
            // The commit includes all earlier events, acknowledged or not.
            peer.send(transactionMessage("commit", committed));
            List<JsonObject> expected = new ArrayList<>(List.of(transactionMessage("committed", committed)));
            List<JsonObject> responses = new ArrayList<>(List.of(peer.nextJson()));
            for (int i = 0; i < 20; i++) {
                expected.add(message("published", "p" + i));
                responses.add(peer.nextJson());
            }
            assertThat(responses).containsExactlyInAnyOrderElementsOf(expected);
            assertThat(peer.send(transactionMessage("abort", aborted)).nextJson())
                    .isEqualTo(transactionMessage("aborted", aborted));
            awaitStored(10);
            assertThat(stored())
                    .isEqualTo(IntStream.range(0, 10).map(i -> 2 * i).boxed().toList());
            assertThat(status(peer, committed)).isIn("COMMITTING", "COMMITTED");
            assertThat(status(peer, aborted)).isIn("ABORTING", "ABORTED");
            for (JsonObject late : List.of(
                    publish(committed, 1),
                    transactionMessage("commit", committed),
                    transactionMessage("abort", aborted))) {
                JsonObject rejected = peer.send(late).nextJson();
                assertThat(rejected.getInteger("status")).as(rejected.encode()).isEqualTo(400);
                assertThat(rejected.getString("field")).isEqualTo("transaction");
            }
            assertThat(peer.send(messageWithStream("status", new UUID(0, 7).toString()))
                            .nextJson()
                            .getInteger("status"))
                    .isEqualTo(404);
            for (JsonObject wrong : List.of(
                    message("begin", "b").put("stream", scope + "/a").put("lease", 9),
                    publish("no id", 1),
                    publish(committed, 1).put("stream", scope + "/a"),
                    transactionMessage("commit", "00000000-0000-0000-0000-00000000000A"))) {
                assertThat(peer.send(wrong).nextJson().getInteger("status"))
                        .as(wrong.encode())
                        .isEqualTo(400);
            }
        }
    }

    /** Another connection resumes the first transaction within its lease. The second is abandoned and expires. */
    @Test
    @Tag("long")
    void keepsTransactionUntilLeaseExpiresAfterDisconnect() throws Exception {
        createStream("a", 2);
        String resumed;
        String abandoned;
        try (TestWebSocketPeer lost = new TestWebSocketPeer()) {
            resumed = begin(lost, 600);
            abandoned = begin(lost, 10);
            lost.send(publish(resumed, 0)).send(publish(abandoned, 1));
            assertThat(List.of(lost.nextJson(), lost.nextJson()))
                    .containsExactlyInAnyOrder(message("published", "p0"), message("published", "p1"));
        }
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            assertThat(peer.send(messageWithStream("resume", resumed)).nextJson())
                    .isEqualTo(transactionMessage("resumed", resumed));
            // On a slow machine, renewing a thousand short leases would leave no time to begin the rest.
            JsonObject begin = message("begin", "b").put("stream", scope + "/a").put("lease", 600);
            JsonObject response;
            do {
                response = peer.send(begin).nextJson();
            } while (response.getString("op").equals("begun"));
            assertThat(response.getString("detail")).contains("has used its share");
            // A resume that is rejected by the transaction limit must not renew the lease.
            assertThat(peer.send(messageWithStream("resume", abandoned))
                            .nextJson()
                            .getInteger("status"))
                    .isEqualTo(429);
            assertThat(peer.send(publish(resumed, 2)).nextJson()).isEqualTo(message("published", "p2"));
            assertThat(peer.send(transactionMessage("commit", resumed)).nextJson())
                    .isEqualTo(transactionMessage("committed", resumed));
            awaitStored(2);
            eventually(() -> status(peer, abandoned).equals("ABORTED"));
            assertThat(stored()).containsExactly(0, 2);
        }
    }

    @Test
    void commitsEventsThatArePipelinedBehindResume() throws Exception {
        createStream("a", 1);
        try (TestWebSocketPeer first = new TestWebSocketPeer();
                TestWebSocketPeer second = new TestWebSocketPeer()) {
            String id = begin(first, 30);
            second.send(messageWithStream("resume", id)).send(publish(id, 1)).send(transactionMessage("commit", id));

            for (String op : List.of("resumed", "published", "committed")) {
                assertThat(second.nextJson().getString("op")).isEqualTo(op);
            }
        }
    }

    @Test
    @Tag("long")
    void chargesTransactionForItsSegments() throws Exception {
        createStream("a", 1_000);
        List<TestWebSocketPeer> peers = new ArrayList<>();
        try (TestWebSocketPeer first = new TestWebSocketPeer()) {
            String transaction = begin(first, 600);
            JsonObject response;
            do {
                assertThat(peers.size() * 1_000_000L)
                        .as("bytes of the writers")
                        .isLessThan(Runtime.getRuntime().maxMemory() / 8);
                peers.add(0, new TestWebSocketPeer());
                response = peers.get(0)
                        .send(messageWithStream("resume", transaction).put("lease", 600))
                        .nextJson();
            } while (response.getString("op").equals("resumed"));

            assertThat(response.getString("detail")).contains("has used its share");
            assertThat(status(first, transaction)).isEqualTo("OPEN");
        } finally {
            peers.forEach(TestWebSocketPeer::close);
        }
    }
}
