/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.verticles.it.TicketClient.assertOpen;
import static io.headrace.verticles.it.TicketClient.awaitDisconnect;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.security.AccountEditor;
import io.headrace.security.Level;
import io.headrace.security.TicketSubject;
import io.headrace.server.Server;
import io.headrace.server.launch.Main;
import io.headrace.server.node.StandaloneServer;
import io.headrace.server.ports.ServerAddresses;
import io.headrace.server.settings.ServerTiming;
import io.headrace.server.settings.Settings;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class TicketRevocationTest {
    private volatile Duration clockOffset = Duration.ZERO;
    private Path directory;
    private Server<ServerAddresses> server;
    private TicketClient client;

    @BeforeAll
    void start(@TempDir Path temporary) throws Exception {
        directory = temporary;
        AccountEditor accounts = new AccountEditor(directory.resolve("accounts"), 1);
        for (String user : List.of("admin", "site", "other")) {
            accounts.add(user, user);
            accounts.grant(user, user.equals("admin") ? "prn::*" : "prn::/scope:s*", Level.READ_UPDATE);
        }
        startServer();
        client.createStream("t");
    }

    private void startServer() {
        Map<String, String> settings =
                new HashMap<>(Map.of("controller-port", "0", "store-port", "0", "http-port", "0", "security", "proxy"));
        List.of("data", "accounts", "audit-log")
                .forEach(name -> settings.put(name, directory.resolve(name).toString()));
        server = StandaloneServer.start(Settings.resolve(settings, Map.of(), null)
                .withTiming(ServerTiming.DEFAULT.withClock(() -> Instant.now().plus(clockOffset))));
        client = new TicketClient(server.addresses().http());
    }

    @AfterAll
    void stop() {
        server.stop();
    }

    @Test
    void endsOnlyEarlierTicketsOfOneSubjectAcrossRestart() throws Exception {
        String ann = client.ticket("site", "ann", "t");
        String bob = client.ticket("site", "bob", "t");
        try (TestWebSocketPeer revoked = client.socket(ann);
                TestWebSocketPeer renewed = client.socket(bob);
                TestWebSocketPeer neighbor = client.socket(bob);
                TestWebSocketPeer namesake = client.socket(client.ticket("other", "ann", "t"))) {
            assertThat(TicketClient.authenticate(renewed, ann)).contains("authenticated");
            Stream<String> events = client.eventSource(ann);

            assertThat(client.revoke("site", "subject=ann")).isEqualTo(200);

            assertThat(client.read(ann)).isEqualTo(401);
            assertThat(List.of(revoked.next(), renewed.next())).containsOnly("closed 4401");
            awaitDisconnect(events);
            assertOpen(neighbor);
            assertOpen(namesake);
        }
        String later = client.ticket("site", "ann", "t");
        server.stop();
        startServer();

        assertThat(List.of(client.read(ann), client.read(later))).containsExactly(401, 200);
        assertThat(Files.readAllLines(directory.resolve("audit-log")))
                .anyMatch(line -> line.contains("revokeTickets") && line.contains("user:site/subject:ann"));
    }

    @Test
    void revokesTicketIssuedByFasterClock() throws Exception {
        clockOffset = clockOffset.plusMinutes(1);
        client.revoke("site", "subject=cy");
        String ticket = client.ticket("site", "cy", "t");
        clockOffset = clockOffset.minusMinutes(1);

        client.revoke("site", "subject=cy");

        assertThat(client.read(ticket)).isEqualTo(401);
    }

    @Test
    void rejectsUnauthorizedAndInvalidRevocations() throws Exception {
        String ticket = client.ticket("site", "dan", "t");

        assertThat(client.revoke(ticket, "subject=dan")).isEqualTo(403);
        assertThat(client.revoke("other", "subject=dan&issuer=user:site")).isEqualTo(403);
        for (String query : List.of(
                "subject=", "subject=dan&issuer=site", "subject=dan&issuer=user:none", "subject=dan&block=86401")) {
            assertThat(client.revoke("admin", query)).as(query).isEqualTo(400);
        }
        assertThat(client.read(ticket)).isEqualTo(200);
    }

    @Test
    void letsOperatorBlockSubjectAndForgetsItLater() throws Exception {
        String ticket = client.ticket("site", "eve&co", "t");
        Path password = Files.writeString(directory.resolve("password"), "admin");
        Map<String, String> environment = Map.of(
                "HEADRACE_HTTP",
                client.address(),
                "HEADRACE_USER",
                "admin",
                "HEADRACE_PASSWORD_FILE",
                password.toString());

        assertThat(new Main(InputStream.nullInputStream(), System.out, System.err, environment)
                        .run("user revoke-tickets user:site eve&co --block 5h".split(" ", -1)))
                .isZero();

        assertThat(client.read(ticket)).isEqualTo(401);
        clockOffset = clockOffset.plusHours(4);
        client.revoke("site", "subject=eve%26co&block=1");
        clockOffset = clockOffset.plusMinutes(1);
        assertThat(client.issue("site", "eve&co", "t").body()).contains("403", "blocked; retry after");
        clockOffset = clockOffset.plusHours(1);
        assertThat(client.read(client.ticket("site", "eve&co", "t"))).isEqualTo(200);

        String key = new TicketSubject("user:site", "eve&co").revocationKey().toString();
        assertThat(storedEntries()).contains(key);
        clockOffset = clockOffset.plusHours(2);
        client.revoke("site", "subject=another");
        while (storedEntries().contains(key)) {
            Thread.onSpinWait();
        }
    }

    private String storedEntries() throws Exception {
        return client.send("admin", "GET", "/v1/scopes/_system/kvtables/logouts-v1/entries", "")
                .body();
    }
}
