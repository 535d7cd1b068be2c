/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.StreamName;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Publishes numbered events over a WebSocket. After a failure, it resends the event to the next node. */
final class WebSocketEventClient implements EventClient {
    private static final Logger LOG = LoggerFactory.getLogger(WebSocketEventClient.class);
    private static final long RESPONSE_SECONDS = 20;

    private final HttpClient http = HttpClient.newHttpClient();
    private final List<URI> nodes;
    private final AtomicInteger connections = new AtomicInteger();
    private volatile @Nullable Connection publisher;
    private volatile boolean closed;
    private long sequence;

    WebSocketEventClient(List<URI> nodes) {
        this.nodes = nodes;
    }

    @Override
    public String name() {
        return "websocket";
    }

    @Override
    public void write(StreamName stream, String key, String event) {
        JsonObject request = request("publish", stream)
                .put("key", key)
                .put("text", event)
                .put("producer", "faults")
                .put("sequence", ++sequence);
        eventually(request, () -> publish(request));
    }

    private boolean publish(JsonObject request) throws InterruptedException {
        assertThat(closed).as("closed").isFalse();
        try {
            Connection connection = publisher;
            if (connection == null) {
                connection = new Connection();
                publisher = connection;
            }
            connection.send(request);
            JsonObject response = connection.receive(RESPONSE_SECONDS);
            if (response.getString("op").equals("published")) {
                return true;
            }
            assertThat(response.getLong("last", sequence))
                    .as("producer's last stored event: %s", response)
                    .isGreaterThanOrEqualTo(sequence - 1);
            LOG.warn("Publish failed: {}", response);
        } catch (ExecutionException | TimeoutException e) {
            LOG.debug("Node is unreachable", e);
        }
        disconnect();
        return false;
    }

    @Override
    public ReadResult read(StreamName stream, int count) throws Exception {
        Connection connection = new Connection();
        try {
            connection.send(request("subscribe", stream)
                    .put("positions", "event")
                    .put("from", "earliest")
                    .put("permits", count));
            List<String> events = new ArrayList<>();
            while (events.size() < count) {
                JsonObject message = connection.receive(HANG_SECONDS);
                switch (message.getString("op")) {
                    case "subscribed" -> {}
                    case "event" -> events.add(message.getString("text"));
                    default -> {
                        return new ReadResult(events, message.encode());
                    }
                }
            }
            return new ReadResult(events, "");
        } finally {
            connection.socket.abort();
        }
    }

    private static JsonObject request(String operation, StreamName stream) {
        return new JsonObject().put("op", operation).put("id", operation).put("stream", stream.toString());
    }

    private void disconnect() {
        Connection connection = publisher;
        publisher = null;
        if (connection != null) {
            connection.socket.abort();
        }
    }

    @Override
    public void close() {
        closed = true;
        disconnect();
    }

    private final class Connection implements WebSocket.Listener {
        private final BlockingQueue<JsonObject> messages = new LinkedBlockingQueue<>();
        private final StringBuilder partial = new StringBuilder();
        private final WebSocket socket;

        Connection() throws ExecutionException, InterruptedException {
            URI node = nodes.get(connections.getAndIncrement() % nodes.size());
            socket = http.newWebSocketBuilder()
                    .connectTimeout(Duration.ofSeconds(RESPONSE_SECONDS))
                    .buildAsync(URI.create("ws://" + node.getAuthority() + "/v1/socket"), this)
                    .get();
        }

        void send(JsonObject message) throws ExecutionException, InterruptedException, TimeoutException {
            socket.sendText(message.encode(), true).get(RESPONSE_SECONDS, TimeUnit.SECONDS);
        }

        JsonObject receive(long seconds) throws InterruptedException, TimeoutException {
            JsonObject message = messages.poll(seconds, TimeUnit.SECONDS);
            if (message == null) {
                throw new TimeoutException("no WebSocket message for " + seconds + " s");
            }
            return message;
        }

        @Override
        public @Nullable CompletionStage<?> onText(WebSocket source, CharSequence text, boolean last) {
            partial.append(text);
            if (last) {
                messages.add(new JsonObject(partial.toString()));
                partial.setLength(0);
            }
            source.request(1);
            return null;
        }

        @Override
        public @Nullable CompletionStage<?> onClose(WebSocket source, int code, String reason) {
            messages.add(JsonObject.of("op", "closed", "detail", code + " " + reason));
            return null;
        }

        @Override
        public void onError(WebSocket source, Throwable cause) {
            messages.add(JsonObject.of("op", "closed", "detail", cause.toString()));
        }
    }
}
