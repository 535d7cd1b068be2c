/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static io.headrace.verticles.it.TestWebSocketPeer.message;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.Credentials;
import io.vertx.core.json.JsonObject;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.stream.Stream;

/**
 * Uses tickets for the streams of the scope {@code s} through one gateway, and retries while it is unavailable. A credential
 * is a ticket, a session cookie, or the name of a user that equals its password.
 */
record TicketClient(String address) {
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    void createStream(String name) throws Exception {
        send("admin", "POST", "/v1/scopes", "{'scopeName':'s'}");
        send(
                "admin",
                "POST",
                "/v1/scopes/s/streams",
                "{'streamName':'" + name + "','scalingPolicy':{'type':'FIXED_NUM_SEGMENTS','minSegments':1}}");
    }

    void deleteStream(String name) throws Exception {
        // During a failover, either request can time out with an unknown outcome.
        String path = "/v1/scopes/s/streams/" + name;
        eventually(
                "the stream is deleted",
                () -> {
                    send("admin", "PUT", path + "/state", "{'streamState':'SEALED'}");
                    return send("admin", "DELETE", path, "").statusCode();
                },
                status -> status < 300 || status == 404);
    }

    HttpResponse<String> issue(String issuer, String subject, String stream) throws Exception {
        return send(
                issuer,
                "POST",
                "/v1/tickets",
                "{'lifetime':3600,'subject':'%s','grants':[{'stream':'s/%s'}]}".formatted(subject, stream));
    }

    String ticket(String issuer, String subject, String stream) throws Exception {
        HttpResponse<String> response = issue(issuer, subject, stream);
        assertThat(response.statusCode()).as(response.body()).isEqualTo(201);
        return new JsonObject(response.body()).getString("ticket");
    }

    int revoke(String credential, String query) throws Exception {
        return send(credential, "DELETE", "/v1/tickets?" + query, "").statusCode();
    }

    int read(String credential) throws Exception {
        return send(credential, "GET", "/v1/scopes/s/streams/t", "").statusCode();
    }

    TestWebSocketPeer socket(String ticket) throws Exception {
        while (true) {
            TestWebSocketPeer peer =
                    new TestWebSocketPeer(true, TestWebSocketPeer.JSON, URI.create("ws://" + address + "/v1/socket"));
            String response = authenticate(peer, ticket);
            if (!response.contains("\"status\":503")) {
                assertThat(response).contains("authenticated");
                return peer;
            }
            peer.close();
        }
    }

    static String authenticate(TestWebSocketPeer peer, String ticket) throws Exception {
        return peer.send(message("authenticate", "a").put("token", ticket)).next();
    }

    static void assertOpen(TestWebSocketPeer peer) throws Exception {
        assertThat(peer.send(message("ping", "p")).next()).contains("pong");
    }

    Stream<String> eventSource(String credential) throws Exception {
        return HTTP.send(
                        request(credential, "/v1/scopes/s/streams/t/events")
                                .header("Accept", "text/event-stream")
                                .build(),
                        BodyHandlers.ofLines())
                .body();
    }

    static void awaitDisconnect(Stream<String> events) {
        assertThatThrownBy(() -> events.forEach(line -> {})).isInstanceOf(UncheckedIOException.class);
    }

    HttpResponse<String> send(String credential, String method, String target, String body) throws Exception {
        HttpRequest request = request(credential, target)
                .method(method, BodyPublishers.ofString(body.replace('\'', '"')))
                .build();
        HttpResponse<String> response;
        do {
            response = HTTP.send(request, BodyHandlers.ofString());
        } while (response.statusCode() == 503);
        return response;
    }

    private HttpRequest.Builder request(String credential, String target) {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("http://" + address + target));
        if (credential.startsWith("headrace-")) {
            return request.header("Cookie", credential);
        }
        return request.header(
                "Authorization",
                credential.startsWith("hrt1.")
                        ? "Bearer " + credential
                        : Credentials.password(credential, credential).authorization());
    }
}
