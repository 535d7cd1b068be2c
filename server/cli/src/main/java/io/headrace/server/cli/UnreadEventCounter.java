/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.Event;
import io.headrace.client.EventReader;
import io.headrace.client.HeadraceClient;
import io.headrace.client.SegmentRange;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.admin.StreamLag;
import io.headrace.codecs.name.SegmentName;
import java.util.List;

/** Counts the events in a stream that a reader group has not read. */
final class UnreadEventCounter {
    /** Number of bytes scanned per segment. Beyond this limit, the event count is extrapolated. */
    private static final long MAX_SCAN_BYTES = 1 << 20;

    /**
     * The unread data in one segment.
     *
     * @param segment the qualified segment name
     * @param exact true if the events were counted, false if estimated
     */
    record SegmentBacklog(String segment, long bytes, long events, boolean exact) {}

    private final StreamLag lag;
    private final EventReader<byte[]> reader;

    UnreadEventCounter(HeadraceClient client, StreamName stream, StreamLag lag) {
        this.lag = lag;
        this.reader = client.reader(stream, Serializers.bytes());
    }

    /** Returns the unread data per segment. */
    List<SegmentBacklog> segments() {
        return lag.unread().stream().map(this::count).toList();
    }

    private SegmentBacklog count(SegmentRange range) {
        long bytes = 0;
        long events = 0;
        if (range.length() > 0) {
            for (Event<byte[]> event : reader.events(range).blockingIterable()) {
                bytes += event.pointer().length();
                events++;
                if (bytes >= MAX_SCAN_BYTES) {
                    break;
                }
            }
        }
        boolean exact = bytes >= range.length() || events == 0;
        return new SegmentBacklog(name(range), range.length(), exact ? events : events * range.length() / bytes, exact);
    }

    private static String name(SegmentRange range) {
        StreamName stream = range.stream();
        return SegmentName.of(stream.scope(), stream.name(), range.segmentId()).qualified();
    }
}
