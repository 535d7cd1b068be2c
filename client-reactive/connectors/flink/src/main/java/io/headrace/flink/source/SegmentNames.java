/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import io.headrace.codecs.name.SegmentName;

/** What the full name of a segment says. */
final class SegmentNames {
    private SegmentNames() {}

    /** {@code scope/stream}. */
    static String stream(String segment) {
        return segment.substring(0, segment.lastIndexOf('/'));
    }

    static long id(String segment) {
        return SegmentName.parse(segment)
                .orElseThrow(() -> new IllegalArgumentException(segment + " is not the name of a segment"))
                .id();
    }

    /** @param stream {@code scope/stream} */
    static String of(String stream, long id) {
        return stream + '/' + SegmentName.shortName(id);
    }
}
