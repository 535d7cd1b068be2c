/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import io.headrace.codecs.node.Endpoint;
import io.vertx.core.Completable;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.AsyncMap;
import io.vertx.core.shareddata.Counter;
import io.vertx.core.shareddata.Lock;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.core.spi.cluster.NodeInfo;
import io.vertx.core.spi.cluster.NodeListener;
import io.vertx.core.spi.cluster.RegistrationInfo;
import io.vertx.core.spi.cluster.RegistrationListener;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Resolves event bus recipients from the registry view. A command address ends with the node ID, and the view maps that
 * ID to an endpoint. All other addresses belong to applications and are resolved by the {@link ApplicationDirectory},
 * if there is one, so its failure cannot affect commands.
 *
 * <p>May be called on any thread.
 */
final class ViewClusterManager implements ClusterManager {
    /** Prefix of all node addresses, followed by the command kind and the node ID. */
    private static final String ADDRESS_PREFIX = "headrace.";

    private static final String SHARED_DATA_UNSUPPORTED = "Vert.x cluster-wide shared data is not supported";

    private final String nodeId;
    private final Function<String, @Nullable Endpoint> endpointLookup;
    private final @Nullable ApplicationDirectory applications;
    private volatile @Nullable Vertx vertx;
    private volatile @Nullable RegistrationListener registrationListener;
    private volatile NodeInfo nodeInfo = new NodeInfo();
    private volatile boolean isActive;

    ViewClusterManager(
            String nodeId,
            Function<String, @Nullable Endpoint> endpointLookup,
            @Nullable ApplicationDirectory applications) {
        this.nodeId = nodeId;
        this.endpointLookup = endpointLookup;
        this.applications = applications;
    }

    /** Returns the address on which a node receives commands of one kind. Node IDs may contain dots; kinds may not. */
    static String address(String kind, String node) {
        return ADDRESS_PREFIX + kind + "." + node;
    }

    /** Returns whether the address was created by {@link #address}. */
    static boolean isNodeAddress(String address) {
        return address.startsWith(ADDRESS_PREFIX) && address.indexOf('.', ADDRESS_PREFIX.length()) >= 0;
    }

    private static String nodeOf(String address) {
        return address.substring(address.indexOf('.', ADDRESS_PREFIX.length()) + 1);
    }

    @Override
    public void init(Vertx vertx) {
        this.vertx = vertx;
    }

    @Override
    public String getNodeId() {
        return nodeId;
    }

    @Override
    public void setNodeInfo(NodeInfo info, Completable<Void> done) {
        nodeInfo = info;
        if (applications != null) {
            applications.attach(Objects.requireNonNull(vertx), info, Objects.requireNonNull(registrationListener));
        }
        done.succeed();
    }

    @Override
    public NodeInfo getNodeInfo() {
        return nodeInfo;
    }

    @Override
    public void getNodeInfo(String node, Completable<NodeInfo> promise) {
        Endpoint bus = endpointLookup.apply(node);
        if (bus != null) {
            promise.succeed(new NodeInfo(bus.host(), bus.port(), null));
        } else if (applications != null) {
            applications.getNodeInfo(node, promise);
        } else {
            promise.fail("node " + node + " is not currently in the cluster");
        }
    }

    /** Returns only the local node. Other nodes are looked up individually. */
    @Override
    public List<String> getNodes() {
        return List.of(nodeId);
    }

    /** Vert.x delivers a message locally if its address has no registrations. */
    @Override
    public void getRegistrations(String address, Completable<List<RegistrationInfo>> promise) {
        if (isNodeAddress(address)) {
            promise.succeed(List.of(new RegistrationInfo(nodeOf(address), 0, false)));
        } else if (applications != null) {
            applications.getRegistrations(address, promise);
        } else {
            promise.succeed(List.of());
        }
    }

    @Override
    public void addRegistration(String address, RegistrationInfo registration, Completable<Void> done) {
        if (applications != null && !isNodeAddress(address)) {
            applications.addRegistration(address, registration);
        }
        done.succeed();
    }

    @Override
    public void removeRegistration(String address, RegistrationInfo registration, Completable<Void> done) {
        if (applications != null && !isNodeAddress(address)) {
            applications.removeRegistration(address, registration);
        }
        done.succeed();
    }

    @Override
    public void registrationListener(RegistrationListener listener) {
        registrationListener = listener;
    }

    @Override
    public void nodeListener(NodeListener listener) {}

    @Override
    public void join(Completable<Void> done) {
        isActive = true;
        done.succeed();
    }

    @Override
    public void leave(Completable<Void> done) {
        isActive = false;
        done.succeed();
    }

    @Override
    public boolean isActive() {
        return isActive;
    }

    @Override
    public <K, V> void getAsyncMap(String name, Completable<AsyncMap<K, V>> promise) {
        promise.fail(SHARED_DATA_UNSUPPORTED);
    }

    @Override
    public <K, V> Map<K, V> getSyncMap(String name) {
        throw new UnsupportedOperationException(SHARED_DATA_UNSUPPORTED);
    }

    @Override
    public void getLockWithTimeout(String name, long millis, Completable<Lock> promise) {
        promise.fail(SHARED_DATA_UNSUPPORTED);
    }

    @Override
    public void getCounter(String name, Completable<Counter> promise) {
        promise.fail(SHARED_DATA_UNSUPPORTED);
    }
}
