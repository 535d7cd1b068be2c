/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/** Real file systems that tests can fill, freeze or power off. All calls block on the test's thread. */
@NullMarked
package io.headrace.testkit.disk;

import org.jspecify.annotations.NullMarked;
