/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Byte-level access to a server, for tools that copy streams while preserving their segments and offsets.
 * {@link io.headrace.client.spi.mirror.MirrorSource} and {@link io.headrace.client.spi.mirror.MirrorTarget} are the two
 * endpoints. {@link io.headrace.client.spi.mirror.MirrorLoop} provides them for running servers, and owns the event loop
 * to which they are confined. Other storage, such as an archive, implements the same interfaces. Like its parent, this
 * package may change in a minor release.
 */
@NullMarked
package io.headrace.client.spi.mirror;

import org.jspecify.annotations.NullMarked;
