/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

/** A part of a segment, from one offset up to another. */
public record Stretch(long segment, long from, long to) {
    public long bytes() {
        return to - from;
    }
}
