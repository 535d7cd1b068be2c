/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.admin;

import io.headrace.client.EventReader;
import io.headrace.client.SegmentRange;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A reader group's lag on one stream.
 *
 * @param unread the unread range of each segment, up to the current tail or the group's end cut
 * @param deleted the kind of data, if any, that was deleted before the group read it
 * @param oldest the time at which the server received the oldest unread event (see {@link EventReader#oldest}); empty
 *     if there are no unread events or the server is not Headrace
 */
public record StreamLag(List<SegmentRange> unread, Deleted deleted, Optional<Instant> oldest) {

    /** The kind of data that was deleted before the group read it. */
    public enum Deleted {
        NOTHING,
        /**
         * Events were truncated, by retention or manually. The next reader fails once, and subsequent readers resume
         * from the oldest retained event.
         */
        EVENTS,
        /**
         * The stream was deleted. Headrace client readers continue without it, and a reset can remove it from the
         * group.
         */
        STREAM,
        /** The stream was deleted and recreated. The new stream is entirely unread. */
        FORMER_STREAM
    }

    public StreamLag {
        unread = List.copyOf(unread);
    }

    /** Returns the total number of unread bytes. */
    public long bytes() {
        return unread.stream().mapToLong(SegmentRange::length).sum();
    }
}
