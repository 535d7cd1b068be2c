/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The read path without reader groups: fetches segment bytes and emits them as events on demand. A
 * {@link io.headrace.client.internal.read.StreamSubscription} and its per-segment fetchers are confined to one event
 * loop. Read-ahead must stay within the configured limit. A segment must not be started before its predecessors are
 * finished, unless the application assigns segments manually
 * ({@link io.headrace.client.internal.read.SegmentSubscription}).
 *
 * <p>A reader's positions carry the stream's history. Its {@code LineageMonitor} looks that up at the start, after a reconnect or a long
 * pause, and for each response while the stream is mirrored. Otherwise, a recovery cannot go unnoticed, and reads need no controller.
 */
@NullMarked
package io.headrace.client.internal.read;

import org.jspecify.annotations.NullMarked;
