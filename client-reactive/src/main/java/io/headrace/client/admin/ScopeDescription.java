/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.admin;

import io.headrace.client.ScopeConfiguration;

/**
 * The settings and the size of a scope.
 *
 * @param streams the number of streams, excluding internal ones
 */
public record ScopeDescription(ScopeConfiguration configuration, long streams) {}
