/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import io.headrace.server.cluster.Link.Line;

/** A temporary process or network fault that affects one process. */
enum Fault {
    KILLED_NODE(Party.Kind.NODE) {
        @Override
        void begin(TestCluster cluster, Party victim) throws Exception {
            kill(cluster, victim);
        }
    },
    KILLED_BOOKIE(Party.Kind.BOOKIE) {
        @Override
        void begin(TestCluster cluster, Party victim) throws Exception {
            kill(cluster, victim);
        }
    },
    KILLED_ZOOKEEPER(Party.Kind.ZOOKEEPER) {
        @Override
        void begin(TestCluster cluster, Party victim) throws Exception {
            kill(cluster, victim);
        }
    },
    /** The node is suspended for longer than its session timeout. */
    STOPPED_NODE(Party.Kind.NODE) {
        @Override
        void begin(TestCluster cluster, Party victim) throws Exception {
            cluster.process(victim).signal("STOP");
            cluster.awaitGone(victim);
        }
    },
    STOPPED_BOOKIE(Party.Kind.BOOKIE) {
        @Override
        void begin(TestCluster cluster, Party victim) throws Exception {
            cluster.process(victim).signal("STOP");
        }
    },
    STOPPED_ZOOKEEPER(Party.Kind.ZOOKEEPER) {
        @Override
        void begin(TestCluster cluster, Party victim) throws Exception {
            cluster.process(victim).signal("STOP");
        }
    },
    RESTARTED_NODE(Party.Kind.NODE) {
        @Override
        void begin(TestCluster cluster, Party victim) throws Exception {
            cluster.process(victim).terminate();
            cluster.process(victim).awaitEnd();
        }
    },
    /** Only clients can reach the node. */
    ISOLATED_NODE(Party.Kind.NODE) {
        @Override
        void begin(TestCluster cluster, Party victim) throws Exception {
            cluster.network().cut(link -> link.touches(victim));
            cluster.awaitGone(victim);
        }
    },
    ISOLATED_BOOKIE(Party.Kind.BOOKIE) {
        @Override
        void begin(TestCluster cluster, Party victim) {
            cluster.network().cut(link -> link.touches(victim));
        }
    },
    ISOLATED_ZOOKEEPER(Party.Kind.ZOOKEEPER) {
        @Override
        void begin(TestCluster cluster, Party victim) {
            cluster.network().cut(link -> link.touches(victim));
        }
    },
    /** The node's outbound traffic is blocked. */
    MUTE_NODE(Party.Kind.NODE) {
        @Override
        void begin(TestCluster cluster, Party victim) throws Exception {
            cluster.network().mute(victim, link -> true);
            cluster.awaitGone(victim);
        }
    },
    /** The node's inbound traffic is blocked. */
    DEAF_NODE(Party.Kind.NODE) {
        @Override
        void begin(TestCluster cluster, Party victim) throws Exception {
            cluster.network().deafen(victim, link -> true);
            cluster.awaitGone(victim);
        }
    },
    NODE_WITHOUT_ZOOKEEPER(Party.Kind.NODE) {
        @Override
        void begin(TestCluster cluster, Party victim) throws Exception {
            cluster.network().cut(link -> link.touches(victim) && link.line == Line.ZOOKEEPER);
            cluster.awaitGone(victim);
        }
    },
    NODE_DEAF_TO_ZOOKEEPER(Party.Kind.NODE) {
        @Override
        void begin(TestCluster cluster, Party victim) throws Exception {
            cluster.network().deafen(victim, link -> link.line == Line.ZOOKEEPER);
            cluster.awaitGone(victim);
        }
    },
    /** The node is cut off from other nodes until the event bus closes its connections. */
    NODE_WITHOUT_OTHERS(Party.Kind.NODE) {
        @Override
        void begin(TestCluster cluster, Party victim) {
            cluster.network().cut(link -> link.touches(victim) && link.line == Line.BUS);
        }

        @Override
        void last(Traffic traffic) throws InterruptedException {
            long end = System.nanoTime() + BUS_NANOS;
            while (System.nanoTime() < end) {
                traffic.awaitProgressWithoutBus();
            }
        }
    },
    NODE_WITHOUT_A_BOOKIE(Party.Kind.NODE) {
        @Override
        void begin(TestCluster cluster, Party victim) {
            cluster.network().cut(link -> link.touches(victim) && link.touches(Party.bookie(victim.number())));
        }
    },
    SLOW_NODE(Party.Kind.NODE) {
        @Override
        void begin(TestCluster cluster, Party victim) {
            cluster.network().slow(link -> link.touches(victim), SLOW_MILLIS);
        }
    },
    SLOW_BOOKIE(Party.Kind.BOOKIE) {
        @Override
        void begin(TestCluster cluster, Party victim) {
            cluster.network().slow(link -> link.touches(victim), SLOW_MILLIS);
        }
    },
    SLOW_ZOOKEEPER(Party.Kind.ZOOKEEPER) {
        @Override
        void begin(TestCluster cluster, Party victim) {
            cluster.network().slow(link -> link.touches(victim), SLOW_MILLIS);
        }
    };

    private static final long SLOW_MILLIS = 50;

    /** Exceeds the event bus timeout for unresponsive nodes. */
    private static final long BUS_NANOS = 13_000_000_000L;

    /** The kind of process that the fault affects. */
    final Party.Kind kind;

    Fault(Party.Kind kind) {
        this.kind = kind;
    }

    /** Injects the fault and blocks until it has taken effect. */
    abstract void begin(TestCluster cluster, Party victim) throws Exception;

    /** Keeps the fault active until all workloads that can make progress have done so. */
    void last(Traffic traffic) throws InterruptedException {
        traffic.awaitProgress();
    }

    /** Repairs the fault and blocks until the victim is serving again. */
    final void end(TestCluster cluster, Party victim) throws Exception {
        cluster.network().heal();
        if (cluster.process(victim).isAlive()) {
            cluster.process(victim).signal("CONT");
            cluster.awaitServing(victim);
        } else {
            cluster.start(victim);
        }
    }

    private static void kill(TestCluster cluster, Party victim) throws Exception {
        cluster.process(victim).kill();
        if (victim.kind() == Party.Kind.NODE) {
            cluster.awaitGone(victim);
        }
    }
}
