/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The completed calls of a workflow step and their replies. */
record CallResults(List<Call> calls, List<@Nullable SegmentReply> replies) {

    /** Returns the queried segment lengths by segment name, omitting segments that do not exist. */
    SortedMap<String, Long> lengths() {
        SortedMap<String, Long> lengths = new TreeMap<>();
        for (int i = 0; i < calls.size(); i++) {
            if (calls.get(i) instanceof Call.ToSegment call
                    && call.command() instanceof SegmentCommand.GetInfo
                    && replies.get(i) instanceof SegmentReply.Info info) {
                lengths.put(call.command().segment(), info.length());
            }
        }
        return lengths;
    }
}
