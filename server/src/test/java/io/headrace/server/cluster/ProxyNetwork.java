/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import io.headrace.server.cluster.ProxyLink.TrafficType;
import io.headrace.testkit.process.ClusterLayout;
import io.headrace.testkit.process.ClusterNetwork;
import io.headrace.testkit.process.ClusterSpec;
import io.headrace.testkit.process.ProcessCluster;
import io.headrace.testkit.process.ServerProcess;
import io.headrace.testkit.process.TestMember;
import io.headrace.testkit.process.TestMember.Kind;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The network between the processes of a test cluster. All processes listen on distinct ports of 127.0.0.1. Each pair
 * of processes has a dedicated address at which a {@link ProxyLink} proxies its connections, and a per-process hosts file
 * maps peer names to these addresses.
 */
final class ProxyNetwork implements ClusterNetwork {
    private final Path directory;
    private final List<ProxyLink> links = new CopyOnWriteArrayList<>();
    private final List<TestMember> processes = new ArrayList<>();

    /** @param directory receives the hosts files */
    ProxyNetwork(Path directory) {
        this.directory = directory;
    }

    @Override
    public String hostOf(TestMember process) {
        return process.host();
    }

    @Override
    public void connect(ProcessCluster cluster) {
        ClusterLayout layout = cluster.layout();
        processes.addAll(layout.processes());
        // The servers of one process share a link.
        Set<List<Object>> opened = new HashSet<>();
        for (TestMember server : layout.members()) {
            for (TestMember client : layout.members()) {
                TestMember from = layout.processOf(client);
                TestMember to = layout.processOf(server);
                traffic(client.kind(), server.kind(), cluster.portsOf(server)).forEach((port, type) -> {
                    if (!from.equals(to) && opened.add(List.of(from, port))) {
                        links.add(new ProxyLink(from, to, type, port));
                    }
                });
            }
        }
    }

    /** Returns the ports of a server that a client uses. */
    private static Map<Integer, TrafficType> traffic(Kind client, Kind server, List<Integer> ports) {
        return switch (server) {
            case ZOOKEEPER ->
                client == Kind.ZOOKEEPER
                        ? Map.of(ports.get(1), TrafficType.QUORUM, ports.get(2), TrafficType.QUORUM)
                        : Map.of(ports.get(0), TrafficType.ZOOKEEPER);
            case BOOKIE -> client == Kind.ZOOKEEPER ? Map.of() : Map.of(ports.get(0), TrafficType.BOOKIE);
            case NODE -> {
                int hazelcast = ports.get(ClusterSpec.PORTS.indexOf("hazelcast-port"));
                // A gateway is also a client of the other nodes.
                yield client == Kind.NODE
                        ? ports.stream()
                                .collect(Collectors.toMap(
                                        port -> port,
                                        port -> port == hazelcast ? TrafficType.HAZELCAST : TrafficType.BUS))
                        : Map.of();
            }
        };
    }

    @Override
    public void configure(TestMember process, Map<String, String> settings, ProcessBuilder command) {
        settings.putAll(Map.of("host", "127.0.0.1", "advertised-host", process.host()));
        String lines = processes.stream()
                .map(other -> (other.equals(process) ? "127.0.0.1" : ProxyLink.address(process, other)) + " "
                        + other.host() + "\n")
                .collect(Collectors.joining("", "127.0.0.1 localhost\n", ""));
        try {
            Path hosts = Files.writeString(directory.resolve("hosts-of-" + process), lines);
            command.environment()
                    .merge(ServerProcess.JAVA_OPTIONS_VARIABLE, " " + resolveThrough(hosts), String::concat);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the JVM options that make both the JDK and Vert.x resolve host names only through a file. */
    static String resolveThrough(Path hosts) {
        return "-Dvertx.disableDnsResolver=true -Djdk.net.hosts.file=" + hosts;
    }

    /** Blocks traffic in both directions. */
    void cut(Predicate<ProxyLink> filter) {
        forEachLink(filter, link -> {
            link.set(link.from, true, 0);
            link.set(link.to, true, 0);
        });
    }

    /** Blocks the outbound traffic of a process. */
    void blockOutbound(TestMember sender, Predicate<ProxyLink> filter) {
        forEachLink(link -> link.involves(sender) && filter.test(link), link -> link.set(sender, true, 0));
    }

    /** Blocks the inbound traffic of a process. */
    void blockInbound(TestMember receiver, Predicate<ProxyLink> filter) {
        forEachLink(
                link -> link.involves(receiver) && filter.test(link),
                link -> link.set(link.from.equals(receiver) ? link.to : link.from, true, 0));
    }

    /** Adds latency in both directions. */
    void delay(Predicate<ProxyLink> filter, long millis) {
        forEachLink(filter, link -> {
            link.set(link.from, false, millis);
            link.set(link.to, false, millis);
        });
    }

    /** Clears all network faults. */
    void heal() {
        delay(link -> true, 0);
    }

    private void forEachLink(Predicate<ProxyLink> filter, Consumer<ProxyLink> action) {
        links.stream().filter(filter).forEach(action);
    }

    @Override
    public void close() {
        links.forEach(ProxyLink::close);
    }
}
