/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.streams.Schedule.Place;
import io.headrace.engine.streams.api.StreamName;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the streams of a {@link Schedule} as they become due, completing one round per period. The position is
 * derived from the current time and is not persisted, so a new owner resumes where the previous one stopped.
 */
final class DueStreams {
    private final long periodMillis;
    private long round = Long.MIN_VALUE;
    private Place last = Place.before(0);

    /** @param periodMillis 1 ms to 2^31 - 1 ms */
    DueStreams(long periodMillis) {
        if (periodMillis < 1 || periodMillis > Integer.MAX_VALUE) {
            throw new IllegalArgumentException("periodMillis must be between 1 and 2^31 - 1, got " + periodMillis);
        }
        this.periodMillis = periodMillis;
    }

    /**
     * Returns the next due stream, or null if none is due. Resets to the current time if the cursor lags by more than a
     * full round or the clock was set back to an earlier round.
     */
    @Nullable
    StreamName next(Schedule schedule, long nowMillis) {
        long now = Math.floorDiv(nowMillis, periodMillis);
        if (round < now - 1 || round > now) {
            round = now;
            last = Place.before((Math.floorMod(nowMillis, periodMillis) * Schedule.FACE) / periodMillis);
        }
        Place next = schedule.after(last);
        if (next == null && round < now) {
            round++;
            last = Place.before(0);
            next = schedule.after(last);
        }
        if (next == null || round * periodMillis + next.at() * periodMillis / Schedule.FACE > nowMillis) {
            return null;
        }
        last = next;
        return next.stream();
    }
}
