/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The HTTP gateway: the JSON admin API for scopes and streams, and the web console. Handlers and partition reply
 * callbacks run on the request's event loop and must not block. Login sessions are the only state kept between
 * requests.
 */
@NullMarked
package io.headrace.verticles.gateway;

import org.jspecify.annotations.NullMarked;
