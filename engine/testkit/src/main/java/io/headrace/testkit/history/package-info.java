/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Linearizability checking of client histories against a sequential model of the object under test. Runs on the
 * caller's thread.
 */
@NullMarked
package io.headrace.testkit.history;

import org.jspecify.annotations.NullMarked;
