/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import io.headrace.server.cluster.Link.Line;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.net.NetClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The network between the processes of a test cluster. All processes listen on distinct ports of 127.0.0.1. Each pair
 * of processes has a dedicated address at which a {@link Link} proxies its connections, and a per-process hosts file
 * maps peer names to these addresses.
 */
final class Network implements AutoCloseable {
    private static final long SECONDS = 20;

    private final boolean direct;
    private final Vertx vertx;
    private final NetClient client;
    private final List<Link> links = new CopyOnWriteArrayList<>();

    private Network(boolean direct) {
        this.direct = direct;
        vertx = Vertx.vertx(
                new VertxOptions().setEventLoopPoolSize(1).setWorkerPoolSize(1).setInternalBlockingPoolSize(1));
        client = vertx.createNetClient();
    }

    /** Creates a proxied network that supports fault injection. */
    static Network ofLinks() {
        return new Network(false);
    }

    /** Creates a network without proxies. */
    static Network direct() {
        return new Network(true);
    }

    /** Returns the address that {@code from} uses to reach {@code to}. */
    String address(Party from, Party to) {
        return direct || from.equals(to) ? "127.0.0.1" : Link.address(from, to);
    }

    /** Opens a link from one process to a port of another. */
    void open(Party from, Party to, Line line, int port) throws Exception {
        if (!direct && !from.equals(to)) {
            Link link = new Link(vertx, client, from, to, line, port);
            link.listen().toCompletionStage().toCompletableFuture().get(SECONDS, TimeUnit.SECONDS);
            links.add(link);
        }
    }

    /** Writes the hosts file for a process. */
    Path hosts(Party of, List<Party> all, Path directory) throws IOException {
        String lines = all.stream()
                .map(other -> address(of, other) + " " + other.host() + "\n")
                .collect(Collectors.joining("", "127.0.0.1 localhost\n", ""));
        return Files.writeString(directory.resolve("hosts-of-" + of), lines);
    }

    /** Blocks traffic in both directions. */
    void cut(Predicate<Link> which) {
        each(which, link -> {
            link.set(link.from, true, 0);
            link.set(link.to, true, 0);
        });
    }

    /** Blocks the outbound traffic of a process. */
    void mute(Party sender, Predicate<Link> which) {
        each(link -> link.touches(sender) && which.test(link), link -> link.set(sender, true, 0));
    }

    /** Blocks the inbound traffic of a process. */
    void deafen(Party party, Predicate<Link> which) {
        each(
                link -> link.touches(party) && which.test(link),
                link -> link.set(link.from.equals(party) ? link.to : link.from, true, 0));
    }

    /** Adds latency in both directions. */
    void slow(Predicate<Link> which, long millis) {
        each(which, link -> {
            link.set(link.from, false, millis);
            link.set(link.to, false, millis);
        });
    }

    /** Clears all network faults. */
    void heal() {
        slow(link -> true, 0);
    }

    private void each(Predicate<Link> which, Consumer<Link> action) {
        vertx.runOnContext(nothing -> links.stream().filter(which).forEach(action));
    }

    @Override
    public void close() {
        vertx.close()
                .toCompletionStage()
                .toCompletableFuture()
                .orTimeout(SECONDS, TimeUnit.SECONDS)
                .join();
    }
}
