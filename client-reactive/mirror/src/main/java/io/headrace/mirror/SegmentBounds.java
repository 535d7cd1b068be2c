/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

/**
 * What there is of a segment.
 *
 * @param start the first offset that is left
 * @param end where it ends; if it is not sealed, where it ended when this was asked
 */
public record SegmentBounds(long start, long end, boolean isSealed) {}
