/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * File, thread, buffer, logging and error message utilities that several modules share. They depend only on the JDK, Netty and SLF4J,
 * and run on the caller's thread. File operations block.
 */
@NullMarked
package io.headrace.platform;

import org.jspecify.annotations.NullMarked;
