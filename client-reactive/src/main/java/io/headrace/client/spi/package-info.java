/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Building blocks for connectors and other tools that schedule their own reads. Applications do not need this package.
 * Unlike the client's API, it exposes Vert.x types, and it may change in a minor release. Code outside the client must
 * not use {@code io.headrace.client.internal}, except for {@code io.headrace.mirror.remote}.
 *
 * <p>{@link io.headrace.client.spi.ReadFrontier} decides which segment may be read next and whether data was lost.
 * Readers, reader groups, the Flink and Spark connectors and the mirror all use it. Each of them stores positions in its
 * own format and assigns segments in its own way. {@link io.headrace.client.spi.SegmentReader} reads the assigned segments on
 * an event loop of the client. The other classes run on the caller's thread.
 *
 * <p>The {@code admin} subpackage resets reader groups and scales streams.
 */
@NullMarked
package io.headrace.client.spi;

import org.jspecify.annotations.NullMarked;
