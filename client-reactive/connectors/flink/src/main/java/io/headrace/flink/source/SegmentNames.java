/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import io.headrace.codecs.name.SegmentName;

/** Parses and builds qualified segment names. */
final class SegmentNames {
    private SegmentNames() {}

    /** Returns the {@code scope/stream} part. */
    static String stream(String segment) {
        return segment.substring(0, segment.lastIndexOf('/'));
    }

    static long id(String segment) {
        return SegmentName.parse(segment)
                .orElseThrow(() -> new IllegalArgumentException("invalid segment name: " + segment))
                .id();
    }

    /** Returns the qualified name for a {@code scope/stream} and segment ID. */
    static String of(String stream, long id) {
        return stream + '/' + SegmentName.shortName(id);
    }
}
