/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.feed;

import io.headrace.client.ReadFrom;
import io.headrace.formats.StreamCursor;
import java.util.Objects;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Tracks a subscription's position at a cost per event that does not grow with the number of segments. */
final class SubscriberPosition {
    /** How an event relates to the position. */
    enum Relation {
        /** The event is before the position. */
        PAST,
        NEXT,
        /** Like {@link #NEXT}, but the position now has different segments. */
        NEXT_WITH_NEW_SEGMENTS,
        /** The source is ahead for this event's keys but an epoch behind for others, so it cannot supply a position. */
        DIVERGED,
        /** The stream was recovered, and either the source or the position has yet to notice. */
        OTHER_HISTORY,
        /** The position points into the event, so it did not come from a reader. */
        INSIDE
    }

    /** Null until the first event of a subscription that starts at the oldest data. */
    private @Nullable StreamCursor cursor;

    /** Segments with a lower ID have been read, unless the cursor has them. */
    private long floor;

    boolean isKnown() {
        return cursor != null;
    }

    StreamCursor cursor() {
        return Objects.requireNonNull(cursor);
    }

    /** Returns whether the position is known, and not in the given history. An unknown history matches any position. */
    boolean isOutside(OptionalLong history) {
        return cursor != null && history.isPresent() && !history.equals(cursor.history());
    }

    /** Moves to a copy of the given cursor. Returns whether the segments or the history have changed. */
    boolean moveTo(StreamCursor target) {
        boolean hasChanged = cursor == null || !cursor.hasSameSegments(target) || isOutside(target.history());
        cursor = target.copy();
        return hasChanged;
    }

    /** Prepares for a reader that starts exactly here, and returns its start. */
    ReadFrom startReader() {
        floor = -1;
        return cursor == null ? ReadFrom.earliest() : ReadFrom.cut(cursor.toCut());
    }

    /** Prepares for a feed, which may start earlier. The cursor must have the segments of a tail cut. */
    void startFeed() {
        floor = cursor().newestSegment();
    }

    /** Classifies a source's next event, and adopts the source's segments if necessary. */
    Relation relate(FeedEvent event) {
        if (isOutside(event.event().history())) {
            return Relation.OTHER_HISTORY;
        }
        int index = cursor == null ? -1 : cursor.indexOf(event.segment());
        if (index < 0) {
            if (event.segment() <= floor) {
                return Relation.PAST;
            }
            return adoptSegments(event) ? Relation.NEXT_WITH_NEW_SEGMENTS : Relation.DIVERGED;
        }
        long offset = cursor().offsetAt(index);
        if (event.offset() < offset) {
            return event.endOffset() <= offset ? Relation.PAST : Relation.INSIDE;
        }
        return event.isRefreshPoint && adoptSegments(event) ? Relation.NEXT_WITH_NEW_SEGMENTS : Relation.NEXT;
    }

    /** Moves to the source's position before an event if that has other segments. Returns true if it did. */
    private boolean adoptSegments(FeedEvent event) {
        StreamCursor before = event.copyPositionBefore();
        return (cursor == null || !cursor.hasSameSegments(before)) && advanceTo(before);
    }

    /**
     * Moves to the source's position, keeping the offsets that are ahead of it. Returns whether the position has changed.
     *
     * @param target owned by this position afterwards
     */
    boolean advanceTo(StreamCursor target) {
        if (cursor != null) {
            for (int i = 0; i < target.size(); i++) {
                int index = cursor.indexOf(target.segmentAt(i));
                if (index >= 0) {
                    target.setOffsetAt(i, Math.max(target.offsetAt(i), cursor.offsetAt(index)));
                } else if (target.segmentAt(i) <= floor) {
                    return false;
                }
            }
            if (cursor.hasSameSegments(target) && cursor.hasReached(target)) {
                return false;
            }
        }
        cursor = target;
        return true;
    }

    /** Moves past an event that {@link #relate} has classified as the next one. */
    void pass(FeedEvent event) {
        StreamCursor current = cursor();
        current.setOffsetAt(current.indexOf(event.segment()), event.endOffset());
    }
}
