/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/** The contract test suite for keyed state implementations. For tests only. */
@NullMarked
package io.headrace.testkit.state;

import org.jspecify.annotations.NullMarked;
