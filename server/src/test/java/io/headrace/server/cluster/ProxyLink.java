/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import io.headrace.testkit.net.FaultProxy;
import io.headrace.testkit.net.FaultProxy.Direction;
import io.headrace.testkit.process.TestMember;
import java.time.Duration;

/** The proxied route from one process to a port of another. It listens on a dedicated address. */
final class ProxyLink implements AutoCloseable {
    private static final Duration QUORUM_RETRY_TIME = Duration.ofSeconds(2);

    final TestMember from;
    final TestMember to;
    final TrafficType type;

    private final FaultProxy proxy;

    /** The type of traffic on a link. */
    enum TrafficType {
        ZOOKEEPER,
        BOOKIE,
        BUS,
        HAZELCAST,
        /** Traffic between ZooKeeper servers. */
        QUORUM;

        /** Returns whether a process needs this traffic for its sessions, also with a ZooKeeper server of its own. */
        boolean isZooKeeper() {
            return this == ZOOKEEPER || this == QUORUM;
        }
    }

    ProxyLink(TestMember from, TestMember to, TrafficType type, int port) {

        this.from = from;
        this.to = to;
        this.type = type;
        this.proxy = FaultProxy.at(address(from, to), port);
        if (type == TrafficType.QUORUM) {
            // A ZooKeeper follower retries a refused connection, but not one that is accepted and then closed.
            proxy.retryConnectsFor(QUORUM_RETRY_TIME);
        }
    }

    /** Returns the address that {@code from} uses to reach {@code to}. */
    static String address(TestMember from, TestMember to) {
        return "127." + octetOf(from) + "." + octetOf(to) + ".1";
    }

    private static int octetOf(TestMember process) {
        return switch (process.kind()) {
                    case ZOOKEEPER -> 10;
                    case BOOKIE -> 20;
                    case NODE -> 30;
                }
                + process.number();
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
        Direction direction = sender.equals(from) ? Direction.TO_SERVER : Direction.TO_CLIENT;
        proxy.delay(direction, Duration.ofMillis(delayMillis));
        if (blocked) {
            proxy.hold(direction);
        } else {
            proxy.release(direction);
        }
    }

    @Override
    public void close() {
        proxy.close();
    }
}
