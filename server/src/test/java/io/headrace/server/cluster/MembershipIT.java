/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ClientOptions;
import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.server.DirectoryTrees;
import io.headrace.testkit.process.ClusterSpec;
import io.headrace.testkit.process.ProcessCluster;
import io.headrace.testkit.process.ServerProcess;
import io.headrace.testkit.process.TestMember;
import io.reactivex.rxjava3.core.Flowable;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Verifies that a member with a wrong list or an empty directory fails clearly or rejoins, and never forms a second cluster. */
@Tag("long")
final class MembershipIT {
    private static final StreamName STREAM = new StreamName("s", "events");
    private static final int EVENTS = 100;

    /** Keeps the process logs if the test fails. */
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    @Test
    void rejoinsEmptyMemberOnlyThroughMajorityWithSameList() throws Exception {
        // Few partitions keep the restarts short.
        ClusterSpec spec = ClusterSpec.defaults().withPartitions(3, 1).withoutHazelcast();
        try (ProcessCluster cluster = ProcessCluster.start(spec, directory, directory);
                HeadraceClient client = connect(cluster)) {
            client.administration().createScope(STREAM.scope()).ignoreElement().blockingAwait();
            client.administration()
                    .createStream(STREAM, StreamConfiguration.fixed(6))
                    .ignoreElement()
                    .blockingAwait();
            client.writer(STREAM, Serializers.utf8())
                    .writeAll(Flowable.range(0, EVENTS).map(String::valueOf), event -> event)
                    .blockingAwait();
            cluster.nodes().get(2).kill();
            DirectoryTrees.delete(directory.resolve("node-2"));

            Map<String, String> settings = cluster.settingsOf(TestMember.node(2));
            String members = Objects.requireNonNull(settings.get("members"));
            settings.put("members", members.replaceFirst("([^,]*),([^,]*)", "$2,$1"));
            ServerProcess misconfigured = cluster.launch(TestMember.node(2));
            assertThat(misconfigured.awaitExit()).isOne();
            assertThat(misconfigured.toString()).contains("use the same list, in the same order");
            settings.put("members", members);

            // The empty member could otherwise form a majority with one that lacks the latest changes.
            cluster.nodes().get(1).signal("STOP");
            ServerProcess empty = cluster.launch(TestMember.node(2));
            eventually(empty, () -> empty.toString().contains("the other members must form a majority first"));
            assertThat(directory.resolve("node-2/zookeeper")).doesNotExist();
            cluster.nodes().get(1).signal("CONT");
            empty.awaitReady();

            assertThat(client.reader(STREAM, Serializers.utf8())
                            .until(client.administration().tail(STREAM).blockingGet())
                            .events()
                            .count()
                            .blockingGet())
                    .isEqualTo(EVENTS);
        }
    }

    private static HeadraceClient connect(ProcessCluster cluster) {
        return HeadraceClient.connect(ClientOptions.of(cluster.nodes().stream()
                        .map(node -> URI.create("tcp://" + node.awaitReady().controller()))
                        .toArray(URI[]::new))
                .withDeadline(Duration.ofMinutes(5)));
    }
}
