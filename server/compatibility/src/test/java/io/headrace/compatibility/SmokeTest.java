/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The only test of the default tier that starts server processes: ZooKeeper, a bookie and a node. */
@DisplayName("All clients on a cluster")
@Tag("smoke")
class SmokeTest {
    @Test
    void deliversAcknowledgedEventsToAllClientsAfterNodeCrash() throws Exception {
        assumeThat(Server.isHeadrace()).isTrue();
        try (Server cluster = Server.startCluster("smoke", 1)) {
            try (Client client = new Client(cluster, "shop")) {
                client.createStream("orders", 1);
                client.write("orders", "first", "second");
                PeerProcess.run(client, "write", "orders", 0, 2);
            }
            List<String> events = List.of("first", "second", "0/0", "1/1");

            cluster.kill();
            cluster.restart();

            try (Client client = new Client(cluster, "shop")) {
                assertThat(PeerProcess.run(client, "read", "orders"))
                        .map(line -> line[0])
                        .isEqualTo(events);
                assertThat(client.readAll(events.size(), "orders")).isEqualTo(events);
                client.createCheckpointedGroup("browsers", "orders");
                WebSocketGroupMember member = WebSocketGroupMember.join(client, "browsers", "socket");
                for (String expected : events) {
                    WebSocketGroupMember.ReceivedEvent event = member.take();
                    assertThat(event.value()).isEqualTo(expected);
                    member.acknowledge(event);
                }
            }
        }
    }
}
