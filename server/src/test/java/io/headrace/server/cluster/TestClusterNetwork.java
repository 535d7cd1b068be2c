/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import io.headrace.server.cluster.ProxyLink.TrafficType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The network between the processes of a test cluster. All processes listen on distinct ports of 127.0.0.1. Each pair
 * of processes has a dedicated address at which a {@link ProxyLink} proxies its connections, and a per-process hosts file
 * maps peer names to these addresses.
 */
final class TestClusterNetwork implements AutoCloseable {

    private final boolean direct;
    private final List<ProxyLink> links = new CopyOnWriteArrayList<>();

    private TestClusterNetwork(boolean direct) {
        this.direct = direct;
    }

    /** Creates a proxied network that supports fault injection. */
    static TestClusterNetwork proxied() {
        return new TestClusterNetwork(false);
    }

    /** Creates a network without proxies. */
    static TestClusterNetwork direct() {
        return new TestClusterNetwork(true);
    }

    /** Returns the address that {@code from} uses to reach {@code to}. */
    String address(TestMember from, TestMember to) {
        return direct || from.equals(to) ? "127.0.0.1" : ProxyLink.address(from, to);
    }

    /** Opens a link from one process to a port of another. */
    void open(TestMember from, TestMember to, TrafficType type, int port) {
        if (!direct && !from.equals(to)) {
            links.add(new ProxyLink(from, to, type, port));
        }
    }

    /** Writes the hosts file for a process. */
    Path writeHostsFile(TestMember member, List<TestMember> all, Path directory) throws IOException {
        String lines = all.stream()
                .map(other -> address(member, other) + " " + other.host() + "\n")
                .collect(Collectors.joining("", "127.0.0.1 localhost\n", ""));
        return Files.writeString(directory.resolve("hosts-of-" + member), lines);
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
