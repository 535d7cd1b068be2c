/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/** Names, hashes and messages that the client shares with the server. Not an API for applications. */
// Protocol Buffers declares its module name only in its manifest.
// The targets of the qualified export are built later.
@SuppressWarnings({"module", "requires-automatic", "requires-transitive-automatic"})
module io.headrace.codecs {
    requires transitive com.google.protobuf;
    requires transitive io.netty.buffer;
    requires transitive org.jspecify;
    requires io.netty.common;
    requires org.slf4j;
    // Only for io.headrace.platform, which the client does not use.
    requires static jdk.net;

    exports io.headrace.codecs.control;
    exports io.headrace.codecs.flow;
    exports io.headrace.codecs.name;
    exports io.headrace.codecs.node;
    exports io.headrace.codecs.record;
    exports io.headrace.codecs.versioned;
    exports io.headrace.codecs.wire;
    exports io.headrace.platform to
            headrace.bridge,
            headrace.cli,
            headrace.persistence,
            headrace.security,
            headrace.server,
            headrace.tiering,
            headrace.tiering.remote,
            headrace.verticles;
}
