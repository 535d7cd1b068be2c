/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.hazelcast;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.hazelcast.core.Hazelcast;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.core.MemberLeftException;
import com.hazelcast.spi.exception.PartitionMigratingException;
import io.headrace.codecs.node.Endpoint;
import io.headrace.testkit.net.TestPorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
final class HazelcastOptionsTest {
    private static final int PORT = TestPorts.next();

    private static HazelcastInstance hazelcast;

    @BeforeAll
    static void start() {
        hazelcast = Hazelcast.newHazelcastInstance(new HazelcastOptions(
                        "test", "cluster-a", "a", "127.0.0.1", PORT, new Endpoint("127.0.0.1", PORT), List::of)
                .toConfig());
    }

    @AfterAll
    static void stop() {
        hazelcast.shutdown();
    }

    @Test
    void bindsOnlyTheConfiguredHost() throws Exception {
        new Socket(InetAddress.getLoopbackAddress(), PORT).close();
        assertThatThrownBy(() -> {
                    try (Socket socket = new Socket()) {
                        socket.connect(
                                new InetSocketAddress(InetAddress.getByAddress(new byte[] {127, 0, 0, 2}), PORT),
                                5_000);
                    }
                })
                .isInstanceOf(IOException.class);
    }

    @Test
    void deserializesErrorResponsesButNotOtherClasses() {
        assertThat(roundTrip(new PartitionMigratingException("retry"))).isInstanceOf(PartitionMigratingException.class);
        assertThat(roundTrip(new MemberLeftException(hazelcast.getCluster().getLocalMember())))
                .isInstanceOf(MemberLeftException.class);
        assertThatThrownBy(() -> roundTrip(Duration.ZERO)).hasRootCauseInstanceOf(SecurityException.class);
    }

    @Test
    void leavesHazelcastClusterOfAnotherHeadraceCluster() {
        Endpoint own = new Endpoint("127.0.0.1", TestPorts.next());
        Endpoint foreign = new Endpoint("127.0.0.1", PORT);
        try (HazelcastDirectory directory = new HazelcastDirectory(
                new HazelcastOptions("test", "cluster-b", "b", own.host(), own.port(), own, () -> List.of(foreign)))) {
            directory.start();

            eventually(() -> directory.status().error().orElse("").contains("cluster-a"));
            eventually(() -> directory.status().nodes().isEmpty());
        }
    }

    @Test
    void mergesSplitWithSeveralMembersOnEachSide() {
        List<Endpoint> all = Stream.generate(() -> new Endpoint("127.0.0.1", TestPorts.next()))
                .limit(4)
                .toList();
        AtomicBoolean isSplit = new AtomicBoolean(true);
        List<HazelcastInstance> members = new ArrayList<>();
        try {
            for (List<Endpoint> side : List.of(all.subList(0, 2), all.subList(2, 4))) {
                for (Endpoint own : side) {
                    HazelcastOptions options = new HazelcastOptions(
                            "split",
                            "cluster-c",
                            "node-" + own.port(),
                            own.host(),
                            own.port(),
                            own,
                            () -> isSplit.get() ? side.subList(0, 1) : all);
                    members.add(Hazelcast.newHazelcastInstance(options.toConfig()));
                }
            }
            awaitClusterSize(members, 2);

            isSplit.set(false);

            awaitClusterSize(members, 4);
        } finally {
            members.forEach(member -> member.getLifecycleService().terminate());
        }
    }

    private static void awaitClusterSize(List<HazelcastInstance> members, int size) {
        eventually(
                "each member sees " + size + " members",
                () -> members.stream()
                        .allMatch(member -> member.getCluster().getMembers().size() == size));
    }

    private static Object roundTrip(Object value) {
        Map<String, Object> map = hazelcast.getMap("values");
        map.clear();
        map.put("key", value);
        return map.getOrDefault("key", "missing");
    }
}
