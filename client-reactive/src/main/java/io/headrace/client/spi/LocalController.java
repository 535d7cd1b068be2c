/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.spi;

import io.headrace.client.NotFoundException;
import io.headrace.client.StreamName;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/** A controller in the client's own process. It spares the gateway a gRPC call for every stream that it starts writing to. Thread-safe. */
@FunctionalInterface
public interface LocalController {
    /**
     * Performs the {@code openStream} call, without a creation. Completes on any thread with the encoded response, or fails with
     * {@link NotFoundException}. After any other failure, the client makes the call over the network.
     *
     * @param authorization the client's {@linkplain io.headrace.client.Credentials#authorization credentials}, or null if it has none
     */
    Future<byte[]> openStream(StreamName stream, @Nullable String authorization);
}
