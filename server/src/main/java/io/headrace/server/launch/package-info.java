/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The command line of servers and their operators: {@code Main} reads it and runs a command on the thread that called it.
 * Meanwhile a {@code Preload} loads libraries on a thread of its own. The commands for users are in {@code cli}.
 *
 * <p><b>Each machine prepares its own class data</b> ({@code headrace prepare}, with the JVM's class data sharing). Half of
 * a start was loading nine thousand classes. The JVM only takes a file that it has made itself.
 *
 * <p>This package must not be used by any other.
 */
@NullMarked
package io.headrace.server.launch;

import org.jspecify.annotations.NullMarked;
