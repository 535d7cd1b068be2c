/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * HTTP routes for events, server-sent events, segments, reader groups and tables. State is confined to the gateway
 * instance's event loop.
 *
 * <ul>
 *   <li><b>The API specifications</b> ({@code openapi.json}, {@code asyncapi.json}) are maintained by hand. A test
 *       compares them with the routes and messages, and validates their examples.
 * </ul>
 */
@NullMarked
package io.headrace.verticles.gateway.http;

import org.jspecify.annotations.NullMarked;
