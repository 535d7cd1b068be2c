/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/** The reactive client. Applications start at {@link io.headrace.client.HeadraceClient}. */
// Protocol Buffers and Reactive Streams declare their module names only in their manifests.
// The targets of the qualified export are built later.
@SuppressWarnings({"module", "requires-automatic", "requires-transitive-automatic"})
module io.headrace.client {
    requires transitive io.reactivex.rxjava3;
    requires transitive io.vertx.core;
    requires transitive org.jspecify;
    requires transitive org.reactivestreams;
    requires com.google.protobuf;
    requires io.headrace.codecs;
    requires io.netty.buffer;
    requires io.netty.common;
    requires io.netty.transport;
    requires io.vertx.grpc.client;
    requires io.vertx.grpc.common;
    requires org.slf4j;
    requires static com.fasterxml.jackson.databind;
    requires static com.fasterxml.jackson.datatype.jsr310;

    exports io.headrace.client;
    exports io.headrace.client.admin;
    exports io.headrace.client.spi;
    exports io.headrace.client.spi.admin;
    exports io.headrace.formats to
            headrace.bridge,
            headrace.cli,
            headrace.server,
            headrace.verticles;
}
