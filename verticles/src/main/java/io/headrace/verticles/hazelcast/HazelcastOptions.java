/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.hazelcast;

import com.hazelcast.config.ClassFilter;
import com.hazelcast.config.Config;
import com.hazelcast.config.DiscoveryStrategyConfig;
import com.hazelcast.config.JavaSerializationFilterConfig;
import com.hazelcast.config.JoinConfig;
import io.headrace.codecs.node.Endpoint;
import java.util.List;
import java.util.function.Supplier;

/**
 * The settings of a node's Hazelcast member.
 *
 * @param clusterName the name that applications must use to join
 * @param clusterId the ID of the Headrace cluster
 * @param bind the bind address
 * @param port the port to bind, which must not be 0
 * @param advertised the address that other members connect to
 * @param peers returns the advertised addresses of the live nodes; called on any thread
 */
public record HazelcastOptions(
        String clusterName,
        String clusterId,
        String nodeId,
        String bind,
        int port,
        Endpoint advertised,
        Supplier<List<Endpoint>> peers) {
    /** The member attribute from which the Vert.x cluster manager takes its node ID. */
    static final String VERTX_NODE_ID = "__vertx.nodeId";

    /** The member attribute with the cluster ID, which only nodes have. */
    static final String CLUSTER_ID = "headrace.cluster";

    Config toConfig() {
        Config config = new Config()
                .setClusterName(clusterName)
                .setProperty("hazelcast.logging.type", "slf4j")
                .setProperty("hazelcast.phone.home.enabled", "false")
                .setProperty("hazelcast.shutdownhook.enabled", "false")
                .setProperty("hazelcast.graceful.shutdown.max.wait", "5")
                .setProperty("hazelcast.health.monitoring.level", "OFF")
                .setProperty("hazelcast.local.localAddress", bind)
                .setProperty("hazelcast.socket.server.bind.any", "false")
                .setProperty("hazelcast.discovery.enabled", "true")
                // By default, Hazelcast removes a silent member after one minute and merges after up to five.
                .setProperty("hazelcast.heartbeat.interval.seconds", "1")
                .setProperty("hazelcast.max.no.heartbeat.seconds", "10")
                .setProperty("hazelcast.merge.first.run.delay.seconds", "3")
                .setProperty("hazelcast.merge.next.run.delay.seconds", "3")
                .setProperty("hazelcast.wait.seconds.before.join", "0")
                .setProperty("hazelcast.max.join.seconds", "30")
                // The member stores only registrations, so its thread count need not follow the CPU count.
                .setProperty("hazelcast.operation.thread.count", "2")
                .setProperty("hazelcast.operation.generic.thread.count", "2")
                .setProperty("hazelcast.io.thread.count", "1");
        config.getMemberAttributeConfig().setAttribute(VERTX_NODE_ID, nodeId).setAttribute(CLUSTER_ID, clusterId);
        config.getMetricsConfig().setEnabled(false);
        config.getSerializationConfig().setJavaSerializationFilterConfig(protocolClassesOnly());
        JoinConfig join = config.getNetworkConfig()
                .setPort(port)
                .setPortAutoIncrement(false)
                .setPublicAddress(advertised.toString())
                .getJoin();
        join.getMulticastConfig().setEnabled(false);
        join.getAutoDetectionConfig().setEnabled(false);
        join.getDiscoveryConfig().addDiscoveryStrategyConfig(new DiscoveryStrategyConfig(new RegistryDiscovery(peers)));
        return config;
    }

    /**
     * Rejects Java deserialization, except for the classes that Hazelcast's own protocol needs. Members send error responses
     * as serialized exceptions, and retry operations depending on their type. Before several members merge into another
     * cluster after a split, they agree on a serialized {@code ClusterState}.
     */
    private static JavaSerializationFilterConfig protocolClassesOnly() {
        return new JavaSerializationFilterConfig()
                .setDefaultsDisabled(true)
                .setWhitelist(new ClassFilter()
                        .addPackages("com.hazelcast.spi.exception")
                        .addClasses(
                                "com.hazelcast.cluster.ClusterState",
                                "com.hazelcast.core.HazelcastException",
                                "com.hazelcast.core.HazelcastInstanceNotActiveException",
                                "com.hazelcast.core.MemberLeftException",
                                "com.hazelcast.internal.partition.PartitionStateVersionMismatchException",
                                "com.hazelcast.internal.cluster.impl.ClusterTopologyChangedException",
                                "com.hazelcast.version.MemberVersion",
                                "java.io.IOException",
                                "java.lang.Enum",
                                "java.lang.Throwable",
                                "java.lang.Exception",
                                "java.lang.RuntimeException",
                                "java.lang.IllegalStateException",
                                "java.lang.StackTraceElement",
                                "[Ljava.lang.StackTraceElement;",
                                "java.util.Collections$EmptyList",
                                "java.util.concurrent.ExecutionException"));
    }
}
