/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * CLI commands that act as clients of a running server. Each command group is a class whose methods are its
 * subcommands. Commands run on the main thread and may block. They use the public client API, or the HTTP API for
 * features that the client lacks. This package must not depend on server internals or hold an entire input or stream in
 * memory.
 *
 * <p>{@code CommandRunner} parses and runs all commands, including those of the server module. To add a client command,
 * annotate a class with picocli's {@code @Command} and list it there. Groups set {@code addMethodSubcommands = false},
 * so that {@code CommandTree} inspects only the requested method.
 */
@NullMarked
package io.headrace.server.cli;

import org.jspecify.annotations.NullMarked;
