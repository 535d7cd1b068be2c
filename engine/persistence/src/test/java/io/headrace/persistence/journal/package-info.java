/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/** Journal tests, run against real files and an in-memory disk that simulates failures and data loss. */
@NullMarked
package io.headrace.persistence.journal;

import org.jspecify.annotations.NullMarked;
