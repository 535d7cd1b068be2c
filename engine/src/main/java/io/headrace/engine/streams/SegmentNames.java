/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.codecs.name.Names;
import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.streams.api.StreamName;
import java.util.UUID;

/** Builds the names of stream, table and transaction segments. */
final class SegmentNames {
    private SegmentNames() {}

    static String segment(StreamName stream, long segmentId) {
        return SegmentName.of(stream.scope(), stream.stream(), segmentId).qualified();
    }

    static String tableSegment(String scope, String table, long segmentId) {
        return SegmentName.of(scope, Names.tableStream(table), segmentId).qualified();
    }

    /** Returns the name of the transaction segment for parent segment {@code number} in {@code epoch}. */
    static String transactionSegment(StreamName stream, int number, int epoch, UUID transaction) {
        return SegmentName.transactionSegment(segment(stream, SegmentName.id(epoch, number)), transaction);
    }
}
