/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.streams.api.StreamReply;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The completed calls of a workflow step and their replies.
 *
 * @param replies the reply to each call, or null if it went to a {@code streams} partition
 * @param streamReplies the replies of {@code streams} partitions, in arrival order
 */
record CallResults(List<Call> calls, List<@Nullable SegmentReply> replies, List<StreamReply> streamReplies) {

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

    /** Returns the latest modification time of the queried segments, or 0 if none exists. */
    long lastModifiedMillis() {
        return replies.stream()
                .mapToLong(reply -> reply instanceof SegmentReply.Info info ? info.lastModifiedMillis() : 0)
                .max()
                .orElse(0);
    }
}
