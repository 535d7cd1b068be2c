/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

/**
 * A stream segment and its range within the key space [0, 1).
 *
 * @param id the segment's creation epoch (upper 32 bits) and number (lower 32 bits)
 * @param low the lower bound of the key range
 * @param high the upper bound of the key range
 */
public record StreamSegment(long id, double low, double high) {}
