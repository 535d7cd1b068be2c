/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.formats;

import io.headrace.client.ReadFrom;
import io.headrace.client.StreamName;
import org.jspecify.annotations.Nullable;

/**
 * The options that pages, server-sent events and WebSocket subscriptions have in common.
 *
 * @param wantsCaughtUp whether a subscriber is notified when it has received the events that preceded its request
 * @param last the number of events before the tail at which to start instead of {@code from}, or 0
 * @param progress the search that has yet to find {@code last} more events, or null to begin one
 */
public record ReadRequest(
        StreamName stream,
        ReadFrom from,
        EventFilter filter,
        boolean wantsCaughtUp,
        int last,
        @Nullable SearchProgress progress) {
    public static final String FROM = "from";
    public static final String CAUGHT_UP = "caughtUp";

    private static final String LAST = "last:";
    private static final int MAX_LAST = 1_000;

    /** Creates a request that starts at {@code from}. */
    public ReadRequest(StreamName stream, ReadFrom from, EventFilter filter, boolean wantsCaughtUp) {
        this(stream, from, filter, wantsCaughtUp, 0, null);
    }

    /**
     * Reads the options from the fields of a message or query.
     *
     * @throws ProblemException if a field is invalid
     */
    public static ReadRequest parse(StreamName stream, JsonBody fields, String defaultFrom) {
        try {
            String text = fields.textOr(FROM, defaultFrom);
            String[] parts = text.split(SearchProgress.SEPARATOR, 2);
            int last = text.startsWith(LAST) ? parseCount(parts[0].substring(LAST.length())) : 0;
            SearchProgress progress = last > 0 && parts.length > 1 ? SearchProgress.parse(stream, parts[1]) : null;
            ReadFrom from = last > 0 ? ReadFrom.latest() : ReadPositionFormat.parse(stream, text);
            return new ReadRequest(stream, from, EventFilter.parse(fields), fields.flag(CAUGHT_UP), last, progress);
        } catch (IllegalArgumentException e) {
            throw ProblemException.badField(FROM, "is invalid: " + e.getMessage());
        }
    }

    private static int parseCount(String text) {
        int count = text.matches("[0-9]{1,9}") ? Integer.parseInt(text) : 0;
        if (count < 1 || count > MAX_LAST) {
            throw new IllegalArgumentException(
                    "last:N requires a number between 1 and " + MAX_LAST + ", got \"" + text + "\"");
        }
        return count;
    }

    /** Returns whether the start is reported as a position, from which a peer can resume before its first event. */
    public boolean reportsStart() {
        return !(from instanceof ReadFrom.Earliest || from instanceof ReadFrom.At);
    }

    /** Returns the request that continues this one's search until it has found {@code missing} more events. */
    public ReadRequest continueSearch(int missing, SearchProgress reached) {
        return new ReadRequest(stream, from, filter, wantsCaughtUp, missing, reached);
    }

    /** Formats this request's search for the last events as a value of {@code from}. */
    public String formatSearch() {
        return LAST + last + (progress == null ? "" : SearchProgress.SEPARATOR + progress.toText());
    }
}
