/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/** Tests that run client commands in-process against a real server. */
@NullMarked
package io.headrace.server.cli;

import org.jspecify.annotations.NullMarked;
