/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A reader group member that uses the JDK WebSocket client and acknowledges events explicitly. */
final class WebSocketGroupMember implements WebSocket.Listener, AutoCloseable {
    private static final Pattern FIELD = Pattern.compile("\"(\\w+)\":\"([^\"]*)\"");

    /** An event and its delivery ID. */
    record ReceivedEvent(String value, String delivery) {}

    private final LinkedBlockingQueue<String> responses = new LinkedBlockingQueue<>();
    private final LinkedBlockingQueue<ReceivedEvent> events = new LinkedBlockingQueue<>();
    private final StringBuilder partialMessage = new StringBuilder();
    private final WebSocket socket;

    private WebSocketGroupMember(URI http) {
        socket = HttpClient.newHttpClient()
                .newWebSocketBuilder()
                .subprotocols("headrace.json.v2")
                .buildAsync(URI.create("ws://" + http.getAuthority() + "/v1/socket"), this)
                .join();
    }

    /** Joins a reader group with enough permits to receive all events. */
    static WebSocketGroupMember join(Client client, String group, String reader) {
        WebSocketGroupMember member = client.register(new WebSocketGroupMember(client.http()));
        member.send("{\"op\":\"join\",\"id\":\"g\",\"group\":\"%s/%s\",\"reader\":\"%s\",\"permits\":100000}"
                .formatted(client.scope(), group, reader));
        member.expect("joined");
        return member;
    }

    /** Returns the next event, or null if none has arrived. */
    @Nullable
    ReceivedEvent poll() {
        String unexpected = responses.poll();
        if (unexpected != null) {
            throw new AssertionError(unexpected);
        }
        return events.poll();
    }

    void acknowledge(ReceivedEvent event) {
        send("{\"op\":\"ack\",\"cumulative\":true,\"id\":\"g\",\"delivery\":\"" + event.delivery() + "\"}");
    }

    /** Counts a failed attempt, and leaves the group before the next one. */
    void rejectAndLeave(ReceivedEvent event) {
        send("{\"op\":\"nack\",\"id\":\"g\",\"delivery\":\"" + event.delivery() + "\",\"delayMillis\":3600000}");
        send("{\"op\":\"unsubscribe\",\"id\":\"g\"}");
        expect("ended");
    }

    /** Waits for the next event. */
    ReceivedEvent take() throws InterruptedException {
        return Objects.requireNonNull(events.poll(HANG_SECONDS, TimeUnit.SECONDS), "no event arrived");
    }

    /** Waits until the server has read all messages sent so far. */
    void flush(String stream) {
        send("{\"op\":\"producer\",\"id\":\"o\",\"stream\":\"" + stream + "\",\"producer\":\"none\"}");
        expect("producer");
    }

    private void send(String message) {
        socket.sendText(message, true).join();
    }

    private void expect(String op) {
        try {
            String response = responses.poll(HANG_SECONDS, TimeUnit.SECONDS);
            if (response == null || !op.equals(field(response, "op"))) {
                throw new AssertionError("expected " + op + ", got " + response);
            }
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    private static String field(String message, String name) {
        Matcher matcher = FIELD.matcher(message);
        while (matcher.find()) {
            if (matcher.group(1).equals(name)) {
                return matcher.group(2);
            }
        }
        throw new AssertionError("missing field " + name + " in " + message);
    }

    @Override
    public void onOpen(WebSocket opened) {
        opened.request(Long.MAX_VALUE);
    }

    @Override
    public @Nullable CompletionStage<?> onText(WebSocket from, CharSequence text, boolean isLast) {
        partialMessage.append(text);
        if (isLast) {
            String message = partialMessage.toString();
            partialMessage.setLength(0);
            if (field(message, "op").equals("event")) {
                events.add(new ReceivedEvent(field(message, "text"), field(message, "delivery")));
            } else if (!field(message, "op").equals("recall")) {
                responses.add(message);
            }
        }
        return null;
    }

    @Override
    public @Nullable CompletionStage<?> onClose(WebSocket closed, int status, String reason) {
        responses.add("closed: " + status + ' ' + reason);
        return null;
    }

    /** Drops the connection without a close handshake. */
    @Override
    public void close() {
        socket.abort();
    }
}
