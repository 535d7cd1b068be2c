/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The entry point and the server and operator commands. Each command is a class with picocli annotations that {@code
 * Main} lists. Commands run on the main thread and may block. Parsing and the client commands are in the {@code cli}
 * module.
 *
 * <p><b>Each machine builds its own class data sharing archive</b> ({@code headrace prepare}), because a JVM accepts
 * only archives that it created. Without the archive, loading 9,000 classes took half of the startup time.
 *
 * <p>No other package may depend on this one.
 */
@NullMarked
package io.headrace.server.launch;

import org.jspecify.annotations.NullMarked;
