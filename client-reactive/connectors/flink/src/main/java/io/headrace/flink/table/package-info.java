/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The {@code headrace} connector for Flink SQL. During planning, it translates table options into a
 * {@link io.headrace.flink.HeadraceSource} or {@link io.headrace.flink.HeadraceSink}. Rows are serialized and
 * deserialized on task threads.
 */
@NullMarked
package io.headrace.flink.table;

import org.jspecify.annotations.NullMarked;
