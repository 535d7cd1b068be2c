/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import io.vertx.core.Completable;
import io.vertx.core.Vertx;
import io.vertx.core.spi.cluster.NodeInfo;
import io.vertx.core.spi.cluster.RegistrationInfo;
import io.vertx.core.spi.cluster.RegistrationListener;
import java.util.List;

/**
 * Locates the applications on a node's event bus, and announces the node's consumers to them. Methods are thread-safe and
 * do not block.
 */
public interface ApplicationDirectory {
    /**
     * Attaches the directory to an event bus. Called once, before the other methods.
     *
     * @param bus the advertised address of the event bus
     * @param listener receives changes to the addresses that have been looked up
     */
    void attach(Vertx vertx, NodeInfo bus, RegistrationListener listener);

    /** Looks up the event bus address of an application. Fails immediately for the ID of a Headrace node. */
    void getNodeInfo(String nodeId, Completable<NodeInfo> result);

    /** Looks up the consumers of an address. */
    void getRegistrations(String address, Completable<List<RegistrationInfo>> result);

    /** Announces a local consumer in the background. */
    void addRegistration(String address, RegistrationInfo registration);

    /** Withdraws a local consumer in the background. */
    void removeRegistration(String address, RegistrationInfo registration);
}
