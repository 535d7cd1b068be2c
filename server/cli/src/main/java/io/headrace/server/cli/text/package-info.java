/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Input parsing and output formatting for CLI commands: tables, JSON, line-based events, sizes, durations and progress.
 * Runs on the main thread and does not access a server. Must never hold an entire input or stream in memory.
 */
@NullMarked
package io.headrace.server.cli.text;

import org.jspecify.annotations.NullMarked;
