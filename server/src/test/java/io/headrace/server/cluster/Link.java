/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetSocket;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * A TCP proxy from one process to a port of another. It listens on a dedicated address and can delay or block traffic.
 * Data and connection closes are held while a direction is blocked and delivered afterwards, as with TCP
 * retransmission. New connections wait until the link is restored. Mutable state is confined to the network's event
 * loop.
 */
final class Link {
    private static final String TARGET = "127.0.0.1";
    private static final int MOST_HELD_BYTES = 256 << 10;
    private static final int RETRY_MILLIS = 50;
    private static final int RETRIES = 40;

    final Party from;
    final Party to;
    final Line line;

    private final Vertx vertx;
    private final NetClient client;
    private final int port;
    private final Valve there = new Valve();
    private final Valve back = new Valve();
    private final List<NetSocket> waiting = new ArrayList<>();

    /** The type of traffic on a link. */
    enum Line {
        ZOOKEEPER,
        BOOKIE,
        BUS,
        /** Traffic between ZooKeeper servers. */
        QUORUM
    }

    Link(Vertx vertx, NetClient client, Party from, Party to, Line line, int port) {
        this.vertx = vertx;
        this.client = client;
        this.from = from;
        this.to = to;
        this.line = line;
        this.port = port;
    }

    /** Returns the address that {@code from} uses to reach {@code to}. */
    static String address(Party from, Party to) {
        return "127." + (10 + from.index()) + "." + (10 + to.index()) + ".1";
    }

    /** Starts accepting connections. */
    Future<?> listen() {
        return vertx.createNetServer().connectHandler(this::connected).listen(port, address(from, to));
    }

    /** Returns whether the process is an endpoint of this link. */
    boolean touches(Party party) {
        return from.equals(party) || to.equals(party);
    }

    /**
     * Configures one direction of the link.
     *
     * @param sender the sending endpoint
     * @param shut whether traffic is held back
     * @param delayMillis the added latency
     */
    void set(Party sender, boolean shut, long delayMillis) {
        (sender.equals(from) ? there : back).set(shut, delayMillis);
        if (!there.shut && !back.shut) {
            List<NetSocket> ready = List.copyOf(waiting);
            waiting.clear();
            ready.forEach(socket -> connect(socket, retries()));
        }
    }

    private void connected(NetSocket socket) {
        socket.pause();
        socket.exceptionHandler(cause -> {});
        if (there.shut || back.shut) {
            waiting.add(socket);
        } else {
            connect(socket, retries());
        }
    }

    /**
     * A ZooKeeper follower retries a refused connection, but not one that is accepted and then closed, so the proxy
     * retries instead.
     */
    private int retries() {
        return line == Line.QUORUM ? RETRIES : 0;
    }

    private void connect(NetSocket near, int retries) {
        client.connect(port, TARGET)
                .onComplete(
                        far -> {
                            far.pause();
                            far.exceptionHandler(cause -> {});
                            new Pipe(there, near, far).begin();
                            new Pipe(back, far, near).begin();
                        },
                        cause -> {
                            if (retries > 0) {
                                vertx.setTimer(RETRY_MILLIS, id -> connect(near, retries - 1));
                            } else {
                                near.close();
                            }
                        });
    }

    /** Controls one direction of all connections. */
    private static final class Valve {
        final Set<Pipe> pipes = new LinkedHashSet<>();
        boolean shut;
        long delayNanos;

        void set(boolean nowShut, long delayMillis) {
            shut = nowShut;
            delayNanos = TimeUnit.MILLISECONDS.toNanos(delayMillis);
            List.copyOf(pipes).forEach(Pipe::move);
        }
    }

    private record Piece(Buffer bytes, long dueNanos) {}

    /** Forwards one direction of a single connection. */
    private final class Pipe {
        private final Valve valve;
        private final NetSocket source;
        private final NetSocket sink;
        private final ArrayDeque<Piece> held = new ArrayDeque<>();
        private int heldBytes;
        private boolean ended;
        private boolean timed;

        Pipe(Valve valve, NetSocket source, NetSocket sink) {
            this.valve = valve;
            this.source = source;
            this.sink = sink;
        }

        void begin() {
            valve.pipes.add(this);
            source.handler(bytes -> {
                held.add(new Piece(bytes, System.nanoTime() + valve.delayNanos));
                heldBytes += bytes.length();
                move();
            });
            source.endHandler(nothing -> {
                ended = true;
                move();
            });
            sink.drainHandler(nothing -> move());
            move();
        }

        /** Forwards all data that is due, unless the direction is blocked. */
        void move() {
            while (!valve.shut && !held.isEmpty() && held.element().dueNanos() <= System.nanoTime()) {
                Buffer bytes = held.remove().bytes();
                heldBytes -= bytes.length();
                sink.write(bytes);
            }
            if (valve.shut) {
                source.pause();
            } else if (held.isEmpty() && ended) {
                valve.pipes.remove(this);
                sink.close();
            } else {
                moveLater();
                if (heldBytes > MOST_HELD_BYTES || sink.writeQueueFull()) {
                    source.pause();
                } else if (!ended) {
                    source.resume();
                }
            }
        }

        private void moveLater() {
            if (!timed && !held.isEmpty()) {
                timed = true;
                long nanos = held.element().dueNanos() - System.nanoTime();
                vertx.setTimer(Math.max(1, TimeUnit.NANOSECONDS.toMillis(nanos) + 1), id -> {
                    timed = false;
                    move();
                });
            }
        }
    }
}
