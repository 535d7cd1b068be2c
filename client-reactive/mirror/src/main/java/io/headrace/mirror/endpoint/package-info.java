/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Byte-level access to streams, which preserves their segments and offsets. {@link MirrorSource} and {@link
 * MirrorTarget} are the two endpoints of a mirror; both running servers and archives implement them. Confined to the
 * mirror's event loop.
 */
@NullMarked
package io.headrace.mirror.endpoint;

import org.jspecify.annotations.NullMarked;
