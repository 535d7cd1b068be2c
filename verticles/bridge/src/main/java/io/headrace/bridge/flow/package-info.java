/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Flow control and memory limits for remote peers. State is confined to the event loop of the bridge or gateway
 * instance that owns it.
 *
 * <ul>
 *   <li><b>Pages.</b> An {@code EventFlow} requests events while the peer has permits, in batches of
 *       about 128 KiB. It requests the next batch once the
 *       previous one has been written to the socket, so a stalled peer blocks only its own request.
 *   <li><b>Large events</b> would otherwise be held in memory once per subscriber. Each subscriber reserves capacity
 *       before fetching one ({@code LargeEventFetcher}) and releases it after sending. A peer that does not read the event
 *       within a few seconds while others are waiting is disconnected. Table entries are sent the same way.
 * </ul>
 */
@NullMarked
package io.headrace.bridge.flow;

import org.jspecify.annotations.NullMarked;
