/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.Administration;
import io.headrace.client.Event;
import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializer;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.server.TestServer;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** Base class that provides one server per class, and a new client and scope per test. */
abstract class ClientTest {
    static TestServer server;

    final String scope = "scope-" + UUID.randomUUID();
    HeadraceClient client;
    Administration admin;

    @BeforeAll
    static void startServer(@TempDir Path data) {
        server = TestServer.in(data);
    }

    @AfterAll
    static void stopServer() {
        server.close();
    }

    @BeforeEach
    void connect() {
        client = HeadraceClient.connect(server.controller());
        admin = client.administration();
        admin.createScope(scope).ignoreElement().blockingAwait();
    }

    @AfterEach
    void disconnect() {
        client.close();
    }

    /** Returns the segment store section of the health report. */
    static JsonObject storeStats() {
        return new JsonObject(get("/health")).getJsonObject("store");
    }

    /** Returns the memory that the server holds for its clients, in bytes. */
    static long bytesHeld() {
        return new JsonObject(get("/health?owners=true"))
                .getJsonArray("owners").stream()
                        .mapToLong(owner -> ((JsonObject) owner).getLong("bytesHeld"))
                        .sum();
    }

    /** Returns the number of reads that the segment store has served. */
    static double readCount() {
        return metric("headrace_store_reads_total");
    }

    static double metric(String name) {
        String line = get("/metrics")
                .lines()
                .filter(metric -> metric.startsWith(name))
                .findFirst()
                .orElseThrow();
        return Double.parseDouble(line.substring(line.lastIndexOf(' ')));
    }

    /** Sends an HTTP GET request to the server and returns the response body. */
    private static String get(String path) {
        try {
            return HttpClient.newHttpClient()
                    .send(
                            HttpRequest.newBuilder(server.http().resolve(path)).build(),
                            HttpResponse.BodyHandlers.ofString())
                    .body();
        } catch (IOException | InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /** Reads all events up to the current tail. */
    <T> List<T> readAll(StreamName stream, Serializer<T> serializer) {
        return client.reader(stream, serializer)
                .until(admin.tail(stream).blockingGet())
                .events()
                .map(Event::value)
                .toList()
                .blockingGet();
    }

    List<String> readAll(StreamName stream) {
        return readAll(stream, Serializers.utf8());
    }

    /**
     * Asserts that the events {@code key/0}, {@code key/1} and so on each appear exactly once, in order for each key.
     *
     * @param keys the number of keys; an event's key is its number modulo this value
     */
    static void assertOrder(List<String> events, int keys, int count) {
        Map<String, Integer> next = new HashMap<>();
        for (String event : events) {
            int slash = event.indexOf('/');
            String key = event.substring(0, slash);
            int number = Integer.parseInt(event.substring(slash + 1));
            assertThat(number)
                    .as("next event number for key %s", key)
                    .isEqualTo(next.getOrDefault(key, Integer.parseInt(key)));
            next.put(key, number + keys);
        }
        assertThat(events).hasSize(count);
    }

    /** Creates a stream in the test's scope. */
    StreamName stream(String name, int segments) {
        StreamName stream = new StreamName(scope, name);
        admin.createStream(stream, StreamConfiguration.fixed(segments).withFormat(StreamFormat.VALUES))
                .ignoreElement()
                .blockingAwait();
        return stream;
    }
}
