/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Enforces each principal's {@link io.headrace.security.Quota} across all its connections to a listener. A principal
 * that exceeds a rate limit is throttled by pausing its connections. Only the connection and stream limits cause
 * rejections. {@code AppendStreamCreator} applies the stream limit, with the permissions, to streams that appends create.
 * Classes are thread-safe.
 */
@NullMarked
package io.headrace.verticles.quota;

import org.jspecify.annotations.NullMarked;
