/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Connection handling for CLI commands: server and authentication options, saved contexts, sessions, and hints for
 * server errors. Runs on the main thread and may block. Passwords must never appear in a context, an error message or
 * the process list.
 */
@NullMarked
package io.headrace.server.cli.session;

import org.jspecify.annotations.NullMarked;
