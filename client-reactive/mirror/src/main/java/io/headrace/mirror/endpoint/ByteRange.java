/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.endpoint;

/** A byte range in a segment, from {@code from} (inclusive) to {@code to} (exclusive). */
public record ByteRange(long segment, long from, long to) {
    public long bytes() {
        return to - from;
    }
}
