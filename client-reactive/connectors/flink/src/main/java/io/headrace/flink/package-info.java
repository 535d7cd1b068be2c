/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The public API of the Flink connector: {@link io.headrace.flink.HeadraceSource} and
 * {@link io.headrace.flink.HeadraceSink}. Runs on Flink's threads; see the subpackages for details.
 */
@NullMarked
package io.headrace.flink;

import org.jspecify.annotations.NullMarked;
