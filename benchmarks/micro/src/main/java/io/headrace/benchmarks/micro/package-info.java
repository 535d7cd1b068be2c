/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Microbenchmarks of the data path. Each runs on one thread without network or disk I/O. They are intended for
 * comparing code versions and do not predict server performance.
 */
@NullMarked
package io.headrace.benchmarks.micro;

import org.jspecify.annotations.NullMarked;
