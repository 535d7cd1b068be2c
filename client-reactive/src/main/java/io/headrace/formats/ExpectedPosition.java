/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.formats;

import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.vertx.core.json.JsonObject;
import org.jspecify.annotations.Nullable;

/**
 * The condition of a publish request.
 *
 * @param end where the stream must end, or null if it must be new
 */
public record ExpectedPosition(StreamName stream, @Nullable StreamCut end) {
    /** The name of the query parameter and of the message field. */
    public static final String FIELD = "expected";

    /**
     * Parses {@code new}, or a position or stream cut in {@link ReadPositionFormat}.
     *
     * @throws ProblemException if the text is invalid or belongs to another stream
     */
    public static ExpectedPosition parse(StreamName stream, String text) {
        try {
            return new ExpectedPosition(
                    stream, text.equals("new") ? null : ReadPositionFormat.parseExact(stream, text));
        } catch (IllegalArgumentException e) {
            throw ProblemException.badField(FIELD, "must be new or a position: " + e.getMessage());
        }
    }

    /** Returns the response field that reports the end of a stream. */
    public static JsonObject toJson(StreamCut end) {
        return JsonObject.of(EventJson.POSITION, StreamCursor.of(end).toString());
    }
}
