/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.socket;

import io.headrace.bridge.flow.MemoryLimiter;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.verticles.gateway.DataOptions;
import io.headrace.verticles.gateway.HttpAuthHandler;
import io.headrace.verticles.gateway.RequestAdmission;
import io.headrace.verticles.net.LoopWorkLimiter;
import io.vertx.core.Vertx;

/** The resources that the WebSockets of one gateway instance share. */
public interface SocketEnvironment {
    Vertx vertx();

    DataOptions options();

    /** Returns the budget for partially received large messages. */
    ByteBudget receiveBudget();

    HttpAuthHandler auth();

    RequestAdmission admission();

    LoopWorkLimiter work();

    /** Returns the limiter for what a connection keeps between its messages. */
    MemoryLimiter state();

    /** Creates the subscription handler for a connection. */
    SocketSubscriptionHandler newSubscriptionHandler(SocketPeer peer, SocketAccessFilter access);

    /** Creates the publish handler for a connection. */
    SocketPublishHandler newPublishHandler(SocketPeer peer, SocketAccessFilter access);
}
