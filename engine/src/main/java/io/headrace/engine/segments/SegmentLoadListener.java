/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

/** Receives load reports for segments with a scaling policy. */
@FunctionalInterface
public interface SegmentLoadListener {

    /** Ignores all reports. */
    SegmentLoadListener NONE = (segment, load) -> {};

    /**
     * Reports the load of a segment. Called on the partition's event loop once the appends that triggered the report
     * are committed. Must not execute commands synchronously. Delivery is best effort: another report follows unless
     * the segment is {@linkplain SegmentLoad#silent idle}.
     *
     * @param segment the qualified segment name
     */
    void report(String segment, SegmentLoad load);
}
