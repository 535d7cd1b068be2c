/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams.epochs;

import io.headrace.engine.streams.api.StreamCut;

/**
 * A stream watermark. A reader at the position has read all events up to the lower bound, and none after the upper
 * bound.
 *
 * @param lower the earliest writer timestamp
 * @param upper the latest writer timestamp
 * @param position a cut that covers each routing key exactly once
 */
public record Watermark(long lower, long upper, StreamCut position) {}
