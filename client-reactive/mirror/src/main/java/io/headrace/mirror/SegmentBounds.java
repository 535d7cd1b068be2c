/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

/**
 * The retained byte range of a segment.
 *
 * @param start the offset of the first retained byte
 * @param end the segment length at the time of the query; final if the segment is sealed
 */
public record SegmentBounds(long start, long end, boolean isSealed) {}
