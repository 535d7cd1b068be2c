/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.data.format;

import io.headrace.client.ReadFrom;
import io.headrace.client.StreamName;
import io.headrace.verticles.gateway.JsonBody;
import io.headrace.verticles.gateway.ProblemException;

/**
 * The options that pages, server-sent events and WebSocket subscriptions have in common.
 *
 * @param wantsCaughtUp whether a subscriber is notified when it has received the events that preceded its request
 */
public record ReadRequest(StreamName stream, ReadFrom from, EventFilter filter, boolean wantsCaughtUp) {
    public static final String FROM = "from";
    public static final String CAUGHT_UP = "caughtUp";

    /**
     * Reads the options from the fields of a message or query.
     *
     * @throws ProblemException if a field is invalid
     */
    public static ReadRequest parse(StreamName stream, JsonBody fields, String defaultFrom) {
        try {
            ReadFrom from = ReadPositionFormat.parse(stream, fields.textOr(FROM, defaultFrom));
            return new ReadRequest(stream, from, EventFilter.parse(fields), fields.flag(CAUGHT_UP));
        } catch (IllegalArgumentException e) {
            throw ProblemException.badField(FROM, "is invalid: " + e.getMessage());
        }
    }

    /** Returns whether the start is reported as a stream cut, from which a peer can resume before its first event. */
    public boolean reportsStart() {
        return !(from instanceof ReadFrom.Earliest || from instanceof ReadFrom.At);
    }
}
