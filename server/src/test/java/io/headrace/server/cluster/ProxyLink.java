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
final class ProxyLink {
    private static final String TARGET = "127.0.0.1";
    private static final int MAX_HELD_BYTES = 256 << 10;
    private static final int RETRY_MILLIS = 50;
    private static final int RETRIES = 40;

    final TestMember from;
    final TestMember to;
    final TrafficType type;

    private final Vertx vertx;
    private final NetClient client;
    private final int port;
    private final Direction forward = new Direction();
    private final Direction reverse = new Direction();
    private final List<NetSocket> waiting = new ArrayList<>();

    /** The type of traffic on a link. */
    enum TrafficType {
        ZOOKEEPER,
        BOOKIE,
        BUS,
        /** Traffic between ZooKeeper servers. */
        QUORUM
    }

    ProxyLink(Vertx vertx, NetClient client, TestMember from, TestMember to, TrafficType type, int port) {
        this.vertx = vertx;
        this.client = client;
        this.from = from;
        this.to = to;
        this.type = type;
        this.port = port;
    }

    /** Returns the address that {@code from} uses to reach {@code to}. */
    static String address(TestMember from, TestMember to) {
        return "127." + (10 + from.index()) + "." + (10 + to.index()) + ".1";
    }

    /** Starts accepting connections. */
    Future<?> listen() {
        return vertx.createNetServer().connectHandler(this::onConnect).listen(port, address(from, to));
    }

    /** Returns whether the process is an endpoint of this link. */
    boolean involves(TestMember member) {
        return from.equals(member) || to.equals(member);
    }

    /**
     * Configures one direction of the link.
     *
     * @param sender the sending endpoint
     * @param blocked whether traffic is held back
     * @param delayMillis the added latency
     */
    void set(TestMember sender, boolean blocked, long delayMillis) {
        (sender.equals(from) ? forward : reverse).set(blocked, delayMillis);
        if (!forward.blocked && !reverse.blocked) {
            List<NetSocket> ready = List.copyOf(waiting);
            waiting.clear();
            ready.forEach(socket -> connect(socket, retries()));
        }
    }

    private void onConnect(NetSocket socket) {
        socket.pause();
        socket.exceptionHandler(cause -> {});
        if (forward.blocked || reverse.blocked) {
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
        return type == TrafficType.QUORUM ? RETRIES : 0;
    }

    private void connect(NetSocket inbound, int retries) {
        client.connect(port, TARGET)
                .onComplete(
                        outbound -> {
                            outbound.pause();
                            outbound.exceptionHandler(cause -> {});
                            new Pipe(forward, inbound, outbound).start();
                            new Pipe(reverse, outbound, inbound).start();
                        },
                        cause -> {
                            if (retries > 0) {
                                vertx.setTimer(RETRY_MILLIS, id -> connect(inbound, retries - 1));
                            } else {
                                inbound.close();
                            }
                        });
    }

    /** Controls one direction of all connections. */
    private static final class Direction {
        final Set<Pipe> pipes = new LinkedHashSet<>();
        boolean blocked;
        long delayNanos;

        void set(boolean block, long delayMillis) {
            blocked = block;
            delayNanos = TimeUnit.MILLISECONDS.toNanos(delayMillis);
            List.copyOf(pipes).forEach(Pipe::flush);
        }
    }

    private record DelayedBuffer(Buffer bytes, long dueNanos) {}

    /** Forwards one direction of a single connection. */
    private final class Pipe {
        private final Direction direction;
        private final NetSocket source;
        private final NetSocket sink;
        private final ArrayDeque<DelayedBuffer> held = new ArrayDeque<>();
        private int heldBytes;
        private boolean ended;
        private boolean timerScheduled;

        Pipe(Direction direction, NetSocket source, NetSocket sink) {
            this.direction = direction;
            this.source = source;
            this.sink = sink;
        }

        void start() {
            direction.pipes.add(this);
            source.handler(bytes -> {
                held.add(new DelayedBuffer(bytes, System.nanoTime() + direction.delayNanos));
                heldBytes += bytes.length();
                flush();
            });
            source.endHandler(ignored -> {
                ended = true;
                flush();
            });
            sink.drainHandler(ignored -> flush());
            flush();
        }

        /** Forwards all data that is due, unless the direction is blocked. */
        void flush() {
            while (!direction.blocked && !held.isEmpty() && held.element().dueNanos() <= System.nanoTime()) {
                Buffer bytes = held.remove().bytes();
                heldBytes -= bytes.length();
                sink.write(bytes);
            }
            if (direction.blocked) {
                source.pause();
            } else if (held.isEmpty() && ended) {
                direction.pipes.remove(this);
                sink.close();
            } else {
                scheduleFlush();
                if (heldBytes > MAX_HELD_BYTES || sink.writeQueueFull()) {
                    source.pause();
                } else if (!ended) {
                    source.resume();
                }
            }
        }

        private void scheduleFlush() {
            if (!timerScheduled && !held.isEmpty()) {
                timerScheduled = true;
                long nanos = held.element().dueNanos() - System.nanoTime();
                vertx.setTimer(Math.max(1, TimeUnit.NANOSECONDS.toMillis(nanos) + 1), id -> {
                    timerScheduled = false;
                    flush();
                });
            }
        }
    }
}
