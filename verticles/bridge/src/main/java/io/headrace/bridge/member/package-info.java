/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Runs reader group members on behalf of remote peers. State is confined to the event loop of the bridge or gateway
 * instance that owns it.
 *
 * <ul>
 *   <li><b>Reader group members</b> are regular readers of the client, which provides their sessions, retries and
 *       acknowledgement timeout, and replaces a member when its name is used again. The members of a dead node therefore
 *       expire without its help. The gateway adds only what concerns the connection: a member leaves when its peer
 *       goes silent ({@code PeerWatchdog}), or a few seconds after the connection closes.
 *   <li><b>HTTP workers</b> have no connection that could hold a member, so those with the same account and options share one. Its
 *       {@link io.headrace.bridge.member.WorkerPool} runs on one node, to which every gateway sends their commands.
 * </ul>
 */
@NullMarked
package io.headrace.bridge.member;

import org.jspecify.annotations.NullMarked;
