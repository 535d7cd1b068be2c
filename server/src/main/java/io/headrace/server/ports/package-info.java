/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Bind addresses and advertised addresses. {@code ListenerConfig} rejects settings that would expose an unsecured server by
 * accident, and {@code AdvertisedAddresses} probes the advertised addresses.
 *
 * <p><b>A standalone server binds its ports before it can serve requests</b> ({@code PreboundPorts}). The ports open 0.2
 * seconds after launch, and clients wait in the listen backlog until a Vert.x server adopts the socket. If connections
 * were refused, the Pravega client would back off for up to ten seconds. Adopting a socket requires a custom transport.
 * gRPC calls also fail without HTTP/2 settings, so {@code Http2PrefaceSender} sends them. A cluster node does not accept
 * connections during startup, because other nodes can serve its clients.
 *
 * <p>{@code HostHeaderValidator} runs on event loops and must not block. All other code runs on threads that may block.
 */
@NullMarked
package io.headrace.server.ports;

import org.jspecify.annotations.NullMarked;
