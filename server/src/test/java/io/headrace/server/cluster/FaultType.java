/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import io.headrace.server.cluster.Workload.Work;
import io.headrace.testkit.process.TestMember;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * A fault that a campaign can inject.
 *
 * @param name in lower case with hyphens
 * @param preparation runs while the cluster is healthy
 */
record FaultType(String name, Layer layer, Preparation preparation) {
    /**
     * The part of the cluster that a fault affects. Faults in different layers may overlap without exceeding the replication
     * factor. They are injected in this order and repaired in reverse, because a process needs the later layers to start.
     */
    enum Layer {
        NODE,
        BOOKIE,
        ZOOKEEPER,
        HDFS,
        /** Involves several layers itself, and does not overlap with other faults. */
        CLUSTER,
        /** Needs a {@link NamespaceNetwork}, and does not overlap with other faults. */
        MACHINE;

        static Layer of(TestMember.Kind kind) {
            return valueOf(kind.name());
        }
    }

    /**
     * @param oracle present in a {@link NamespaceNetwork}
     * @param note adds a detail, such as the victim, to the report
     */
    record Context(
            ObservedCluster cluster,
            ClusterTraffic traffic,
            ColdStreamFixture coldStreams,
            Optional<MachineOracle> oracle,
            Random random,
            Consumer<String> note) {
        TestMember victim(TestMember.Kind kind) {
            TestMember victim = anyOf(cluster.members(kind));
            note.accept(victim.toString());
            return victim;
        }

        <T> T anyOf(List<T> candidates) {
            return candidates.get(random.nextInt(candidates.size()));
        }
    }

    interface Preparation {
        Steps prepare(Context context) throws Exception;
    }

    /** @param hold runs between injection and repair, unless another fault overlaps */
    record Steps(Work inject, Work hold, Work repair) {}

    FaultType {
        name = name.toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** A process or network fault. */
    static FaultType of(Fault fault) {
        return new FaultType(fault.name(), Layer.of(fault.kind), context -> {
            TestMember victim = context.cluster().layout().processOf(context.victim(fault.kind));
            return new Steps(
                    () -> fault.inject(context.cluster(), victim),
                    () -> fault.hold(context.traffic()),
                    () -> fault.repair(context.cluster(), victim));
        });
    }

    /** @param separatesRoles otherwise a second fault in a server could hit a second machine */
    boolean mayOverlap(FaultType other, boolean separatesRoles) {
        return (separatesRoles || layer == Layer.HDFS || other.layer == Layer.HDFS)
                && layer != other.layer
                && Stream.of(layer, other.layer).noneMatch(EnumSet.of(Layer.CLUSTER, Layer.MACHINE)::contains);
    }
}
