/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams.api;

import io.headrace.engine.segments.SegmentLoad;

/**
 * An auto-scaling decision and its inputs.
 *
 * @param atMillis the time of the decision
 * @param epoch the current epoch at that time
 * @param segmentId the segment whose load was reported
 * @param targetRate the policy's target rate, in the same unit as the load
 */
public record ScalingVerdict(
        long atMillis, int epoch, long segmentId, int targetRate, SegmentLoad load, Decision decision) {}
