/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import io.headrace.server.cluster.ProxyLink.TrafficType;
import io.headrace.testkit.process.ClusterLayout;
import io.headrace.testkit.process.TestMember;

/** A temporary process or network fault that affects one process. */
enum Fault {
    KILLED_NODE(TestMember.Kind.NODE) {
        @Override
        void inject(ObservedCluster cluster, TestMember victim) throws Exception {
            kill(cluster, victim);
        }
    },
    KILLED_BOOKIE(TestMember.Kind.BOOKIE) {
        @Override
        void inject(ObservedCluster cluster, TestMember victim) throws Exception {
            kill(cluster, victim);
        }
    },
    KILLED_ZOOKEEPER(TestMember.Kind.ZOOKEEPER) {
        @Override
        void inject(ObservedCluster cluster, TestMember victim) throws Exception {
            kill(cluster, victim);
        }
    },
    /** The node is suspended for longer than its session timeout. */
    STOPPED_NODE(TestMember.Kind.NODE) {
        @Override
        void inject(ObservedCluster cluster, TestMember victim) throws Exception {
            cluster.process(victim).signal("STOP");
            cluster.awaitDeregistered(victim);
        }
    },
    STOPPED_BOOKIE(TestMember.Kind.BOOKIE) {
        @Override
        void inject(ObservedCluster cluster, TestMember victim) throws Exception {
            cluster.process(victim).signal("STOP");
        }
    },
    STOPPED_ZOOKEEPER(TestMember.Kind.ZOOKEEPER) {
        @Override
        void inject(ObservedCluster cluster, TestMember victim) throws Exception {
            cluster.process(victim).signal("STOP");
        }
    },
    RESTARTED_NODE(TestMember.Kind.NODE) {
        @Override
        void inject(ObservedCluster cluster, TestMember victim) throws Exception {
            cluster.process(victim).terminate();
            cluster.process(victim).awaitExit();
        }
    },
    /** The node is evicted although it is healthy and serving clients. */
    EVICTED_NODE(TestMember.Kind.NODE) {
        @Override
        void inject(ObservedCluster cluster, TestMember victim) throws Exception {
            cluster.evict(victim);
        }
    },
    /** Only clients can reach the node. */
    ISOLATED_NODE(TestMember.Kind.NODE) {
        @Override
        void inject(ObservedCluster cluster, TestMember victim) throws Exception {
            cluster.proxies().cut(link -> link.involves(victim));
            cluster.awaitDeregistered(victim);
        }
    },
    ISOLATED_BOOKIE(TestMember.Kind.BOOKIE) {
        @Override
        void inject(ObservedCluster cluster, TestMember victim) {
            cluster.proxies().cut(link -> link.involves(victim));
        }
    },
    ISOLATED_ZOOKEEPER(TestMember.Kind.ZOOKEEPER) {
        @Override
        void inject(ObservedCluster cluster, TestMember victim) {
            cluster.proxies().cut(link -> link.involves(victim));
        }
    },
    /** The node's outbound traffic is blocked. */
    MUTE_NODE(TestMember.Kind.NODE) {
        @Override
        void inject(ObservedCluster cluster, TestMember victim) throws Exception {
            cluster.proxies().blockOutbound(victim, link -> true);
            cluster.awaitDeregistered(victim);
        }
    },
    /** The node's inbound traffic is blocked. */
    DEAF_NODE(TestMember.Kind.NODE) {
        @Override
        void inject(ObservedCluster cluster, TestMember victim) throws Exception {
            cluster.proxies().blockInbound(victim, link -> true);
            cluster.awaitDeregistered(victim);
        }
    },
    NODE_WITHOUT_ZOOKEEPER(TestMember.Kind.NODE) {
        @Override
        void inject(ObservedCluster cluster, TestMember victim) throws Exception {
            cluster.proxies().cut(link -> link.involves(victim) && link.type.isZooKeeper());
            cluster.awaitDeregistered(victim);
        }
    },
    NODE_DEAF_TO_ZOOKEEPER(TestMember.Kind.NODE) {
        @Override
        void inject(ObservedCluster cluster, TestMember victim) throws Exception {
            cluster.proxies().blockInbound(victim, link -> link.type.isZooKeeper());
            cluster.awaitDeregistered(victim);
        }
    },
    /** The node is cut off from other nodes until the event bus closes its connections. */
    NODE_WITHOUT_OTHERS(TestMember.Kind.NODE) {
        @Override
        void inject(ObservedCluster cluster, TestMember victim) {
            cluster.proxies().cut(link -> link.involves(victim) && link.type == TrafficType.BUS);
        }

        @Override
        void hold(ClusterTraffic traffic) throws InterruptedException {
            long end = System.nanoTime() + BUS_OUTAGE_NANOS;
            while (System.nanoTime() < end) {
                traffic.awaitProgressWithoutBus();
            }
        }
    },
    /** Splits the Hazelcast cluster. Has no effect on nodes that do not use Hazelcast. */
    NODE_WITHOUT_HAZELCAST(TestMember.Kind.NODE) {
        @Override
        void inject(ObservedCluster cluster, TestMember victim) {
            cluster.health().awaitHazelcast(true);
            cluster.proxies().cut(link -> link.involves(victim) && link.type == TrafficType.HAZELCAST);
            cluster.health().awaitHazelcast(false);
        }
    },
    NODE_WITHOUT_A_BOOKIE(TestMember.Kind.NODE) {
        @Override
        void inject(ObservedCluster cluster, TestMember victim) {
            TestMember bookie =
                    cluster.layout().processOf(TestMember.bookie((victim.number() + 1) % ClusterLayout.MEMBERS));
            cluster.proxies()
                    .cut(link -> link.from.equals(victim) && link.to.equals(bookie) && link.type == TrafficType.BOOKIE);
        }
    },
    /** The node keeps its session, so it must give up its partitions by itself. */
    NODE_WITHOUT_BOOKIES(TestMember.Kind.NODE) {
        @Override
        void inject(ObservedCluster cluster, TestMember victim) throws Exception {
            cluster.proxies().cut(link -> link.from.equals(victim) && link.type == TrafficType.BOOKIE);
            cluster.health().awaitProblem("bookies_unreachable");
        }
    },
    SLOW_NODE(TestMember.Kind.NODE) {
        @Override
        void inject(ObservedCluster cluster, TestMember victim) {
            cluster.proxies().delay(link -> link.involves(victim), DELAY_MILLIS);
        }
    },
    SLOW_BOOKIE(TestMember.Kind.BOOKIE) {
        @Override
        void inject(ObservedCluster cluster, TestMember victim) {
            cluster.proxies().delay(link -> link.involves(victim), DELAY_MILLIS);
        }
    },
    SLOW_ZOOKEEPER(TestMember.Kind.ZOOKEEPER) {
        @Override
        void inject(ObservedCluster cluster, TestMember victim) {
            cluster.proxies().delay(link -> link.involves(victim), DELAY_MILLIS);
        }
    };

    private static final long DELAY_MILLIS = 50;

    /** Exceeds the event bus timeout for unresponsive nodes. */
    private static final long BUS_OUTAGE_NANOS = 13_000_000_000L;

    /** The kind of server whose process the fault affects. */
    final TestMember.Kind kind;

    Fault(TestMember.Kind kind) {
        this.kind = kind;
    }

    /** Injects the fault and blocks until it has taken effect. */
    abstract void inject(ObservedCluster cluster, TestMember victim) throws Exception;

    /** Keeps the fault active until all workloads that can make progress have done so. */
    void hold(ClusterTraffic traffic) throws InterruptedException {
        traffic.awaitProgress();
    }

    /** Repairs the fault and blocks until the victim is serving again. */
    final void repair(ObservedCluster cluster, TestMember victim) throws Exception {
        cluster.proxies().heal();
        if (cluster.process(victim).isAlive()) {
            cluster.process(victim).signal("CONT");
            cluster.awaitServing(victim);
        } else {
            cluster.start(victim);
        }
    }

    private static void kill(ObservedCluster cluster, TestMember victim) throws Exception {
        cluster.process(victim).kill();
        if (victim.kind() == TestMember.Kind.NODE) {
            cluster.awaitDeregistered(victim);
        }
    }
}
