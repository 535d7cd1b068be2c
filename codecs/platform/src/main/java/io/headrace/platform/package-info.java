/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * File and thread utilities that the server's modules share. They depend only on the JDK and run on the caller's thread.
 * File operations block.
 */
@NullMarked
package io.headrace.platform;

import org.jspecify.annotations.NullMarked;
