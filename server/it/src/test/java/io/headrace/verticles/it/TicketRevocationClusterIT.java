/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.verticles.it.TicketClient.assertOpen;
import static io.headrace.verticles.it.TicketClient.awaitDisconnect;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.security.AccountEditor;
import io.headrace.server.security.ClusterSecurity;
import io.headrace.testkit.process.ClusterLayout;
import io.headrace.testkit.process.ClusterSpec;
import io.headrace.testkit.process.ProcessCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
final class TicketRevocationClusterIT {
    @Test
    void endsCredentialsOnOtherNodeAndAfterFailover(@TempDir Path directory) throws Exception {
        Path certificate = ClusterSecurity.prepare(directory.resolve("security"), List.of("127.0.0.1"));
        new AccountEditor(certificate.resolveSibling("accounts"), 1).changePassword("admin", "admin");
        ClusterSpec spec = ClusterSpec.defaults()
                .withPartitions(1, 1)
                .withQuorums("1/1/1")
                .with("security", "proxy")
                .with("cluster-certificate", certificate.toString());
        try (ProcessCluster cluster =
                ProcessCluster.start(spec, ClusterLayout.sharedStorage(2), directory, directory)) {
            TicketClient first =
                    new TicketClient(cluster.nodes().get(0).awaitReady().http());
            TicketClient second =
                    new TicketClient(cluster.nodes().get(1).awaitReady().http());
            for (String stream : List.of("t", "early", "late")) {
                first.createStream(stream);
            }
            try (TestWebSocketPeer untouched = second.socket(first.ticket("admin", "bob", "t"));
                    TestWebSocketPeer revoked = second.socket(first.ticket("admin", "cy", "t"));
                    TestWebSocketPeer deleted = second.socket(first.ticket("admin", "bob", "late"))) {
                assertChangesPropagate(first, second);

                cluster.nodes().get(0).kill();
                second.deleteStream("late");
                assertThat(deleted.next()).isEqualTo("closed 4401");

                // Only the table watch can report a revocation that another node has received.
                cluster.restart(0);
                assertThat(new TicketClient(cluster.nodes().get(0).awaitReady().http()).revoke("admin", "subject=cy"))
                        .isEqualTo(200);
                assertThat(revoked.next()).isEqualTo("closed 4401");
                assertOpen(untouched);
            }
        }
    }

    private static void assertChangesPropagate(TicketClient from, TicketClient to) throws Exception {
        String ann = from.ticket("admin", "ann", "t");
        String cookie = from.send("admin", "POST", "/v1/login", "{'user':'admin','password':'admin'}")
                .headers()
                .firstValue("Set-Cookie")
                .orElseThrow()
                .split(";", -1)[0];
        Stream<String> console = to.eventSource(cookie);
        try (TestWebSocketPeer revoked = to.socket(ann);
                TestWebSocketPeer deleted = to.socket(from.ticket("admin", "bob", "early"))) {
            from.deleteStream("early");
            assertThat(deleted.next()).isEqualTo("closed 4401");

            assertThat(from.revoke("admin", "subject=ann")).isEqualTo(200);
            assertThat(to.read(ann)).isEqualTo(401);
            assertThat(revoked.next()).isEqualTo("closed 4401");

            from.send(cookie, "DELETE", "/v1/login", "");
            awaitDisconnect(console);
        }
    }
}
