/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.streams.StreamRows.Due;
import io.headrace.engine.streams.api.InternalCommand;
import io.headrace.engine.streams.api.StreamName;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Schedules the background checks of streams, for retention, postponed merges and the deletion of empty streams. A stream
 * has at most one due time, in an index that a cursor follows. The time is replaced only when its check completes, so a new
 * owner repeats interrupted checks.
 *
 * <p>A stream with a retention policy but no due time is at the start of the index, to which the cursor returns once per period.
 */
final class CheckScheduler {

    /** The longest delay of a check, in periods. It bounds the effect of a lost write report. */
    static final int MAX_PERIODS = 48;

    /** Maximum number of concurrent checks, and thus of checks started per tick. */
    static final int MAX_RUNNING = 64;

    private final long periodMillis;

    /** The streams that are being checked, each with the earliest time requested for its next check. */
    private final Map<StreamName, Long> running = new HashMap<>();

    private Due cursor = Due.before(0);
    private long nextScanMillis;
    private long nextRewindMillis;
    private boolean isScanPending;

    /** A new owner first checks the streams that were scheduled too far ahead, with a wrong clock or a longer period. */
    private boolean isScanningFuture = true;

    CheckScheduler(long periodMillis) {
        this.periodMillis = periodMillis;
    }

    void tick(StreamsContext c) {
        if (isScanPending || running.size() >= MAX_RUNNING || c.now() < nextScanMillis) {
            return;
        }
        isScanPending = true;
        c.turn().executeLater(new InternalCommand.CheckDueStreams(), ReplyTo.ifLost(reason -> isScanPending = false));
    }

    /**
     * Loads the next streams that are due. The caller must eventually {@link #complete} the check of each.
     *
     * @throws NotInMemory before any change, if rows must be loaded first
     */
    List<StreamName> beginDueChecks(StreamsContext c) {
        int limit = MAX_RUNNING - running.size();
        List<Due> listed = c.state().streamRows.listDue(cursor, limit + 1);
        List<Due> due = listed.stream()
                .takeWhile(entry -> isScanningFuture || entry.atMillis() <= c.now())
                .limit(limit)
                .toList();
        List<StreamName> names = due.stream()
                .map(Due::stream)
                .filter(name -> !running.containsKey(name))
                .toList();
        c.state().cache.requireLoaded(names);
        names.forEach(c.state().cache::load);

        c.turn().mustSucceed();
        isScanPending = false;
        names.forEach(name -> running.put(name, StreamData.NEVER));
        cursor = due.isEmpty() ? cursor : due.get(due.size() - 1);
        planNextScan(listed.size() > due.size() ? listed.get(due.size()).atMillis() : StreamData.NEVER, c.now());
        return names;
    }

    /** Positions the cursor for a new owner. */
    void recovered(long now) {
        cursor = horizon(now);
    }

    private Due horizon(long now) {
        return Due.before(now + (MAX_PERIODS + 1) * periodMillis);
    }

    private void planNextScan(long nextDueMillis, long now) {
        nextScanMillis = now;
        if (isScanningFuture && nextDueMillis != StreamData.NEVER) {
            // Stay ahead of the times that this owner assigns.
            cursor = cursor.atMillis() < horizon(now).atMillis() ? horizon(now) : cursor;
        } else if (nextDueMillis > now && now >= nextRewindMillis) {
            isScanningFuture = false;
            cursor = Due.before(0);
            nextRewindMillis = now + periodMillis;
        } else {
            nextScanMillis = Math.min(nextDueMillis, nextRewindMillis);
        }
    }

    /** Ends a check, and schedules the next one if any was requested since it began. */
    void complete(StreamName name, StreamsContext c) {
        long requested = Objects.requireNonNull(running.remove(name));
        StreamData stream = c.state().stream(name);
        if (stream != null) {
            boolean hasRetention = stream.configuration.retention() != null;
            schedule(stream, hasRetention ? Math.min(requested, latest(c)) : requested, c);
        }
    }

    /** Requests a check within the next period, at an offset derived from the name, which spreads the streams evenly. */
    void requestSoon(StreamData stream, StreamsContext c) {
        request(stream, c.now(), c);
    }

    /** Requests a check at the given time or, if that is within the next period, as in {@link #requestSoon}. */
    void request(StreamData stream, long atMillis, StreamsContext c) {
        long due = Math.min(Math.max(atMillis, nextSlot(stream.name(), c.now())), latest(c));
        if (running.containsKey(stream.name())) {
            running.merge(stream.name(), due, Math::min);
        } else if (due < stream.dueMillis || stream.dueMillis == StreamData.UNSCHEDULED) {
            schedule(stream, due, c);
        }
    }

    private long latest(StreamsContext c) {
        return c.now() + MAX_PERIODS * periodMillis;
    }

    private long nextSlot(StreamName name, long now) {
        // Similar names have similar hash codes; the multiplier spreads them out.
        int hash = (31 * name.scope().hashCode() + name.stream().hashCode()) * 0x9E3779B9;
        long offset = (long) (Integer.toUnsignedLong(hash) / 0x1p32 * periodMillis);
        return now + periodMillis - Math.floorMod(now - offset, periodMillis);
    }

    private void schedule(StreamData stream, long atMillis, StreamsContext c) {
        // After a slow check, the requested time may be behind the cursor.
        long due = Math.max(atMillis, c.now() + 1);
        if (due != stream.dueMillis) {
            c.put(new Row.DueRow(stream.name(), due));
            nextScanMillis = Math.min(nextScanMillis, due);
        }
    }
}
