/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams.api;

import io.headrace.codecs.name.Slots;

/**
 * The stream that receives a copy of each event of all other streams in its scope.
 *
 * @param name the name within the scope
 * @param segments its fixed number of segments, 1 to {@link #MAX_SEGMENTS}
 */
public record CombinedStream(String name, int segments) {
    /** More segments than slots could not spread a scope over more partitions. */
    public static final int MAX_SEGMENTS = Slots.COUNT;
}
