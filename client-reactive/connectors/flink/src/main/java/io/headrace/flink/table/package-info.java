/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Streams as tables in Flink SQL: the connector {@code headrace}. Runs where a statement is planned, and makes of the table's
 * options what programs make by themselves with {@link io.headrace.flink.HeadraceSource} and {@link
 * io.headrace.flink.HeadraceSink}. Rows are made and taken apart in the threads of tasks.
 */
@NullMarked
package io.headrace.flink.table;

import org.jspecify.annotations.NullMarked;
