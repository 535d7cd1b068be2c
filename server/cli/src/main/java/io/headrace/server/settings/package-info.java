/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Server configuration. Command-line options, environment variables, the configuration file, its documented sample and
 * all validation derive from a single list, {@link io.headrace.server.settings.Settings#ALL}. Settings are resolved
 * once on the main thread before anything else starts. This package must not depend on how a setting is used.
 */
@NullMarked
package io.headrace.server.settings;

import org.jspecify.annotations.NullMarked;
