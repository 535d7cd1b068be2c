/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static org.assertj.core.api.Assumptions.assumeThat;

import io.pravega.client.ClientConfig;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/** Base class for tests that share one secured server per class. Each test gets its own scope. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
abstract class SecuredServerTestBase {
    private static final AtomicInteger COUNTER = new AtomicInteger();

    final Deque<Client> clients = new ArrayDeque<>();
    SecuredServer server;
    String scope;

    @BeforeAll
    void start() {
        assumeThat(Server.isHeadrace()).isTrue();
        // Use the minimum token TTL so that any test lasting several seconds exercises renewal.
        server = new SecuredServer(getClass().getSimpleName(), "--token-ttl", "6s", "--watermark-period", "1s");
    }

    @AfterAll
    void stop() {
        if (server != null) {
            server.close();
        }
    }

    @BeforeEach
    void assignScope() {
        scope = uniqueName("sec");
    }

    @AfterEach
    void close() {
        clients.forEach(Client::close);
        clients.clear();
    }

    Client client(String user) {
        return client(server.configFor(user));
    }

    Client client(ClientConfig config) {
        Client client = new Client(server.process(), scope, config);
        clients.push(client);
        return client;
    }

    static String uniqueName(String kind) {
        return kind + "-" + COUNTER.incrementAndGet();
    }

    static String streamResource(String scope, String stream) {
        return "prn::/scope:" + scope + "/stream:" + stream;
    }

    /** Runs last to cover the output of all other tests. */
    @Case("SEC-61")
    @Order(Integer.MAX_VALUE)
    void doesNotLeakSecrets() {
        server.assertNoSecretsLeaked();
    }
}
