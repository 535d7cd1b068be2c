/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.hazelcast;

import com.hazelcast.cluster.Cluster;
import com.hazelcast.cluster.Member;
import com.hazelcast.core.Hazelcast;
import com.hazelcast.core.HazelcastInstance;
import io.vertx.core.Completable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.core.spi.cluster.RegistrationListener;
import io.vertx.spi.cluster.hazelcast.HazelcastClusterManager;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/** A running Hazelcast member with its Vert.x cluster manager. Thread-safe. */
final class HazelcastMember {
    private static final int WORKERS = 4;

    private final HazelcastInstance hazelcast;
    private final Cluster cluster;
    private final ClusterManager manager;

    /** Belongs to the private Vert.x instance on which the cluster manager runs its blocking calls. */
    private final Context context;

    private HazelcastMember(HazelcastInstance hazelcast) {
        this.hazelcast = hazelcast;
        this.cluster = hazelcast.getCluster();
        this.manager = new HazelcastClusterManager(hazelcast);
        this.context = Vertx.vertx(new VertxOptions()
                        .setEventLoopPoolSize(1)
                        .setWorkerPoolSize(WORKERS)
                        .setUseDaemonThread(true)
                        .setMaxEventLoopExecuteTime(Long.MAX_VALUE)
                        .setMaxWorkerExecuteTime(Long.MAX_VALUE)
                        .setFileSystemOptions(new FileSystemOptions()
                                .setFileCachingEnabled(false)
                                .setClassPathResolvingEnabled(false)))
                .getOrCreateContext();
    }

    /** Starts a member, and blocks until it has joined or founded a cluster. */
    static HazelcastMember start(HazelcastOptions options, RegistrationListener listener) {
        // Hazelcast creates its first loggers before it reads the configuration.
        System.setProperty("hazelcast.logging.type", "slf4j");
        HazelcastMember member = new HazelcastMember(Hazelcast.newHazelcastInstance(options.toConfig()));
        try {
            member.manager.init(member.context.owner());
            member.manager.registrationListener(listener);
            member.<Void>call(ClusterManager::join).await();
            return member;
        } catch (Exception e) { // Future.await rethrows checked exceptions without declaring them.
            member.stop();
            throw e;
        }
    }

    /** Calls the cluster manager without blocking. The future completes on any thread. */
    <T> Future<T> call(BiConsumer<ClusterManager, Completable<T>> operation) {
        return Future.future(result -> context.runOnContext(
                v -> Future.<T>future(done -> operation.accept(manager, done)).onComplete(result)));
    }

    /** Returns false once Hazelcast has shut itself down, for example after a failed merge. */
    boolean isRunning() {
        return hazelcast.getLifecycleService().isRunning();
    }

    /** Returns the IDs of the Headrace nodes in this member's cluster. Does not block. */
    Set<String> nodes() {
        return ids(true);
    }

    /** Returns the Vert.x node IDs of the applications in this member's cluster. Does not block. */
    Set<String> applications() {
        return ids(false);
    }

    /** Returns the Headrace cluster ID of the node that has been a member for the longest time. */
    Optional<String> oldestClusterId() {
        return cluster.getMembers().stream()
                .map(member -> member.getAttribute(HazelcastOptions.CLUSTER_ID))
                .filter(Objects::nonNull)
                .findFirst();
    }

    private Set<String> ids(boolean ofNodes) {
        return cluster.getMembers().stream()
                .map(Member::getAttributes)
                .filter(attributes -> attributes.containsKey(HazelcastOptions.CLUSTER_ID) == ofNodes)
                .map(attributes -> attributes.get(HazelcastOptions.VERTX_NODE_ID))
                .filter(Objects::nonNull)
                .collect(Collectors.toSet());
    }

    /** Leaves the cluster. Blocks. */
    void stop() {
        try {
            this.<Void>call(ClusterManager::leave).otherwiseEmpty().await();
            hazelcast.shutdown();
        } finally {
            var unused = context.owner().close();
        }
    }
}
